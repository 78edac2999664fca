/** The store against a simple model: held entries, entries that a vector does not cover, and the fingerprint. */

import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type Entry, isSameEntry, liveEntry, tombstone } from '../../../src/core/model/entry.ts'
import { compareKeys } from '../../../src/core/model/key.ts'
import { VersionVector } from '../../../src/core/model/version-vector.ts'
import type { Store } from '../../../src/core/store/store.ts'
import { depth } from '../../support/depth.ts'
import { anOrigin, greatest, ORIGINS } from '../arbitraries.ts'
import { heldOf, KEYS, newStore } from './stepped-store.ts'

const [OWN = ''] = ORIGINS

/** One version has one content, as on real nodes. */
const anEntry: fc.Arbitrary<Entry> = fc
  .tuple(fc.constantFrom('a', 'b', 'c'), fc.integer({ min: 31, max: 80 }), anOrigin)
  .map(([key, time, origin]) =>
    time % 3 === 0
      ? tombstone(key, time, origin)
      : liveEntry(key, time, origin, Uint8Array.of(time, ORIGINS.indexOf(origin))),
  )
const someEntries = fc.array(anEntry, { maxLength: 40 })

/** Adds this number of new keys, then ticks. */
function putter(store: Store): (keys: number) => void {
  let count = 0
  return (keys) => {
    for (const end = count + keys; count < end; count++)
      store.apply(liveEntry(`k${count}`, count + 1, OWN, new Uint8Array(0)))
    store.tick()
  }
}

/** Compares all ways to read the store with the entries that it should hold, in key order. */
function expectHolds(store: Store, held: readonly Entry[], seen: VersionVector): void {
  const walked: Entry[] = []
  store.walk({}, false, (entry) => walked.push(entry) > 0)
  expect(heldOf(store)).toEqual(held)
  expect(walked).toEqual(held)
  const values = held.map(({ key }) => store.read(key, (bytes, from, to) => bytes.slice(from, to)))
  expect(values).toEqual(held.map(({ value }) => value))
  const live = held.filter(({ kind }) => kind === 'live').length
  expect(store.liveCount).toEqual(live)
  expect(store.tombstoneCount).toEqual(held.length - live)
  const missing = [...store.originIndex.notCoveredBy(seen)]
  expect(missing.toSorted((a, b) => compareKeys(a.key, b.key))).toEqual(held.filter((entry) => !seen.covers(entry)))
  expect(missing.filter((one, i) => one.origin === missing[i + 1]?.origin && one.time > missing[i + 1]!.time)).toEqual(
    [],
  )
  const fresh = newStore()
  for (const entry of held) fresh.apply(entry)
  expect(store.fingerprint()).toBe(fresh.fingerprint())
}

