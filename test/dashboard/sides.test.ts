/** The sides of a partition as the dashboard tells them. */

import { expect, it } from 'vitest'
import type { StatusReport } from '../../src/core/protocol/report.ts'
import { sidesOf } from '../../src/diagnosis/node-inspection.ts'
import { memberReport } from '../support/peer.ts'

const view = (name: string, ...alive: string[]) => ({
  status: { name } as StatusReport,
  members: ['a', 'b', 'c', 'd'].map((other) =>
    memberReport({
      name: other,
      origin: other,
      address: 'ws://node',
      status: alive.includes(other) ? 'alive' : 'dead',
    }),
  ),
})

it('groups the nodes that see each other', () => {
  const all = ['a', 'b', 'c'] as const
  expect(sidesOf(all.map((name) => view(name, ...all)))).toEqual([['a', 'b', 'c']])
  expect(sidesOf([view('a', 'a', 'b'), view('b', 'a', 'b'), view('c', 'c')])).toEqual([['a', 'b'], ['c']])
  // A node in the middle connects both ends. One that only hears others is alone.
  expect(sidesOf([view('a', 'b'), view('b', 'a', 'c'), view('c', 'b')])).toEqual([['a', 'b', 'c']])
  expect(sidesOf([view('a', 'a'), view('b', 'a', 'b')])).toEqual([['a'], ['b']])
})
