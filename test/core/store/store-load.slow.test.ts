/**
 * Recovery copies keys and values directly from the log's bytes. The result must equal that of merging them as entries.
 */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { liveEntry } from '../../../src/core/model/entry.ts'
import { elementKeyOf, HIDDEN } from '../../../src/core/model/hidden-key.ts'
import { LoggedValues } from '../../../src/core/protocol/logged-values.ts'
import type { Store } from '../../../src/core/store/store.ts'
import { RecordDecoder } from '../../../src/storage/format/record-decoder.ts'
import { bodyBytesBound, encodeBody } from '../../../src/storage/format/record-encoder.ts'
import { depth } from '../../support/depth.ts'
import { anOrigin } from '../arbitraries.ts'
import { newStore } from './stepped-store.ts'

const LONG = 'k'.repeat(64)
const KEYS = ['a', 'ab', 'abc', 'abcd', 'abcdé', 'é', '\0', LONG, `${LONG}k`, `${HIDDEN}a`, elementKeyOf('a', 'fx')]

const anEntry = fc
  .tuple(
    fc.oneof(fc.constantFrom(...KEYS), fc.string({ minLength: 1 })),
    fc.integer({ min: 1, max: 99 }),
    anOrigin,
    fc.constantFrom(0, 1, 7, 256, 257, 4_096, 4_097),
  )
  .map(([key, time, origin, length]) =>
    liveEntry(
      key,
      time,
      origin,
      Uint8Array.from({ length }, (_, at) => at + time),
    ),
  )

function factsOf(store: Store): unknown {
  const { liveCount, heldCount, newestTime, summary, originIndex } = store
  const walked: unknown[] = []
  store.walk({}, false, (entry) => walked.push(entry, store.held(entry.key)) > 0)
  const digests = [summary.fingerprint(), summary.sum.toHex(), summary.sketch.prefix(16)]
  return { walked, digests, liveCount, heldCount, newestTime, bytes: originIndex.bytes }
}

it('a store has the same entries, counts and digests whether it loads values from the log or merges them', async () => {
  const [decoder, values] = [new RecordDecoder(), new LoggedValues()]
  await fc.assert(
    fc.property(fc.array(fc.array(anEntry, { maxLength: 8 }), { maxLength: 4 }), (records) => {
      const [loaded, merged] = [newStore(), newStore()]
      for (const entries of records) {
        const record = { kind: 'held', entries } as const
        const bytes = Buffer.alloc(3 + bodyBytesBound(record)).subarray(3)
        expect(decoder.decodeValues(bytes, 0, encodeBody(record, bytes, 0), values)).toBe(true)
        // The store remembers that it has not found a key.
        const { key = 'a' } = entries[0] ?? {}
        loaded.held(key)
        for (let at = 0; at < values.length; at++) {
          values.move(at)
          loaded.load(values)
        }
        bytes.fill(0)
        for (const entry of entries) merged.apply(entry)
        expect(loaded.held(key)?.time).toBe(merged.held(key)?.time)
      }
      expect(factsOf(loaded)).toEqual(factsOf(merged))
    }),
    { numRuns: depth(5, 400) },
  )
})
