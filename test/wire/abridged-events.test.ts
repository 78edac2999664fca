/** Abridged events give a client exactly the entries that the node has sent, and a faulty reply gives it none. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { type Entry, liveEntry, tombstone } from '../../src/core/model/entry.ts'
import { HLC_MAX } from '../../src/core/model/hybrid-clock.ts'
import { AbridgedEvents } from '../../src/wire/client/abridged-events.ts'
import { decodeNodeFrame, encodeNodeFrame } from '../../src/wire/client/codec.ts'
import { depth } from '../support/depth.ts'

const ORIGINS = Array.from({ length: 80 }, (_, at) => `n${at}/1/0/0123456789`)
const RANGE = { gte: 'text/' }

const anEntry: fc.Arbitrary<Entry> = fc
  .record({
    key: fc.oneof(
      { weight: 30, arbitrary: fc.string({ unit: 'grapheme' }).map((end) => `text/${end}`) },
      fc.constant('u'),
    ),
    time: fc.integer({ min: 2, max: HLC_MAX }),
    origin: fc.constantFrom(...ORIGINS),
    value: fc.option(fc.uint8Array(), { nil: undefined }),
    prior: fc.nat(1),
    expiresAt: fc.oneof({ weight: 30, arbitrary: fc.constant(undefined) }, fc.nat()),
  })
  .map(({ key, time, origin, value, prior, expiresAt }) =>
    value ? liveEntry(key, time, origin, value, prior, expiresAt) : tombstone(key, time, origin, prior, expiresAt),
  )

it('restores every batch that it abridges, also after batches that it does not', async () => {
  const law = fc.property(fc.array(fc.array(anEntry), { maxLength: 60, size: 'max' }), (batches) => {
    const [node, client] = [new AbridgedEvents(RANGE), new AbridgedEvents(RANGE)]
    for (const entries of batches) {
      const abridged = node.abridge(entries)
      if (abridged === undefined) continue
      const [reply] = decodeNodeFrame(encodeNodeFrame({ kind: 'abridged', id: 1, ...abridged }))
      expect(reply?.kind === 'abridged' && client.expand(reply)).toEqual(entries)
    }
  })
  await fc.assert(law, { numRuns: depth(10, 2_000) })
})

it.each([
  ['an origin that was never named', { originIndex: 1 }],
  ['a time below 0', { timeStep: -1 }],
  ['a prior time below 1', { sincePrior: 5 }],
  ['too long a key', { keyEnd: 'k'.repeat(1_024) }],
])('refuses %s', (_, fault) => {
  const change = { originIndex: 0, timeStep: 5, keyEnd: 'k', value: undefined, sincePrior: 0 }
  const expand = (changes: (typeof change)[]) => new AbridgedEvents(RANGE).expand({ origins: [ORIGINS[0]!], changes })
  expect(expand([change])).toHaveLength(1)
  expect(expand([{ ...change, ...fault }])).toBeUndefined()
})
