/** A store's summary always equals a new summary of its entries, and can be computed as of a moment ago. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type Entry, liveEntry, tombstone } from '../../../src/core/model/entry.ts'
import { HLC_PER_MS } from '../../../src/core/model/hybrid-clock.ts'
import { SetHash } from '../../../src/core/model/set-hash.ts'
import type { Cells } from '../../../src/core/sketch/cells.ts'
import { hashesOf } from '../../../src/core/sketch/key-hash.ts'
import type { Store } from '../../../src/core/store/store.ts'
import type { Summary } from '../../../src/core/store/summary.ts'
import { depth } from '../../support/depth.ts'
import { ORIGINS } from '../arbitraries.ts'
import {
  anEntry,
  aStoreStep,
  BEGIN_MS,
  entryAt,
  heldOf,
  hlcAt,
  KEYS,
  newStore,
  SEED,
  SteppedStore,
  type StoreStep,
} from './stepped-store.ts'
import { summaryOf } from './summary-of.ts'

const [ORIGIN = ''] = ORIGINS
const someSteps: fc.Arbitrary<StoreStep[]> = fc.array(aStoreStep, { maxLength: 40 })

/** A new summary of the held entries, with expired ones left out of the fingerprint. */
function freshOf(store: Store): Summary {
  const held = heldOf(store)
  const summary = summaryOf(SEED, held)
  for (const entry of held) if (store.isLapsed(entry)) summary.lapse(hashesOf(entry.key, SEED), entry, 0)
  return summary
}

/** Compares bytes, since whole sketches are too long for `toEqual`. */
function isSame(a: Cells, b: Cells): boolean {
  return Buffer.compare(a.toBytes(), b.toBytes()) === 0
}

describe('a summary', () => {
  it('equals a new summary of the stored entries after every step', async () => {
    await fc.assert(
      fc.property(someSteps, (steps) => {
        const bench = new SteppedStore()
        const { store } = bench
        for (const step of steps) {
          bench.step(step)
          const { summary } = store
          const fresh = freshOf(store)
          expect(summary.fingerprint()).toBe(fresh.fingerprint())
          expect(summary.sum.toHex()).toBe(fresh.sum.toHex())
          expect(summary.sketch.prefix(64)).toEqual(fresh.sketch.prefix(64))
          for (const key of KEYS) {
            const isHeld = store.held(key) !== undefined
            expect(summary.keysOf(summary.kOf(key))).toEqual(isHeld ? [key] : [])
          }
        }
        expect(isSame(store.summary.sketch.prefix(), freshOf(store).sketch.prefix())).toBe(true)
      }),
      { numRuns: 8 },
    )
  })

  // Reading the sketch brings it up to date, so a read after every step never sees two changes of one row.
  it('has the right sketch after many steps without a reader', async () => {
    await fc.assert(
      fc.property(fc.array(fc.array(aStoreStep, { minLength: 20, maxLength: 40 }), { minLength: 3 }), (rounds) => {
        const bench = new SteppedStore()
        for (const steps of rounds) {
          for (const step of steps) bench.step(step)
          expect(bench.store.summary.sketch.prefix(64)).toEqual(freshOf(bench.store).sketch.prefix(64))
        }
      }),
      { numRuns: depth(20, 300) },
    )
  })

  it('has fewer updates left after each step of preparation', () => {
    const store = newStore()
    for (let at = 0; at < 6_000; at++) store.apply(entryAt(`k${at}`, at, ORIGIN))
    const { summary } = store
    const before = summary.pendingUpdates
    expect(summary.prepare()).toBe(true)
    expect(summary.pendingUpdates).toBeLessThan(before)
  })

  it('stays correct when the sketch is updated in slices while the store changes', async () => {
    const someSlices = fc.array(fc.tuple(aStoreStep, fc.integer({ min: 0, max: 2 })), { maxLength: 60 })
    await fc.assert(
      fc.property(someSteps, someSlices, (steps, slices) => {
        const bench = new SteppedStore()
        const { store } = bench
        for (const step of steps) bench.step(step)
        for (const [step, max] of slices) {
          store.summary.advance(max)
          bench.step(step)
        }
        const fresh = freshOf(store)
        expect(store.summary.fingerprint()).toBe(fresh.fingerprint())
        expect(store.summary.sum.toHex()).toBe(fresh.sum.toHex())
        const snapshot = store.takeReconcileSnapshot({ omitsValue: () => false })
        expect(isSame(snapshot.cells, fresh.sketch.prefix())).toBe(true)
        for (const key of KEYS)
          expect(snapshot.entries.entriesOf(store.summary.kOf(key)).entries).toEqual(heldOf(store, [key]))
      }),
      { numRuns: depth(20, 40) },
    )
  })

  it('has a sum of all entries, from which each can be subtracted', async () => {
    await fc.assert(
      fc.property(fc.array(anEntry, { maxLength: 20 }), (entries) => {
        const store = newStore()
        for (const entry of entries) store.apply(entry)
        const sum = new SetHash()
        for (const entry of heldOf(store)) store.summary.addTo(sum, entry, 1)
        expect(sum.toHex()).toBe(store.summary.sum.toHex())
        for (const entry of heldOf(store)) store.summary.addTo(sum, entry, -1)
        expect(sum.toHex()).toBe(new SetHash().toHex())
      }),
    )
  })

  it('differs for a tombstone and a value of the same version', () => {
    const live = entryAt('a', 5, ORIGIN)
    const other = tombstone(live.key, live.time, live.origin)
    const alive: Entry = { ...live, kind: 'live', value: Uint8Array.of(1) }
    const [dead, here] = [summaryOf(SEED, [other]), summaryOf(SEED, [alive])]
    expect(dead.sum.toHex()).not.toBe(here.sum.toHex())
    expect(dead.weightOf(other)).not.toBe(here.weightOf(alive))
  })
})