describe('the store', () => {
  it('uses the greatest version of each key for reads, walks, pulls and the fingerprint', async () => {
    await fc.assert(
      fc.property(someEntries, fc.array(fc.tuple(anOrigin, fc.nat(80))), (entries, claims) => {
        const [store, seen] = [newStore(), new VersionVector()]
        seen.union(claims)
        for (const [at, entry] of entries.entries()) {
          const before = store.held(entry.key)
          expect(store.apply(entry)).toBe(!isSameEntry(store.held(entry.key), before))
          const come = entries.slice(0, at + 1)
          const held = KEYS.flatMap((key) => greatest(come.filter((one) => one.key === key)) ?? [])
          expectHolds(store, held, seen)
        }
      }),
      { numRuns: depth(100, 1_000) },
    )
  })

  it('does not change values that were already read when their keys are overwritten', async () => {
    const aStep = fc.record({
      key: fc.integer({ min: 0, max: 99 }),
      length: fc.integer({ min: 0, max: 9 }),
      read: fc.constantFrom('nothing', 'nothing', 'nothing', 'entry', 'value', 'list'),
    })
    await fc.assert(
      fc.property(fc.array(aStep, { minLength: 50, maxLength: 300 }), (steps) => {
        const store = newStore()
        const held = new Map<string, { readonly time: number; readonly value: Uint8Array }>()
        const checks: (() => void)[] = []
        const checkLater = (read: () => unknown, expected: unknown): void =>
          void checks.push(() => expect(isDeepStrictEqual(read(), expected)).toBe(true))
        const put = (key: string, length: number): void => {
          const time = store.newestTime + 1
          const value = new Uint8Array(length).fill(time)
          store.apply(liveEntry(key, time, OWN, value))
          held.delete(key)
          held.set(key, { time, value })
        }
        for (let key = 0; key < 100; key++) put(`k${key}`, 5)
        for (const { key: number, length, read } of steps) {
          const key = `k${number}`
          put(key, length)
          const { value } = held.get(key) ?? {}
          if (read === 'entry') {
            const entry = store.held(key)
            checkLater(() => entry?.value, value)
          } else if (read === 'value') {
            const view = store.read(key, ({ buffer }, from, to) => new Uint8Array(buffer, from, to - from))
            checkLater(() => view, value)
          } else if (read === 'list') {
            const list = store.originIndex.notCoveredBy({ get: () => 0 })
            const all = Array.from(held, ([name, version]) => ({ key: name, ...version }))
            checkLater(
              () => Array.from(list, ({ key: name, time, value: bytes }) => ({ key: name, time, value: bytes })),
              all,
            )
          }
        }
        for (const check of checks) check()
        for (const [key, { value }] of held) expect(store.held(key)?.value).toEqual(value)
      }),
      { numRuns: depth(20, 100) },
    )
  })

  it('copies values that are part of a larger buffer, which may change', () => {
    const [origin = ''] = ORIGINS
    const store = newStore()
    const buffer = new Uint8Array(10_000).fill(7)
    for (const length of [0, 10, 5_000]) store.apply(liveEntry(`k${length}`, 1, origin, buffer.subarray(0, length)))
    buffer.fill(0)
    for (const length of [0, 10, 5_000]) expect(store.held(`k${length}`)?.value).toEqual(new Uint8Array(length).fill(7))
  })

  it('defers the sketch and the sorting until a burst of new keys is over', () => {
    const store = newStore()
    const put = putter(store)
    put(34_000)
    expect(store.advance()).toBe(false)
    expect(store.summary.pendingUpdates).toBe(34_000)
    put(10)
    while (store.advance());
    expect(store.summary.prepare()).toBe(false)
    expect(store.prepareWalk()).toBe(false)
  })

  it('defers the sketch updates of a few hot keys until the next read, and then makes one per key', () => {
    const store = newStore()
    putter(store)(3)
    store.summary.advance(3)
    for (let time = 10; time < 500; time++) store.apply(liveEntry(`k${time % 2}`, time, OWN, new Uint8Array(0)))
    expect(store.advance()).toBe(false)
    expect(store.summary.pendingUpdates).toBe(2)
  })

  it('frees the rows of removed keys although a new key arrives before each step', () => {
    const store = newStore()
    for (let n = 0; n < 10_000; n++) {
      store.apply(liveEntry(`k${n}`, n + 1, OWN, new Uint8Array(0)))
      store.clear(`k${n - 100}`)
      store.advance()
    }
    expect(store.records.rowsEnd).toBeLessThan(2_000)
  })

  it('maintains the key index during a burst only if there are too many new keys or sorted runs', () => {
    const store = newStore()
    const put = putter(store)
    const advanced = (): number => {
      let steps = 0
      while (store.advance()) steps++
      return steps
    }
    put(40_000)
    expect(advanced()).toBe(0)
    for (let read = 0; read < 20; read++) {
      put(2_000)
      store.walk({}, false, () => false)
    }
    expect(advanced() > 0).toBe(true)
    expect(store.summary.pendingUpdates).toBe(80_000)
    put(265_000)
    expect(store.advance()).toBe(true)
    expect(store.summary.pendingUpdates).toBe(345_000)
  })
})
