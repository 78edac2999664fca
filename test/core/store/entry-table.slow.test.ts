/** The entry table against a `Map`. */

import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type Entry, liveEntry, tombstone } from '../../../src/core/model/entry.ts'
import { hashOf, seedOf, sketchKeyOf } from '../../../src/core/sketch/key-hash.ts'
import { allocatePlainChunk } from '../../../src/core/store/table/chunks.ts'
import { EntryTable } from '../../../src/core/store/table/entry-table.ts'
import { aKey, anOrigin } from '../arbitraries.ts'

const SEED = seedOf('test')

function entry(key: string, time = 1): Entry {
  return liveEntry(key, time, 'a', new Uint8Array(0))
}

function put(table: EntryTable, entry: Entry): void {
  const row = table.rowOf(entry.key)
  if (row < 0) table.add(entry)
  else table.records.replace(row, entry)
}

/** The equality of vitest is slow on long values. */
function expectSame(found: unknown, wanted: unknown): void {
  if (!isDeepStrictEqual(found, wanted)) expect(found).toEqual(wanted)
}

const aTime = fc.constantFrom(0, 1, 4_095, 2 ** 31, 2 ** 32 - 1, 2 ** 32, 2 ** 40 + 7, 2 ** 52, Number.MAX_SAFE_INTEGER)
/** Lengths around the limit up to which values stand in the records of any store. */
const aLength = fc.oneof(fc.integer({ min: 0, max: 300 }), fc.constantFrom(4_095, 4_096, 4_097, 9_000))

/** Any entry that a store may get. */
const anyEntry: fc.Arbitrary<Entry> = fc
  .record({
    key: fc.oneof(aKey, fc.constantFrom('a', 'b', 'c'), fc.constant('k'.repeat(1_024))),
    time: aTime,
    origin: anOrigin,
    prior: aTime,
    length: fc.option(aLength, { nil: undefined }),
    expiresAt: fc.option(fc.constantFrom(1, 1_700_000_000_000.5, Number.MAX_SAFE_INTEGER), { nil: undefined }),
  })
  .map(({ key, time, origin, prior, length, expiresAt }) =>
    length === undefined
      ? tombstone(key, time, origin, prior)
      : liveEntry(key, time, origin, new Uint8Array(length).fill(length), prior, expiresAt),
  )

const aChange = fc.record({ isSet: fc.constantFrom(true, true, false), entry: anyEntry })

function remove(table: EntryTable, key: string): void {
  table.deleteAt(sketchKeyOf(hashOf(key, SEED)), table.rowOf(key))
}

describe('an entry table', () => {
  it('distinguishes the key of a row from similar non-ASCII keys', () => {
    const keys = ['é', 'è', 'éa', 'aé', 'a', '\u{10ffff}k', '\u{10ffff}l', '€'.repeat(341)]
    const table = new EntryTable(SEED, allocatePlainChunk)
    const rows = keys.map((key) => table.add(entry(key)))
    expect(rows.flatMap((row) => keys.filter((key) => table.records.isKey(row, key)))).toEqual(keys)
  })

  it('returns each entry as it was added, and never changes an entry that it has returned', async () => {
    await fc.assert(
      fc.property(fc.array(aChange, { maxLength: 300 }), (changes) => {
        const table = new EntryTable(SEED, allocatePlainChunk)
        const map = new Map<string, Entry>()
        const lists: [Iterable<Entry>, Entry[]][] = []
        for (const [at, { isSet, entry }] of changes.entries()) {
          const { key } = entry
          if (isSet) {
            put(table, entry)
            map.set(key, entry)
          } else if (map.delete(key)) remove(table, key)
          expectSame(table.get(key), map.get(key))
          expect(table.size).toBe(map.size)
          if (at % 97 !== 90) continue
          const held = [...map.values()]
          lists.push([held.map(({ key }) => table.records.entryAt(table.rowOf(key))), held])
        }
        for (const entry of map.values()) expectSame(table.get(entry.key), entry)
        expect(new Set(table.keys())).toEqual(new Set(map.keys()))
        for (const [list, held] of lists) expectSame([...list], held)
      }),
      { numRuns: 50 },
    )
  })

  it('finds every present key and no removed one after it has grown and shrunk', () => {
    const table = new EntryTable(SEED, allocatePlainChunk)
    const walk = table.keys()
    for (let n = 0; n < 20_000; n++) table.add(entry(`key-${n}`))
    for (let n = 0; n < 100; n++) expect(walk.next().value).toBe(`key-${n}`)
    for (let n = 0; n < 20_000; n++) if (n % 100 !== 7) remove(table, `key-${n}`)
    expect(table.size).toBe(200)
    const numbers = Array.from({ length: 20_000 }, (_, n) => n)
    expect(numbers.filter((n) => table.rowOf(`key-${n}`) >= 0)).toEqual(numbers.filter((n) => n % 100 === 7))
    expect([...walk]).toEqual(Array.from({ length: 199 }, (_, at) => `key-${107 + 100 * at}`))
  })

  it('does not retain the larger buffer of which a long value is a view', () => {
    const table = new EntryTable(SEED, allocatePlainChunk)
    const length = 2 ** 24 + 1
    table.add(liveEntry('k', 1, 'a', Buffer.alloc(2 * length, 7).subarray(10, 10 + length)))
    const value = table.borrow('k')?.value
    expect(value?.length).toEqual(length)
    expect(value?.buffer.byteLength).toEqual(length)
    expect(value?.[0]).toBe(7)
  })

  it('releases the memory of replaced entries', () => {
    const table = new EntryTable(SEED, allocatePlainChunk)
    const value = new Uint8Array(200)
    for (let n = 0; n < 40_000; n++) put(table, liveEntry(`key-${(n * 7_919) % 5_000}`, n, 'a', value))
    expect(table.size).toBe(5_000)
    // 5,000 entries of some 230 bytes, and at most as much again for former ones and room for new ones.
    const chunks: Uint8Array[] = Reflect.get(table.records, 'bytes')
    expect(chunks.reduce((sum, { length }) => sum + length, 0)).toBeLessThan(3_000_000)
    const times = Array.from({ length: 5_000 }, (_, n) => table.get(`key-${n}`)?.time ?? 0)
    expect(Math.min(...times)).toBeGreaterThanOrEqual(35_000)
  })
})
