/** The origin index returns the same entries in whatever order they were added and removed. */

import { describe, expect, it } from 'vitest'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { type Entry, entrySize, liveEntry } from '../../../src/core/model/entry.ts'
import { OriginIndex } from '../../../src/core/store/indexes/origin-index.ts'
import { allocatePlainChunk } from '../../../src/core/store/table/chunks.ts'
import { EntryRecords } from '../../../src/core/store/table/entry-records.ts'
import { depth } from '../../support/depth.ts'

const ORIGINS = ['a/1/0/x', 'b/1/0/x'] as const

function entries(count: number): Entry[] {
  return Array.from({ length: count }, (_, i) => {
    const origin = ORIGINS[i % 7 === 0 ? 1 : 0] ?? ''
    return liveEntry(`k${i}`, 1_000 + i, origin, new Uint8Array(1))
  })
}

function shuffled<T>(items: readonly T[], seed: number): T[] {
  const rng = seededRng(seed)
  const keyed = items.map((item) => ({ item, at: rng() }))
  return keyed.sort((a, b) => a.at - b.at).map(({ item }) => item)
}

/** An index with the records that it reads. */
class IndexedRecords {
  readonly #records = new EntryRecords(allocatePlainChunk)
  readonly index: OriginIndex = new OriginIndex(this.#records)
  readonly #rows = new Map<Entry, number>()

  add(entry: Entry): void {
    const row = this.#records.add(entry)
    this.#rows.set(entry, row)
    this.index.add(row, entry.origin, entry.time, entrySize(entry))
  }

  remove(entry: Entry): void {
    const row = this.#rows.get(entry) ?? 0
    this.index.remove(row, entry.origin, entry.time, entrySize(entry))
    this.#records.retire(row)
    this.#records.free(row)
  }
}

function above({ index }: IndexedRecords, time: number): Entry[] {
  return [...index.notCoveredBy({ get: () => time })]
}

/** Checks that `notCoveredBy` returns exactly the later ones of all held entries, which are given by rising time. */
function check(originIndex: IndexedRecords, held: readonly Entry[], time: number): void {
  const answer = above(originIndex, time)
  const later = held.filter((entry) => entry.time > time)
  const origins = [...new Set(answer.map(({ origin }) => origin))]
  const wanted = origins.flatMap((origin) => later.filter((entry) => entry.origin === origin))
  expect(answer.length).toBe(later.length)
  expect(wanted.every((entry, i) => entry.key === answer[i]?.key)).toBe(true)
}

/** Checks `tailAbove` against a count over all held entries. */
function checkTail(originIndex: IndexedRecords, held: readonly Entry[], time: number, author: string): void {
  const tail = originIndex.index.tailAbove(time, author, 1_000)
  const times = held.filter((entry) => entry.time > time && entry.origin !== author).map((entry) => entry.time)
  expect(tail.count).toBe(Math.min(1_000, times.length))
  if (times.length < 1_000) expect(tail.earliest).toBe(Math.min(...times))
}

/** In a fixed order, since a list has one origin after the other. */
function keysOf(list: Iterable<Entry>): readonly string[] {
  return Array.from(list, ({ key }) => key).toSorted()
}

describe('an origin index', () => {
  it.each([1, 2].slice(0, depth(1, 2)))(
    'stays correct when many entries arrive out of order, and some are removed and return: %i',
    (seed) => {
      const originIndex = new IndexedRecords()
      const rng = seededRng(seed)
      const byTime = entries(10_000)
      const later = byTime.slice(8_000)
      const all = shuffled(byTime.slice(0, 8_000), seed)
      const held = new Set<Entry>()
      const lists: (readonly [list: Iterable<Entry>, keys: readonly string[]])[] = []
      const heldByTime = (): Entry[] => byTime.filter((entry) => held.has(entry))
      const gone: Entry[] = []
      const add = (entry: Entry): void => {
        originIndex.add(entry)
        held.add(entry)
      }
      const remove = (entry: Entry | undefined): void => {
        if (entry === undefined || !held.delete(entry)) return
        originIndex.remove(entry)
        gone.push(entry)
      }
      // Additions in scattered order, as from a checkpoint.
      for (const entry of all) {
        add(entry)
        if (rng() < 0.1) remove(all[Math.floor(rng() * 8_000)])
        if (rng() < 0.02) gone.splice(0, 5).forEach(add)
      }
      for (let step = 0; step < depth(200, 400); step++) {
        // New entries at the end, old ones in the middle, and removals anywhere.
        for (let n = 0; n < 5; n++) {
          const next = rng() < 0.7 ? later.shift() : gone.splice(Math.floor(rng() * gone.length), 1)[0]
          if (next !== undefined) add(next)
          remove(all[Math.floor(rng() * 8_000)])
        }
        if (rng() < 0.1) check(originIndex, heldByTime(), Math.floor(rng() * 11_000))
        if (step % 50 === 0) lists.push([originIndex.index.notCoveredBy({ get: () => 0 }), keysOf(heldByTime())])
        if (rng() < 0.1) checkTail(originIndex, heldByTime(), 8_000 + Math.floor(rng() * 3_000), ORIGINS[1])
      }
      check(originIndex, heldByTime(), 0)
      for (const entry of held) originIndex.remove(entry)
      expect(above(originIndex, 0)).toEqual([])
      expect(originIndex.index.bytes).toBe(0)
      for (const [list, keys] of lists) expect(keysOf(list)).toEqual(keys)
    },
  )

  it('stays correct while each entry is replaced by the next', () => {
    const originIndex = new IndexedRecords()
    const all = entries(15_000)
    const kept = 5_000
    all.forEach((entry, i) => {
      originIndex.add(entry)
      const former = all[i - kept]
      if (former !== undefined) originIndex.remove(former)
      if (i % 5_000 === 4_999) check(originIndex, all.slice(Math.max(0, i + 1 - kept), i + 1), 0)
    })
    expect(above(originIndex, 0)).toHaveLength(kept)
  })

  it('keeps entries with equal versions apart, as after a disk was cloned', () => {
    const originIndex = new IndexedRecords()
    for (const entry of shuffled(entries(3_000), 4)) originIndex.add(entry)
    const clones = ['x', 'y', 'z'].map((key) => liveEntry(key, 1_001, ORIGINS[0], new Uint8Array(1)))
    for (const clone of clones) originIndex.add(clone)
    expect(above(originIndex, 0).filter(({ time }) => time === 1_001)).toHaveLength(4)
    for (const clone of clones) originIndex.remove(clone)
    expect(above(originIndex, 0).filter(({ time }) => time === 1_001)).toHaveLength(1)
  })
})
