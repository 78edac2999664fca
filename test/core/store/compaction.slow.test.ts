/** Moving records and releasing chunks returns memory, and changes nothing that anybody has read or may read. */

import * as fc from 'fast-check'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { type Entry, liveEntry } from '../../../src/core/model/entry.ts'
import { StagedEntries } from '../../../src/core/store/staged-entries.ts'
import { Store } from '../../../src/core/store/store.ts'
import { allocatePlainChunk } from '../../../src/core/store/table/chunks.ts'
import { allocateSystemChunk } from '../../../src/platform/system-pages.ts'
import { depth } from '../../support/depth.ts'
import { ORIGINS } from '../arbitraries.ts'
import { newStore, SEED, WITH_VALUES } from './stepped-store.ts'

const [ORIGIN = ''] = ORIGINS
const MIB = 2 ** 20
const NOTHING_SEEN = { get: () => 0 }

/** The bytes of a value follow from its time. */
function entryOf(key: string, time: number, valueBytes: number): Entry {
  return liveEntry(key, time, ORIGIN, new Uint8Array(valueBytes).fill(time))
}

function put(store: Store, key: string, valueBytes: number): Entry {
  const entry = entryOf(key, store.newestTime + 1, valueBytes)
  store.apply(entry)
  return entry
}

function textOf(entries: Iterable<Entry>): string {
  const lineOf = ({ key, time, value = new Uint8Array(0) }: Entry): string =>
    `${key} ${time} ${value.length} ${Buffer.alloc(value.length, time).equals(value) ? 'intact' : 'damaged'}`
  return Array.from(entries, lineOf).sort().join('\n')
}

/** All buffers that the records keep from the garbage collector of the engine, bytes. */
function allocatedBytes({ records }: Store): number {
  const chunks: Uint8Array[] = Reflect.get(records, 'bytes')
  const buffers = new Set([...chunks, records.keyBytes].map(({ buffer }) => buffer))
  return [...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0)
}

/** A store with the allocator of a real node. */
function storeOfNode(): Store {
  return new Store(
    SEED,
    () => {},
    () => 0,
    allocateSystemChunk,
  )
}

/** A freed buffer returns to the system if it is WebAssembly memory, or so large that glibc maps it separately. */
function watchAllocations(): (buffer: ArrayBufferLike | undefined) => boolean {
  const prototype: { buffer: ArrayBuffer } = Reflect.get(globalThis, 'WebAssembly').Memory.prototype
  const pages = vi.spyOn(prototype, 'buffer', 'get')
  onTestFinished(() => pages.mockRestore())
  return (buffer) => buffer?.byteLength === 32 * MIB || pages.mock.results.some(({ value }) => value === buffer)
}

describe('compaction', () => {
  it('changes no entry, no frozen list, no snapshot and no value that was handed out', async () => {
    await fc.assert(
      fc.property(fc.nat(), fc.constantFrom(1 / 3, 1 / 8, 1 / 32), (seed, deadShareMax) => {
        const rng = seededRng(seed)
        const below = (max: number): number => Math.floor(rng() * max)
        const store = newStore()
        store.records.deadShareMax = deadShareMax
        const held = new Map<string, Entry>()
        const reads: [found: Iterable<Entry>, expected: string][] = []
        const readAll = (): void => {
          const expected = textOf(held.values())
          reads.push([store.originIndex.notCoveredBy(NOTHING_SEEN), expected])
          if (rng() < 0.5) reads.push([store.all(), expected])
        }
        for (let step = 1; step <= 1_200; step++) {
          const key = `k${below(1 + below(200))}`
          if (rng() < 0.8) held.set(key, put(store, key, rng() < 0.03 ? below(200_000) : 100 * below(3)))
          else if (held.delete(key)) store.clear(key)
          if (step % 50 === 0) store.advance()
          if (step % 400 === 0) readAll()
        }
        const snapshot = store.takeSnapshot(WITH_VALUES)
        const expected = textOf(held.values())
        for (const key of [...held.keys()].slice(50)) store.clear(key)
        while (store.advance());
        reads.push([Array.from({ length: snapshot.size }).flatMap(() => snapshot.next() ?? []), expected])
        reads.push([store.all(), textOf([...held.values()].slice(0, 50))])
        for (const [found, expected] of reads) expect(textOf(found)).toBe(expected)
      }),
      { numRuns: depth(4, 100) },
    )
  })

  it('returns the memory of removed entries without further writes', () => {
    const store = newStore()
    for (let n = 0; n < 400; n++) put(store, `k${n}`, 30_000)
    for (let n = 0; n < 400; n++) if (n % 20 !== 0) store.clear(`k${n}`)
    while (store.advance());
    expect(allocatedBytes(store)).toBeLessThan(store.memoryBytes + 3 * MIB)
  })

  it('keeps a store with large chunks intact, and releases them all when it is emptied', () => {
    const isReturnable = watchAllocations()
    const store = storeOfNode()
    const entries = Array.from({ length: 100 }, (_, n) => put(store, `k${n}`, 500_000))
    expect(isReturnable(store.borrow('k99')?.value?.buffer)).toBe(true)
    const kept = entries.filter((_, n) => n % 10 === 9)
    for (const entry of entries) if (!kept.includes(entry)) store.clear(entry.key)
    while (store.advance());
    expect(textOf(store.all())).toBe(textOf(kept))
    for (const { key } of kept) store.clear(key)
    while (store.advance());
    expect(allocatedBytes(store)).toBeLessThan(4 * MIB)
  })

  it.each([3 * MIB, 16 * MIB])(
    'stores values of %i bytes in buffers that can be returned to the system',
    (valueBytes) => {
      const isReturnable = watchAllocations()
      const store = storeOfNode()
      const entries = ['a', 'b', 'c'].map((key) => put(store, key, valueBytes))
      expect(isReturnable(store.borrow('c')?.value?.buffer)).toBe(true)
      expect(textOf(store.all())).toBe(textOf(entries))
    },
  )
})

describe('staged entries', () => {
  it('are merged in slices of about 1 MiB, so that large values are never all in memory twice', () => {
    const staged = new StagedEntries(SEED, allocatePlainChunk)
    for (let n = 1; n <= 5; n++) staged.push(entryOf(`k${n}`, n, 600_000))
    const lengths: number[] = []
    while (!staged.isDrained) lengths.push(staged.take(500).length)
    expect(lengths).toEqual([2, 2, 1])
  })

  it('are each taken once and intact, in any mix of slices and single keys', async () => {
    const someTakes = fc.array(fc.tuple(fc.nat(20), fc.nat(199)), { maxLength: 20 })
    await fc.assert(
      fc.property(someTakes, (takes) => {
        const entries = Array.from({ length: 200 }, (_, n) => entryOf(`k${n}`, 1 + n, (n * 37) % 500))
        const staged = new StagedEntries(SEED, allocatePlainChunk)
        for (const entry of entries) staged.push(entry)
        const taken: Entry[] = []
        for (const [max, n] of takes) {
          taken.push(...staged.take(max))
          const isTaken = taken.some(({ key }) => key === `k${n}`)
          expect(staged.borrow(`k${n}`) === undefined).toBe(isTaken)
          const entry = staged.takeKey(`k${n}`)
          if (entry !== undefined) taken.push(entry)
        }
        taken.push(...staged.take(Number.POSITIVE_INFINITY))
        expect(textOf(taken)).toBe(textOf(entries))
        expect(staged.takenCount).toBe(200)
        expect(staged.memoryBytes).toBe(0)
      }),
      { numRuns: depth(15, 200) },
    )
  })
})
