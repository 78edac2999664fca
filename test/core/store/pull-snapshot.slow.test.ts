/** A pull's snapshot returns the entries of one instant, and its memory does not grow with the duration of the pull. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { compareEntries, type Entry, liveEntry } from '../../../src/core/model/entry.ts'
import { compareKeys } from '../../../src/core/model/key.ts'
import { ORIGINS } from '../arbitraries.ts'
import { aStoreStep, heldOf, newStore, SteppedStore } from './stepped-store.ts'

const [ORIGIN = '', READER = ''] = ORIGINS
const NOTHING_SEEN = { get: () => -1 }
const someSteps = fc.array(aStoreStep, { maxLength: 40, size: 'max' })
const anEnd = fc.constantFrom('oldest' as const, 'newest' as const)
const someReads = fc.array(fc.tuple(fc.array(aStoreStep, { maxLength: 8 }), anEnd), { maxLength: 10 })
const byKey = (a: Entry, b: Entry): number => compareKeys(a.key, b.key)

/** Reads one entry after each group of steps, and the rest at the end. */
async function checkReads(mayCopy: boolean, check: (read: Entry[], held: Entry[]) => void): Promise<void> {
  await fc.assert(
    fc.property(someSteps, someReads, (before, groups) => {
      const bench = new SteppedStore()
      for (const step of before) bench.step(step)
      const held = heldOf(bench.store).toSorted(byKey)
      const snapshot = bench.store.takePullSnapshot({ seen: NOTHING_SEEN, mayCopy: () => mayCopy })
      const read: Entry[] = []
      for (const [steps, first] of groups) {
        for (const step of steps) bench.step(step)
        read.push(...snapshot.take(1, first))
      }
      while (!snapshot.isDone) read.push(...snapshot.take(1))
      check(read.sort(byKey), held)
    }),
    { numRuns: 600 },
  )
}

describe('the snapshot of a pull', () => {
  it('returns exactly the original entries, however the store changes', async () => {
    await checkReads(true, (read, held) => expect(read).toEqual(held))
  })

  it('returns each key once, with its original or a later entry, if it has no memory for copies', async () => {
    await checkReads(false, (read, held) => {
      expect(read.map(({ key }) => key)).toEqual(held.map(({ key }) => key))
      expect(read.filter((entry, at) => compareEntries(entry, held[at] as Entry) < 0)).toEqual([])
    })
  })

  it('omits a successor that the reader has, even if it is replaced again when there is memory for a copy', () => {
    const store = newStore()
    const put = (time: number, origin: string) => store.apply(liveEntry('k', time, origin, new Uint8Array(1)))
    const seen = { get: (origin: string) => (origin === READER ? 20 : -1) }
    let hasMemory = false
    put(10, ORIGIN)
    const snapshot = store.takePullSnapshot({ seen, mayCopy: () => hasMemory })
    put(20, READER)
    hasMemory = true
    put(30, ORIGIN)
    expect(snapshot.take(1_000)).toEqual([])
  })

  it('keeps only the latest copies while it is read faster than the store is overwritten', () => {
    const store = newStore()
    const put = (n: number) => store.apply(liveEntry(`k${n}`, store.newestTime + 1, ORIGIN, new Uint8Array(1_000)))
    for (let n = 0; n < 1_000; n++) put(n)
    const snapshot = store.takePullSnapshot({ seen: NOTHING_SEEN, mayCopy: () => true })
    let peakBytes = 0
    for (let next = 999; !snapshot.isDone; snapshot.take(10_000)) {
      for (let count = 0; count < 9; count++) put(next--)
      peakBytes = Math.max(peakBytes, store.snapshotBytes)
    }
    expect(peakBytes).toBeGreaterThan(9_000)
    expect(peakBytes).toBeLessThan(10_000)
  })
})
