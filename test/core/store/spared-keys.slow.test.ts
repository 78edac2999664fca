/** Compares collections that spare keys with a model that drops all due entries in one step. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type Collection, collectionUpTo } from '../../../src/core/model/collection.ts'
import { collectableFrom, type Entry, liveEntry, mergeEntry, tombstone } from '../../../src/core/model/entry.ts'
import { HLC_PER_MS } from '../../../src/core/model/hybrid-clock.ts'
import { CollectionQueue } from '../../../src/core/store/collection-queue.ts'
import { depth } from '../../support/depth.ts'
import { ORIGINS } from '../arbitraries.ts'
import { BEGIN_MS, heldOf, hlcAt, KEYS, newStore } from './stepped-store.ts'

const [ORIGIN = ''] = ORIGINS
const SECOND = 1_000 * HLC_PER_MS
const ALL = Number.POSITIVE_INFINITY

/** Whole seconds, since a store rounds the time since which it holds a key. */
const at = (second: number): number => hlcAt(1_000 * second)

function entryOf(key: string, second: number): Entry {
  const salt = (second + key.charCodeAt(0)) % 4
  if (salt < 2) return tombstone(key, at(second), ORIGIN)
  const expiresAt = salt === 2 ? BEGIN_MS + 1_000 * (second + 4 - (second % 4)) : undefined
  return liveEntry(key, at(second), ORIGIN, Uint8Array.of(second), 0, expiresAt)
}

const aKey = fc.constantFrom(...KEYS)
const aCollection: fc.Arbitrary<Collection> = fc.record({
  floor: fc.nat(30).map(at),
  cuts: fc.subarray([2, 6, 12].map(at)),
  slack: fc.constantFrom(2 * SECOND, 2 * SECOND, 2 * SECOND, 0),
})
const aStep = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({ entry: fc.tuple(aKey, fc.nat(24)).map(([key, second]) => entryOf(key, second)) }),
  },
  { weight: 2, arbitrary: fc.record({ collection: aCollection }) },
  { weight: 2, arbitrary: fc.record({ slice: fc.nat(3) }) },
  { weight: 1, arbitrary: fc.record({ cleared: aKey }) },
)

class Model {
  readonly #held = new Map<string, { readonly entry: Entry; readonly since: number }>()

  held(key: string): Entry | undefined {
    return this.#held.get(key)?.entry
  }

  apply(entry: Entry): void {
    const former = this.#held.get(entry.key)
    const since = Math.min(former?.since ?? entry.time, entry.time)
    this.#held.set(entry.key, { entry: mergeEntry(former?.entry, entry), since })
  }

  clear(key: string): void {
    this.#held.delete(key)
  }

  collect({ floor, cuts, slack }: Collection): void {
    for (const [key, { entry, since }] of this.#held) {
      const end = collectableFrom(entry)
      const isSpared = cuts.some((cut) => since <= cut + slack && end > cut)
      if (end <= floor && !isSpared) this.#held.delete(key)
    }
  }
}

describe('a collection with cuts', () => {
  it('drops the same entries in slices as in one step, whatever earlier collections have spared', async () => {
    await fc.assert(
      fc.property(fc.array(aStep, { maxLength: 60, size: 'max' }), (steps) => {
        const [store, model] = [newStore(), new Model()]
        const finish = (): void => {
          store.collect(ALL)
          expect(heldOf(store)).toEqual(heldOf(model))
        }
        for (const step of steps) {
          if ('entry' in step) for (const one of [store, model]) one.apply(step.entry)
          else if ('cleared' in step) for (const one of [store, model]) one.clear(step.cleared)
          else if ('slice' in step) store.collect(step.slice)
          else {
            finish()
            // A running node skips such a collection, and a replay of its log never sees it.
            if (store.hasGarbageFor(step.collection)) store.startCollecting(step.collection)
            model.collect(step.collection)
          }
        }
        finish()
      }),
      { numRuns: depth(200, 5_000) },
    )
  })

  it('examines a spared key once, until a collection spares less', () => {
    const store = newStore()
    store.apply(liveEntry('k', at(1), ORIGIN, Uint8Array.of(1)))
    store.apply(tombstone('k', at(10), ORIGIN))
    const early = { floor: at(20), cuts: [at(5)], slack: 0 }
    store.startCollecting(early)
    expect(store.collect(ALL)).toBe(0)
    expect(store.hasGarbageFor({ ...early, floor: at(30), cuts: [at(7), at(5)] })).toBe(false)
    expect(store.hasGarbageFor(collectionUpTo(at(20)))).toBe(true)
  })

  it('never underestimates the age of a key', () => {
    const store = newStore()
    store.apply(liveEntry('k', at(1) + SECOND - 1, ORIGIN, Uint8Array.of(1)))
    store.apply(liveEntry('k', at(9), ORIGIN, Uint8Array.of(2)))
    expect(store.heldSince('k')).toBe(at(1))
    store.clear('k')
    store.apply(liveEntry('k', at(10), ORIGIN, Uint8Array.of(3)))
    expect(store.heldSince('k')).toBe(at(10))
  })

  it('keeps its queue bounded while spared keys repeatedly become garbage', () => {
    const rows = Array.from({ length: 100 }, (_, row) => row)
    let endedAt = 1
    let examined = 0
    const endsAt = (_: number, time: number): boolean => {
      examined++
      return time === endedAt
    }
    const queue = new CollectionQueue({ endsAt, heldSince: () => 0, spare: () => false })
    const collect = (cuts: readonly number[]): void => {
      queue.start({ floor: endedAt, cuts, slack: 0 })
      queue.advance(ALL, () => {})
    }
    for (const row of rows) queue.add(row, endedAt, false)
    for (let round = 0; round < 100; round++) {
      collect([0])
      endedAt++
      for (const row of rows) {
        queue.remove(row)
        queue.add(row, endedAt, false)
      }
    }
    examined = 0
    collect([])
    expect(examined).toBeLessThan(2_000)
  })
})
