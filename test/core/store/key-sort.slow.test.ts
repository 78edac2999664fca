/** Sorted keys have the order of their bytes, for every kind of key that the sort treats in its own way. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { tombstone } from '../../../src/core/model/entry.ts'
import { compareKeys } from '../../../src/core/model/key.ts'
import { sortSteps } from '../../../src/core/store/indexes/key-sort.ts'
import { allocatePlainChunk } from '../../../src/core/store/table/chunks.ts'
import { EntryRecords } from '../../../src/core/store/table/entry-records.ts'
import { depth } from '../../support/depth.ts'
import { aCharacter } from '../arbitraries.ts'

const letters = fc.string({ unit: fc.constantFrom('a', 'b', '\0', '\u007f', '\u00fd', '\u00fe', '\u0100', '\u0200') })
const anything = fc.string({ unit: aCharacter })
const prefixed = fc.tuple(fc.constantFrom('', 'user:', 'user:1', 'session/'), letters).map((parts) => parts.join(''))

/** Keys in scattered order, the same in each run. */
function scattered(count: number, keyOf: (n: number) => string): string[] {
  return Array.from({ length: count }, (_, n) => keyOf(Math.imul(n + 1, 0x9e3779b1) >>> 0))
}

/** The keys after a sort of their rows, and the number of its steps. */
function sort(keys: readonly string[]): { readonly sorted: string[]; readonly steps: number } {
  const records = new EntryRecords(allocatePlainChunk)
  const rows = Uint32Array.from(keys, (key) => records.add(tombstone(key, 1, 'a')))
  const steps = [...sortSteps(rows, records)].length
  return { sorted: Array.from(rows, (row) => records.keyAt(row)), steps }
}

describe('sorting keys', () => {
  it('sorts them by their bytes', async () => {
    await fc.assert(
      fc.property(fc.uniqueArray(fc.oneof(letters, anything, prefixed), { maxLength: 300, size: 'max' }), (keys) => {
        expect(sort(keys).sorted).toEqual([...keys].sort(compareKeys))
      }),
      { numRuns: depth(30, 100) },
    )
  })

  it('sorts keys that occur many times, as those of retired rows do', async () => {
    await fc.assert(
      fc.property(fc.array(fc.oneof(letters, prefixed), { minLength: 1 }), (few) => {
        const keys = scattered(400, (n) => few[n % few.length] ?? '')
        expect(sort(keys).sorted).toEqual([...keys].sort(compareKeys))
      }),
      { numRuns: depth(30, 100) },
    )
  })

  it('reads a key only a few times, because each read is a cache miss in a large store', () => {
    const keys = scattered(40_000, (n) => `key:${n.toString(16)}`)
    const records = new EntryRecords(allocatePlainChunk)
    const rows = Uint32Array.from(keys, (key) => records.add(tombstone(key, 1, 'a')))
    const locateKey = records.locateKey.bind(records)
    let reads = 0
    records.locateKey = (row) => {
      reads++
      locateKey(row)
    }
    Array.from(sortSteps(rows, records))
    expect(reads).toBeLessThan(4 * keys.length)
  })

  for (const [name, keyOf] of [
    ['made of digits', (n: number) => `key:${n.toString(16).padStart(8, '0')}`],
    ['with few prefixes', (n: number) => `${['user:', 'session:', 'cfg/'][n % 3]}${n}`],
    ['with one prefix, except for one key', (n: number) => (n === 0x9e3779b1 ? `z${n}` : `long common beginning ${n}`)],
    ['beyond Latin', (n: number) => `${String.fromCharCode(0x4e00 + (n % 5_000))}${n}`],
    ['beyond the first plane', (n: number) => `${String.fromCodePoint(n % 2 === 0 ? 0x1f600 : 0xff01)}${n}`],
    ['that are prefixes of each other', (n: number) => 'x'.repeat(n % 7).concat(String(n))],
  ] as const) {
    it(`sorts many keys ${name} in slices`, () => {
      const keys = scattered(depth(5_000, 20_000), keyOf)
      const { sorted, steps } = sort(keys)
      expect(sorted).toEqual(keys.sort(compareKeys))
      expect(steps).toBeGreaterThan(0)
    })
  }

  it('only scans keys that are sorted already', () => {
    const keys = Array.from({ length: 40_000 }, (_, n) => String(n).padStart(8, '0'))
    expect(sort(keys).steps).toBeLessThan(10)
    expect(sort(keys.reverse()).steps).toBeGreaterThan(20)
  })
})
