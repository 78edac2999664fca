/** The memory figures of a store depend on its entries alone, and not on the steps that led to them. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { collectionUpTo } from '../../../src/core/model/collection.ts'
import { type Entry, entrySize, liveEntry, tombstone } from '../../../src/core/model/entry.ts'
import { elementKeyOf } from '../../../src/core/model/hidden-key.ts'
import type { Store } from '../../../src/core/store/store.ts'
import { depth } from '../../support/depth.ts'
import { ORIGINS } from '../arbitraries.ts'
import { aStoreStep, BEGIN_MS, hlcAt, newStore, SteppedStore } from './stepped-store.ts'

const [ORIGIN = ''] = ORIGINS
/** What the backlog counts for an entry beside its key and value. */
const GARBAGE_BYTES = 110

/** `unlapse` sets the clock back. `element` writes a hidden key, which belongs to a merged value. */
const someSteps = fc.array(
  fc.oneof(
    { weight: 10, arbitrary: aStoreStep },
    fc.record({ kind: fc.constant('unlapse' as const), moment: fc.nat(60) }),
    fc.record({ kind: fc.constant('element' as const), moment: fc.nat(60), valueBytes: fc.nat(9) }),
  ),
  { maxLength: 60, size: 'max' },
)

async function afterEveryStep(check: (store: Store) => void): Promise<void> {
  await fc.assert(
    fc.property(someSteps, (steps) => {
      const bench = new SteppedStore()
      const { store } = bench
      for (const step of steps) {
        if (step.kind === 'unlapse') store.unlapse(BEGIN_MS + step.moment)
        else if (step.kind === 'element') store.apply(elementAt(step.moment, step.valueBytes))
        else bench.step(step)
        check(store)
      }
    }),
    { numRuns: depth(30, 500) },
  )
}

function elementAt(moment: number, valueBytes: number): Entry {
  const key = elementKeyOf(`map${moment % 2}`, `field${moment % 3}`)
  if (valueBytes === 0) return tombstone(key, hlcAt(moment), ORIGIN)
  const expiresAt = valueBytes > 5 ? BEGIN_MS + moment + valueBytes : undefined
  return liveEntry(key, hlcAt(moment), ORIGIN, new Uint8Array(valueBytes), 0, expiresAt)
}

describe('the memory of a store', () => {
  it('counts exactly the tombstones and the expired values as backlog', async () => {
    await afterEveryStep((store) => {
      const garbage = store.all().filter((entry) => entry.kind === 'tombstone' || store.isLapsed(entry))
      expect(store.backlogBytes).toBe(garbage.reduce((sum, entry) => sum + GARBAGE_BYTES + entrySize(entry), 0))
    })
  })

  it('equals that of a new store with the same entries', async () => {
    await afterEveryStep((store) => {
      const fresh = newStore()
      for (const entry of store.all()) {
        fresh.apply(entry)
        if (store.isLapsed(entry)) fresh.noteLapse(entry)
      }
      expect(store.memoryBytes).toBe(fresh.memoryBytes)
    })
  })

  it('returns to 0 when everything is deleted and collected, also for values outside the records', () => {
    const store = newStore()
    const valueBytesOf = (n: number): number => (n % 1_000 === 0 ? 2 ** 24 + 1 : n % 300)
    const numbers = Array.from({ length: 2_500 }, (_, n) => n)
    for (const n of numbers) store.apply(liveEntry(`k${n}`, 1 + n, ORIGIN, new Uint8Array(valueBytesOf(n))))
    const valueBytes = numbers.reduce((sum, n) => sum + valueBytesOf(n), 0)
    expect(store.memoryBytes - valueBytes).toSatisfy((bytes: number) => bytes > 0 && bytes < 100 * numbers.length)
    for (const n of numbers) store.apply(tombstone(`k${n}`, 10_000 + n, ORIGIN))
    store.startCollecting(collectionUpTo(20_000))
    store.collect(Number.POSITIVE_INFINITY)
    expect(store.memoryBytes).toBe(0)
    expect(store.backlogBytes).toBe(0)
    while (store.advance());
    expect(store.memoryBytes).toBe(0)
    expect(store.backlogBytes).toBe(0)
  })

  it('does not grow while committed entries are merged, since each leaves its staging table', () => {
    const store = newStore()
    const staged = store.stage()
    for (let n = 0; n < 2_000; n++) staged.push(liveEntry(`k${n}`, 1 + n, ORIGIN, new Uint8Array(1_000)))
    store.commit(staged)
    const bytesMax = 1.05 * store.memoryBytes
    for (let entries = staged.take(100); entries.length > 0; entries = staged.take(100)) {
      for (const entry of entries) store.apply(entry)
      expect(store.memoryBytes).toBeLessThan(bytesMax)
    }
    expect(staged.memoryBytes).toBe(0)
    expect(store.heldCount).toBe(2_000)
  })
})
