/** Random steps that change a store in every possible way. Few keys and times, so that the steps interact. */

import * as fc from 'fast-check'
import { collectionUpTo } from '../../../src/core/model/collection.ts'
import { type Entry, liveEntry, tombstone } from '../../../src/core/model/entry.ts'
import { HLC_EPOCH_MS, hlcFromUnixMs } from '../../../src/core/model/hybrid-clock.ts'
import type { OriginId } from '../../../src/core/model/origin.ts'
import { seedOf } from '../../../src/core/sketch/key-hash.ts'
import { Store } from '../../../src/core/store/store.ts'
import type { SnapshotOptions } from '../../../src/core/store/store-snapshot.ts'
import { anOrigin, ORIGINS } from '../arbitraries.ts'

export const SEED = seedOf('tests')
/** Start of the steps, Unix ms. A moment is the number of ms after it. */
export const BEGIN_MS: number = HLC_EPOCH_MS + 1_000_000
export const KEYS: readonly string[] = ['a', 'b', 'c', 'd', 'e']
export const WITH_VALUES: SnapshotOptions = { omitsValue: () => false }

export type StoreStep =
  | { readonly kind: 'apply'; readonly entry: Entry }
  | { readonly kind: 'pass'; readonly ms: number }
  | { readonly kind: 'lapse' | 'collect'; readonly max: number; readonly backMs: number }
  | { readonly kind: 'clear'; readonly key: string }

export function hlcAt(moment: number): number {
  return hlcFromUnixMs(BEGIN_MS + moment)
}

/**
 * The only entry of this version and key. Some are tombstones, some expire, and some of those expire before they are
 * written.
 */
export function entryAt(key: string, moment: number, origin: OriginId): Entry {
  const salt = moment * 7 + ORIGINS.indexOf(origin) * 3 + key.charCodeAt(0)
  const time = hlcAt(moment)
  if (salt % 3 === 0) return tombstone(key, time, origin)
  const expiresAt = salt % 3 === 1 ? BEGIN_MS + moment - 5 + (salt % 41) : undefined
  return liveEntry(key, time, origin, Uint8Array.of(salt & 0xff), 0, expiresAt)
}

export const anEntry: fc.Arbitrary<Entry> = fc
  .tuple(fc.constantFrom(...KEYS), fc.integer({ min: 1, max: 60 }), anOrigin)
  .map(([key, moment, origin]) => entryAt(key, moment, origin))

const aMax = fc.constantFrom(1, 2, 100)
const aBack = fc.integer({ min: 0, max: 20 })

export const aStoreStep: fc.Arbitrary<StoreStep> = fc.oneof(
  {
    weight: 10,
    arbitrary: fc.record({ kind: fc.constant('apply' as const), entry: anEntry }),
  },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('pass' as const), ms: fc.integer({ min: 1, max: 8 }) }) },
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constantFrom('lapse' as const, 'collect' as const),
      max: aMax,
      backMs: aBack,
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ kind: fc.constant('clear' as const), key: fc.constantFrom(...KEYS) }),
  },
)

/** A store whose clock stands still unless the test passes one. */
export function newStore(clock: () => number = () => 0): Store {
  return new Store(SEED, () => {}, clock)
}

/** A store with a clock. */
export class SteppedStore {
  moment = 10
  readonly store: Store = newStore(() => hlcAt(this.moment))

  step(step: StoreStep): void {
    const { store } = this
    switch (step.kind) {
      case 'apply':
        store.apply(step.entry)
        break
      case 'pass':
        this.moment += step.ms
        break
      case 'lapse':
        store.lapse(BEGIN_MS + this.moment - step.backMs, step.max)
        break
      case 'collect':
        if (!store.isCollecting) store.startCollecting(collectionUpTo(hlcAt(this.moment - step.backMs)))
        store.collect(step.max)
        break
      case 'clear':
        store.clear(step.key)
        break
    }
  }
}

/** The held entries of these keys, in their order. */
export function heldOf(store: { held(key: string): Entry | undefined }, keys: readonly string[] = KEYS): Entry[] {
  return keys.flatMap((key) => store.held(key) ?? [])
}
