/** A snapshot answers like a store that never changed, whatever happens to the original. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type Entry, liveEntry, withoutValue } from '../../../src/core/model/entry.ts'
import { compareKeys } from '../../../src/core/model/key.ts'
import type { Store } from '../../../src/core/store/store.ts'
import type { StoreSnapshot } from '../../../src/core/store/store-snapshot.ts'
import type { TableSnapshot } from '../../../src/core/store/table/table-snapshot.ts'
import { depth } from '../../support/depth.ts'
import { ORIGINS } from '../arbitraries.ts'
import { aStoreStep, heldOf, KEYS, newStore, SteppedStore, WITH_VALUES } from './stepped-store.ts'

const [ORIGIN = ''] = ORIGINS
const someSteps = fc.array(aStoreStep, { maxLength: 40, size: 'max' })

function foundIn(snapshot: StoreSnapshot, store: Store, list: 'entries' | 'omitted' = 'entries'): Entry[] {
  return KEYS.flatMap((key) => snapshot.entriesOf(store.summary.kOf(key))[list])
}

function restOf(snapshot: Pick<StoreSnapshot, 'next'>): Entry[] {
  const entries: Entry[] = []
  for (let entry = snapshot.next(); entry !== undefined; entry = snapshot.next()) entries.push(entry)
  return entries
}

/** Continues past the skipped rows. */
function readerOf(snapshot: TableSnapshot): Pick<StoreSnapshot, 'next'> {
  const next = (): Entry | undefined => (snapshot.isRead ? undefined : (snapshot.next()?.entry ?? next()))
  return { next }
}

function putAll(store: Store, prefix: string, count: number, valueBytes = 8): void {
  for (let n = 0; n < count; n++)
    store.apply(liveEntry(`${prefix}${n}`, store.newestTime + 1, ORIGIN, new Uint8Array(valueBytes).fill(n)))
}

const byKey = (a: Entry, b: Entry): number => compareKeys(a.key, b.key)

