/** I7 lets a touched value expire if any node has collected it without knowing the touch or its author. */

import { expect, it } from 'vitest'
import { FloorsRaised } from '../../sim/oracle/floors-raised.ts'
import { collectableFrom } from '../../src/core/model/entry.ts'
import { cluster } from '../core/clusters.ts'
import { deliverAll } from '../core/replica-bench.ts'

it('excuses the expiry although the first node that raised its floor had the touch', () => {
  const [a, b] = cluster(['a', 'b'] as const)
  b.write('k', 'v', 1_000)
  deliverAll(a, b)
  a.write('k', undefined, 60_000)
  const touch = a.replica.store.held('k') ?? expect.unreachable()
  const value = b.replica.store.held('k') ?? expect.unreachable()
  const floor = collectableFrom(value)
  // It receives no records of members, as if the nodes had forgotten each other.
  const floors = new FloorsRaised()
  floors.logged('a', { kind: 'floor', floor }, a.replica)
  expect(floors.mayEndBefore(touch, value, floor)).toBe(false)
  floors.logged('b', { kind: 'floor', floor }, b.replica)
  expect(floors.mayEndBefore(touch, value, floor)).toBe(true)
})
