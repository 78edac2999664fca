/** Each caller that waits for the log is returned once, however long the node has run and however many wait together. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { WaitingWrites } from '../../src/host/waiting-writes.ts'
import { startNode } from '../support/nodes.ts'

/** More than a ring keeps when it becomes empty. */
const MANY = 20_000
const done = (): void => {}

it('returns each caller once through bursts of any size, in any order of answers', async () => {
  const aRound = fc.record({ added: fc.constantFrom(1, 3, 100, MANY), left: fc.nat(2), isReversed: fc.boolean() })
  await fc.assert(
    fc.property(fc.array(aRound, { minLength: 4, maxLength: 6 }), (rounds) => {
      const ring = new WaitingWrites()
      const waiting: number[] = []
      let added = 0
      for (const round of rounds) {
        for (let i = 0; i < round.added; i++) waiting.push(ring.add(done, ++added, 1, 0, 10))
        const answered = waiting.splice(round.left)
        if (round.isReversed) answered.reverse()
        expect(answered.filter((id) => ring.take(id)?.ticket !== id)).toEqual([])
        expect(answered.filter((id) => ring.take(id) !== undefined)).toEqual([])
        expect(ring.bytes).toBe(10 * waiting.length)
      }
      expect(ring.takeAll().map(({ ticket }) => ticket)).toEqual(waiting)
    }),
    { numRuns: 10 },
  )
})

it('answers the writes of a long-lived node', async () => {
  const node = await startNode()
  for (let written = 0; written < 2 * MANY; written += 100)
    await Promise.all(Array.from({ length: 100 }, (_, at) => node.put(`key/${at}`, written)))
  expect(await node.get('key/0')).toBe(2 * MANY - 100)
})
