/** A family groups the rows of one merged value. These tests compare the families with a scan of all rows. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { liveEntry, tombstone } from '../../../src/core/model/entry.ts'
import { elementKeyOf, isMarkerKey, ownerOf, shardPrefixOf } from '../../../src/core/model/hidden-key.ts'
import { compareKeys } from '../../../src/core/model/key.ts'
import { seedOf } from '../../../src/core/sketch/key-hash.ts'
import { Store } from '../../../src/core/store/store.ts'
import { Families, LISTED_ROWS_MAX, NO_ROW } from '../../../src/core/values/rows/families.ts'
import { depth } from '../../support/depth.ts'
import { ORIGINS } from '../arbitraries.ts'

const [ORIGIN = ''] = ORIGINS
/** Keys of which one begins another, also in their escaped form. */
const OWNERS = ['a', 'ab', 'a\0', 'a\0\u0001', 'ä\u{10ffff}']

const aStep = fc.record({
  owner: fc.constantFrom(...OWNERS),
  how: fc.constantFrom('put', 'put', 'put', 'mark', 'unmark', 'end', 'expire', 'clear', 'list'),
  from: fc.nat(80),
  count: fc.constantFrom(1, 1, 3, 50, 90),
})

function newStore(): readonly [Store, Families] {
  const store = new Store(
    seedOf('test'),
    () => {},
    () => 0,
  )
  return [store, new Families(store)]
}

it('a family has exactly the living rows of its merged value, and a small one without markers has them in key order', async () => {
  const property = fc.property(fc.array(aStep, { maxLength: 30 }), (steps) => {
    const [store, families] = newStore()
    let time = 0
    for (const { owner, how, from, count } of steps) {
      const elements = Array.from({ length: count }, (_, at) => elementKeyOf(owner, `m${((from + at) * 37) % 101}`))
      const marker = `${shardPrefixOf(owner, 'd')}run`
      for (const key of how === 'mark' || how === 'unmark' ? [marker] : elements) {
        time++
        if (how === 'put' || how === 'mark') store.apply(liveEntry(key, time, ORIGIN, new Uint8Array(time % 3)))
        if (how === 'end' || how === 'unmark') store.apply(tombstone(key, time, ORIGIN))
        if (how === 'expire') store.apply(liveEntry(key, time, ORIGIN, new Uint8Array(1), 0, 1))
        if (how === 'clear') store.clear(key)
      }
      store.lapse(1, Number.POSITIVE_INFINITY)
      if (how === 'list') for (const family of [...families.indexed()]) families.listIfSmall(family)
      expectRecount(store, families)
    }
  })
  await fc.assert(property, { numRuns: depth(60, 2_000) })
})

function expectRecount(store: Store, families: Families): void {
  const keyAt = (row: number): string => store.records.keyAt(row)
  const living = store
    .all()
    .map(({ key }) => key)
    .filter((key) => store.stateOf(store.rowOf(key)) === 'living')
  for (const owner of OWNERS) {
    const own = living.filter((key) => ownerOf(key) === owner).sort(compareKeys)
    const indexed = families.indexedOf(owner)
    const found = families.rowsOf(owner).flatMap((rows) => Array.from(rows, keyAt))
    expect(indexed === undefined ? found : found.sort(compareKeys)).toEqual(own.filter((key) => !isMarkerKey(key)))
    expect(indexed?.markers.map(keyAt) ?? []).toEqual(own.filter(isMarkerKey))
    if (indexed === undefined) expect(found.length).toBeLessThanOrEqual(LISTED_ROWS_MAX)
    const ended = families.endedRowOf(owner)
    if (ended !== NO_ROW) {
      expect(ownerOf(keyAt(ended))).toEqual(owner)
      expect(store.stateOf(ended)).toBe('ended')
    }
  }
  expect(families.livingRows).toBe(living.length)
  expect(families.livingCount).toBe(new Set(living.map(ownerOf)).size)
}

it('a family with few rows needs no object, and no memory once its rows are gone', () => {
  const [store, families] = newStore()
  const all = Array.from({ length: 20_000 }, (_, at) => elementKeyOf(`user/${at >> 1}`, `f${at & 1}`))
  for (const [at, key] of all.entries()) store.apply(liveEntry(key, at + 1, ORIGIN, new Uint8Array(1)))
  expect(families.livingCount).toBe(10_000)
  expect([...families.indexed()]).toEqual([])
  for (const key of all) store.clear(key)
  expect(families.memoryBytes).toBe(0)
})