/** Only live entries without expiry. */
const someVersions = fc.uniqueArray(
  fc.tuple(fc.constantFrom(...KEYS), fc.integer({ min: 1, max: 60 }), fc.constantFrom(...ORIGINS)),
  { selector: ([key, moment, origin]) => `${key} ${moment} ${origin}`, maxLength: 30 },
)

/** Merges the versions in this order while the clock follows, then checks the fingerprint as of every moment. */
function expectAsOf(versions: readonly (readonly [string, number, string])[]): void {
  const entries = versions.map(([key, moment, origin]) => liveEntry(key, hlcAt(moment), origin, Uint8Array.of(1)))
  let clock = 0
  const store = newStore(() => clock)
  for (const entry of entries) {
    clock = Math.max(clock, entry.time)
    store.apply(entry)
  }
  for (let moment = 0; moment <= 61; moment++) {
    const then = newStore()
    for (const entry of entries) if (entry.time <= hlcAt(moment)) then.apply(entry)
    expect(store.summary.fingerprintAsOf(hlcAt(moment))).toBe(then.fingerprint())
  }
}

describe('the fingerprint as of an earlier time', () => {
  it('equals that of a store with the versions up to that time, when they arrived in order', async () => {
    await fc.assert(
      fc.property(someVersions, (versions) => {
        expectAsOf(versions.toSorted((a, b) => a[1] - b[1] || (a[2] < b[2] ? -1 : 1)))
      }),
      { numRuns: depth(10, 30) },
    )
  })

  it('is known for the last ten seconds, however many changes followed', () => {
    let clock = 0
    const store = newStore(() => clock)
    const fingerprints = [store.fingerprint()]
    for (let ms = 1; ms <= 25_000; ms++) {
      clock = ms * HLC_PER_MS
      for (const time of [clock - 1, clock]) store.apply(liveEntry('k', time, ORIGIN, Uint8Array.of(1)))
      fingerprints.push(store.fingerprint())
    }
    expect(store.summary.fingerprintAsOf(14_999 * HLC_PER_MS)).toBeUndefined()
    for (const ms of [15_000, 19_999, 20_000, 25_000])
      expect(store.summary.fingerprintAsOf(ms * HLC_PER_MS)).toBe(fingerprints[ms])
  })

  it('is unknown within a millisecond', () => {
    expect(newStore().summary.fingerprintAsOf(hlcAt(1) + 1)).toBeUndefined()
  })

  it('does not depend on whether the store noticed an expiry before an overwrite', () => {
    const noticed = (notices: boolean): readonly (string | undefined)[] => {
      let clock = hlcAt(1)
      const store = newStore(() => clock)
      store.apply(liveEntry('a', hlcAt(1), ORIGIN, Uint8Array.of(1), 0, BEGIN_MS + 20))
      clock = hlcAt(25)
      if (notices) store.lapse(BEGIN_MS + 25, 10)
      clock = hlcAt(30)
      store.apply(liveEntry('a', hlcAt(30), ORIGIN, Uint8Array.of(2)))
      return [1, 19, 20, 29, 30].map((moment) => store.summary.fingerprintAsOf(hlcAt(moment)))
    }
    expect(noticed(false)).toEqual(noticed(true))
  })

  it('treats an entry that a reconciliation removed as never written', () => {
    const clock = hlcAt(30)
    const store = newStore(() => clock)
    const [former, wrong] = [10, 20].map((moment) => liveEntry('a', hlcAt(moment), ORIGIN, Uint8Array.of(1)))
    if (former === undefined || wrong === undefined) throw new Error('two')
    store.apply(former)
    const before = store.fingerprint()
    store.apply(wrong)
    store.clear('a')
    const none = newStore().fingerprint()
    const asOf = [9, 10, 19, 20, 30].map((moment) => store.summary.fingerprintAsOf(hlcAt(moment)))
    expect(asOf).toEqual([none, before, before, none, none])
  })

  it('includes a value that expired later, but not one that had expired by then', () => {
    let clock = hlcAt(1)
    const store = newStore(() => clock)
    const entry = liveEntry('a', hlcAt(1), ORIGIN, Uint8Array.of(1), 0, BEGIN_MS + 20)
    store.apply(entry)
    const present = store.fingerprint()
    clock = hlcAt(25)
    expect(store.lapse(BEGIN_MS + 25, 10)).toEqual([entry])
    expect(store.summary.fingerprintAsOf(hlcAt(19))).toBe(present)
    expect(store.summary.fingerprintAsOf(hlcAt(20))).toBe(newStore().fingerprint())
    expect(store.summary.fingerprintAsOf(hlcAt(0))).toBe(newStore().fingerprint())
  })

  it('leaves out an expired value that a clock far ahead had written', () => {
    let clock = hlcAt(1)
    const store = newStore(() => clock)
    store.apply(liveEntry('a', hlcAt(60_000), ORIGIN, Uint8Array.of(1), 0, BEGIN_MS + 20))
    clock = hlcAt(25)
    store.lapse(BEGIN_MS + 25, 10)
    expect(store.summary.fingerprintAsOf(hlcAt(30))).toBe(newStore().fingerprint())
  })
})