describe('a snapshot of a store', () => {
  it('keeps the original entries and summary, however the store changes', async () => {
    await fc.assert(
      fc.property(someSteps, someSteps, (before, after) => {
        const bench = new SteppedStore()
        const { store } = bench
        for (const step of before) bench.step(step)
        const held = heldOf(store)
        const sum = store.summary.sum.toHex()
        const cells = store.summary.sketch.prefix(100)
        const estimator = store.summary.sketch.estimator()
        const snapshot = store.takeReconcileSnapshot({ omitsValue: () => false })
        for (const step of after) {
          expect(foundIn(snapshot.entries, store)).toEqual(held)
          bench.step(step)
        }
        expect(foundIn(snapshot.entries, store)).toEqual(held)
        expect(snapshot.entries.size).toEqual(held.length)
        expect(snapshot.sum.toHex()).toEqual(sum)
        expect(snapshot.cells.copy(100, 0)).toEqual(cells)
        expect(snapshot.estimator).toEqual(estimator)
      }),
      { numRuns: depth(30, 100) },
    )
  })

  it('lists each original entry once, however reads and changes interleave', async () => {
    const someReads = fc.array(fc.oneof(aStoreStep, aStoreStep, aStoreStep, fc.constant('read')), { size: 'medium' })
    await fc.assert(
      fc.property(someSteps, someReads, (before, after) => {
        const bench = new SteppedStore()
        for (const step of before) bench.step(step)
        const held = heldOf(bench.store)
        const snapshot = bench.store.takeSnapshot(WITH_VALUES)
        const listed: (Entry | undefined)[] = []
        for (const step of after) {
          if (step === 'read') listed.push(snapshot.next())
          else bench.step(step)
        }
        expect([...listed.filter((entry) => entry !== undefined), ...restOf(snapshot)].sort(byKey)).toEqual(held)
      }),
      { numRuns: depth(100, 1_000) },
    )
  })

  it('leaves out exactly the values that its reader does not need', async () => {
    const omitsValue = ({ expiresAt }: Entry): boolean => expiresAt !== undefined
    await fc.assert(
      fc.property(someSteps, someSteps, (before, after) => {
        const bench = new SteppedStore()
        const { store } = bench
        for (const step of before) bench.step(step)
        const held = heldOf(store)
        const snapshot = store.takeSnapshot({ omitsValue })
        for (const step of after) bench.step(step)
        expect(foundIn(snapshot, store)).toEqual(held.filter((entry) => !omitsValue(entry)))
        expect(foundIn(snapshot, store, 'omitted')).toEqual(held.filter(omitsValue).map(withoutValue))
      }),
      { numRuns: depth(30, 300) },
    )
  })

  it('is independent of other open snapshots', async () => {
    await fc.assert(
      fc.property(fc.array(someSteps, { maxLength: 4 }), (rounds) => {
        const bench = new SteppedStore()
        const snapshots = rounds.map((steps) => {
          for (const step of steps) bench.step(step)
          return { snapshot: bench.store.takeSnapshot(WITH_VALUES), held: heldOf(bench.store) }
        })
        for (const key of KEYS) bench.store.clear(key)
        for (const { snapshot, held } of snapshots) expect(foundIn(snapshot, bench.store)).toEqual(held)
      }),
      { numRuns: depth(20, 50) },
    )
  })

  it('keeps its entries when their rows are reused for other keys', () => {
    const store = newStore()
    putAll(store, 'old', 1_200)
    const held = store.all().toSorted(byKey)
    const snapshot = store.takeSnapshot(WITH_VALUES)
    for (const { key } of held) store.clear(key)
    while (store.advance());
    putAll(store, 'new', 1_200)
    expect(store.records.rowsEnd).toBe(1_200)
    expect(restOf(snapshot).sort(byKey)).toEqual(held)
  })

  it('never needs more memory than the original store, and none after its release', () => {
    const store = newStore()
    putAll(store, 'k', 100, 200)
    const { memoryBytes } = store
    const snapshot = store.takeSnapshot(WITH_VALUES)
    expect(store.snapshotBytes).toBe(0)
    for (let round = 0; round < 5; round++) putAll(store, 'k', 500, 400)
    expect(store.snapshotBytes).toBeGreaterThan(100 * 200)
    expect(store.snapshotBytes).toBeLessThanOrEqual(memoryBytes)
    store.release(snapshot)
    expect(store.snapshotBytes).toBe(0)
  })
})

describe('the snapshot for a checkpoint', () => {
  it('lists each entry of its instant once, however reads and changes interleave', async () => {
    const someReads = fc.array(fc.oneof(aStoreStep, aStoreStep, aStoreStep, fc.constant('read')), { size: 'medium' })
    await fc.assert(
      fc.property(someSteps, someReads, (before, after) => {
        const bench = new SteppedStore()
        for (const step of before) bench.step(step)
        const snapshot = bench.store.takeTableSnapshot()
        const reader = readerOf(snapshot)
        const replayed = new SteppedStore()
        for (const step of before) replayed.step(step)
        replayed.store.collect(Number.POSITIVE_INFINITY)
        const listed: (Entry | undefined)[] = []
        for (const step of after) {
          if (step === 'read') listed.push(reader.next())
          else bench.step(step)
        }
        const all = [...listed.filter((entry) => entry !== undefined), ...restOf(reader)]
        expect(all.sort(byKey)).toEqual(heldOf(replayed.store))
      }),
      { numRuns: depth(100, 1_000) },
    )
  })

  it('copies no entry that it has already returned', () => {
    const store = newStore()
    putAll(store, 'k', 100)
    const snapshot = store.takeTableSnapshot()
    restOf(readerOf(snapshot))
    putAll(store, 'k', 100)
    expect(snapshot.memoryBytes).toBe(0)
  })

  it('returns its copies first, which frees them', () => {
    const store = newStore()
    putAll(store, 'k', 100)
    const snapshot = store.takeTableSnapshot()
    putAll(store, 'k', 10, 50)
    expect(snapshot.memoryBytes).toBeGreaterThan(0)
    for (let read = 0; read < 10; read++) snapshot.next()
    expect(snapshot.memoryBytes).toBe(0)
  })
})
