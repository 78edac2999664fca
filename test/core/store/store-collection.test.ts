/**
 * Expiry and collection in a store: each expired value is reported once, and the floor alone decides which entries are
 * dropped.
 */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { collectionUpTo } from '../../../src/core/model/collection.ts'
import { type Entry, isExpired, liveEntry, tombstone } from '../../../src/core/model/entry.ts'
import { hlcFromUnixMs } from '../../../src/core/model/hybrid-clock.ts'
import type { KeyRange } from '../../../src/core/model/key-range.ts'
import { VersionVector } from '../../../src/core/model/version-vector.ts'
import type { Store } from '../../../src/core/store/store.ts'
import { depth } from '../../support/depth.ts'
import { ORIGINS } from '../arbitraries.ts'
import { aStoreStep, BEGIN_MS, heldOf, hlcAt, KEYS, SteppedStore, type StoreStep } from './stepped-store.ts'

const [ORIGIN = ''] = ORIGINS
const someSteps: fc.Arbitrary<StoreStep[]> = fc.array(aStoreStep, { maxLength: 60 })

/** The least floor that allows to collect the entry; `Infinity`: never. */
function graveOf(entry: Entry): number {
  if (entry.kind === 'tombstone') return entry.time
  return entry.expiresAt === undefined ? Number.POSITIVE_INFINITY : Math.max(entry.time, hlcFromUnixMs(entry.expiresAt))
}

function drained(store: Store, floor: number, max: number): number {
  let count = 0
  store.startCollecting(collectionUpTo(floor))
  for (let slice = 0; slice < 1_000; slice++) {
    count += store.collect(max)
    if (!store.isCollecting) return count
  }
  throw new Error('collecting never ends')
}

describe('collecting', () => {
  it('drops exactly the tombstones and expired values at or below the floor, and the counts stay right', async () => {
    await fc.assert(
      fc.property(someSteps, fc.integer({ min: 0, max: 120 }), fc.constantFrom(1, 3, 100), (steps, moment, max) => {
        const bench = new SteppedStore()
        const { store } = bench
        for (const step of steps) {
          bench.step(step)
          const held = heldOf(store)
          const live = held.filter((entry) => entry.kind === 'live' && !store.isLapsed(entry)).length
          const counts = [store.liveCount, store.tombstoneCount, store.heldCount, store.all().length]
          expect(counts).toEqual([live, held.length - live, held.length, held.length])
        }
        store.collect(Number.POSITIVE_INFINITY)
        const floor = hlcAt(moment)
        const before = heldOf(store)
        const stay = before.filter((entry) => graveOf(entry) > floor)
        expect(drained(store, floor, max)).toBe(before.length - stay.length)
        expect(heldOf(store)).toEqual(stay)
        expect(store.heldCount).toBe(stay.length)
      }),
      { numRuns: depth(100, 300) },
    )
  })

  it('drops no more than one slice per call, and reports whether entries are left', () => {
    const { store } = new SteppedStore()
    for (let i = 0; i < 100; i++) store.apply(tombstone(`k${i}`, hlcAt(i), ORIGIN))
    store.startCollecting(collectionUpTo(hlcAt(49)))
    expect(store.collect(20)).toBe(20)
    expect(store.isCollecting).toBe(true)
    expect(store.oldestCollectable).toEqual(hlcAt(20))
    expect(store.heldCount).toBe(80)
    expect(store.collect(1_000)).toBe(30)
    expect(store.isCollecting).toBe(false)
    expect(store.oldestCollectable).toBe(hlcAt(50))
  })

  it('affects merges immediately, although it runs in slices, and skips entries that arrive later', () => {
    const { store } = new SteppedStore()
    for (let i = 10; i < 20; i++) store.apply(tombstone(`k${i}`, hlcAt(i), ORIGIN))
    store.startCollecting(collectionUpTo(hlcAt(30)))
    const older = liveEntry('k12', hlcAt(5), ORIGIN, Uint8Array.of(1))
    const late = tombstone('k13', hlcAt(25), ORIGIN)
    store.apply(older)
    store.apply(late)
    expect(store.collect(1_000)).toBe(8)
    expect(store.isCollecting).toBe(false)
    expect(store.all()).toEqual([older, late])
  })

  it('leaves no trace of removed keys in indexes, walks and hashes', async () => {
    await fc.assert(
      fc.property(someSteps, (steps) => {
        const bench = new SteppedStore()
        for (const step of steps) bench.step(step)
        const { store } = bench
        for (const key of KEYS) store.clear(key)
        const walked: string[] = []
        const everything: KeyRange = {}
        store.walk(everything, false, ({ key }) => walked.push(key) > 0)
        expect(walked).toEqual([])
        expect(store.all()).toEqual([])
        expect(store.originIndex.notCoveredBy(new VersionVector())).toEqual([])
        expect(store.liveCount).toBe(0)
        expect(store.tombstoneCount).toBe(0)
        expect(store.heldCount).toBe(0)
        const fresh = new SteppedStore().store
        expect(store.summary.sum.toHex()).toBe(fresh.summary.sum.toHex())
        expect(store.fingerprint()).toBe(fresh.fingerprint())
        expect(store.lapse(Number.MAX_SAFE_INTEGER, 1_000)).toEqual([])
        expect(store.collect(1_000)).toBe(0)
        expect(drained(store, Number.MAX_SAFE_INTEGER, 1_000)).toBe(0)
      }),
    )
  })
})

describe('expiry', () => {
  it('reports each visible entry once when it expires', async () => {
    await fc.assert(
      fc.property(someSteps, (steps) => {
        const bench = new SteppedStore()
        const { store } = bench
        const reported = new Set<string>()
        const everShown = new Set<Entry>()
        for (const step of steps) {
          if (step.kind === 'lapse') {
            const unixMs = BEGIN_MS + bench.moment - step.backMs
            for (const entry of store.lapse(unixMs, step.max)) {
              expect(isExpired(entry, unixMs)).toBe(true)
              expect(store.held(entry.key)).toEqual(entry)
              const version = `${entry.key} ${entry.time} ${entry.origin}`
              expect(reported.has(version)).toBe(false)
              reported.add(version)
            }
          } else bench.step(step)
        }
        for (const key of KEYS) {
          const shown = store.held(key)
          if (shown?.expiresAt !== undefined && !store.isLapsed(shown)) everShown.add(shown)
        }
        const rest = store.lapse(Number.MAX_SAFE_INTEGER, 1_000)
        expect(new Set(rest)).toEqual(everShown)
        expect(rest.length).toBe(everShown.size)
        expect(store.lapse(Number.MAX_SAFE_INTEGER, 1_000)).toEqual([])
        expect(store.nextExpiry).toBe(Number.POSITIVE_INFINITY)
      }),
      { numRuns: depth(100, 300) },
    )
  })

  it('processes no more than one slice per call, and knows when the next value expires', () => {
    const { store } = new SteppedStore()
    for (let i = 0; i < 50; i++) {
      store.apply(liveEntry(`k${i}`, hlcAt(1), ORIGIN, Uint8Array.of(1), 0, BEGIN_MS + i))
    }
    expect(store.lapse(BEGIN_MS + 40, 10)).toHaveLength(10)
    expect(store.nextExpiry).toEqual(BEGIN_MS + 10)
    expect(store.liveCount).toBe(40)
    expect(store.tombstoneCount).toBe(10)
    expect(store.lapse(BEGIN_MS + 40, 1_000)).toHaveLength(31)
  })
})
