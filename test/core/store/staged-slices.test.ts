/** The store merges a committed exchange in slices, and watchers see the state after each slice. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { liveEntry, tombstone } from '../../../src/core/model/entry.ts'
import { elementKeyOf, shownKeyOf } from '../../../src/core/model/hidden-key.ts'
import { seedOf } from '../../../src/core/sketch/key-hash.ts'
import { StagedEntries } from '../../../src/core/store/staged-entries.ts'
import { allocatePlainChunk } from '../../../src/core/store/table/chunks.ts'

const ORIGIN = 'n1/1/rs/abcdefghij'
const ELEMENTS = ['', 'fa', 'fb', 'fc']
const KEYS = ['a', 'b', 'c', 'd', 'e'].flatMap((key) => ELEMENTS.map((element) => elementKeyOf(key, element)))

function slicesOf(removed: readonly string[], written: readonly string[], max: number, valueBytes = 1): string[][] {
  const staged = new StagedEntries(seedOf('test'), allocatePlainChunk)
  for (const key of removed) staged.removals.push(tombstone(key, 1, ORIGIN))
  for (const key of written) staged.push(liveEntry(key, 2, ORIGIN, Buffer.alloc(valueBytes)))
  const slices = []
  while (!staged.isDrained) {
    const { removals, entries } = staged.takeSlice(max)
    slices.push([...removals, ...entries].map(({ key }) => key))
  }
  return slices
}

it('delivers every change once, and all changes of a small merged value in one slice', async () => {
  const someKeys = fc.shuffledSubarray(KEYS)
  await fc.assert(
    fc.property(someKeys, someKeys, fc.integer({ min: 1, max: 6 }), (removed, written, max) => {
      const slices = slicesOf(removed, written, max)
      const all = [...removed, ...written]
      expect(slices.flat().sort()).toEqual(all.sort())
      for (const key of all.filter((one) => one !== shownKeyOf(one)))
        expect(slices.filter((slice) => slice.map(shownKeyOf).includes(shownKeyOf(key)))).toHaveLength(1)
    }),
  )
})

it('splits a large merged value, so that it does not block the event loop', () => {
  const fields = Array.from({ length: 2_000 }, (_, n) => elementKeyOf('map', `f${n}`))
  expect(slicesOf([], fields, 500).map(({ length }) => length)).toEqual([500, 500, 500, 500])
})

it('splits a merged value with few but large fields, so that it is not in memory twice', () => {
  const fields = Array.from({ length: 40 }, (_, n) => elementKeyOf('map', `f${n}`))
  const lengths = slicesOf([], fields, 500, 256 * 1024).map(({ length }) => length)
  expect(Math.max(...lengths)).toBeLessThanOrEqual(8)
})
