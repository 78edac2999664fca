/** The key index against a sorted array. */

import * as fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { tombstone } from '../../../src/core/model/entry.ts'
import { inRange, type KeyRange } from '../../../src/core/model/key-range.ts'
import { KeyIndex } from '../../../src/core/store/indexes/key-index.ts'
import { allocatePlainChunk } from '../../../src/core/store/table/chunks.ts'
import { EntryRecords } from '../../../src/core/store/table/entry-records.ts'
import { depth } from '../../support/depth.ts'
import { aKey } from '../arbitraries.ts'

const aRange: fc.Arbitrary<KeyRange> = fc
  .tuple(fc.constantFrom('', 'gt', 'gte'), aKey, fc.constantFrom('', 'lt', 'lte'), aKey)
  .map(([low, from, high, to]) => ({ ...(low && { [low]: from }), ...(high && { [high]: to }) }))

type Step = { add: string } | { remove: number } | { walk: KeyRange; reverse: boolean; take: number } | 'advance'
const aStep: fc.Arbitrary<Step> = fc.oneof(
  { weight: 3, arbitrary: aKey.map((add) => ({ add })) },
  { weight: 2, arbitrary: fc.nat().map((remove) => ({ remove })) },
  fc.record({ walk: aRange, reverse: fc.boolean(), take: fc.integer({ min: 1, max: 30 }) }),
  fc.constant('advance' as const),
)

/** A key index as a store uses it, beside the set of held keys. */
class Bench {
  readonly held = new Map<string, number>()
  readonly #records = new EntryRecords(allocatePlainChunk)
  readonly keys: KeyIndex = new KeyIndex(this.#records)

  add(key: string): void {
    if (this.held.has(key)) return
    const row = this.#records.add(tombstone(key, 1, 'a'))
    this.held.set(key, row)
    this.keys.add(row)
  }

  remove(key: string): void {
    const row = this.held.get(key)
    if (row === undefined) return
    this.held.delete(key)
    this.#records.retire(row)
    this.keys.retired()
  }

  walked(range: KeyRange, reverse: boolean, take = Number.POSITIVE_INFINITY): string[] {
    const seen: string[] = []
    this.keys.walk(range, reverse, (row) => {
      seen.push(this.#records.keyAt(row))
      return seen.length < take
    })
    return seen
  }

  /** Counts how often `act` checks whether a row is in use, or frees one. */
  calls(method: 'isUsed' | 'free', act: () => void): number {
    const spy = vi.spyOn(this.#records, method)
    act()
    const { length } = spy.mock.calls
    spy.mockRestore()
    return length
  }

  /** The held keys in the order of their UTF-8 bytes. Texts with a character for each byte sort quickly. */
  sorted(): string[] {
    const texts = Array.from(this.held.keys(), (key) => Buffer.from(key).toString('latin1'))
    return texts.sort().map((text) => Buffer.from(text, 'latin1').toString())
  }

  check(...ranges: readonly KeyRange[]): void {
    const sorted = this.sorted()
    for (const range of ranges) {
      const wanted = sorted.filter((key) => inRange(key, range))
      expectKeys(this.walked(range, false), wanted)
      expectKeys(this.walked(range, true), wanted.reverse())
    }
  }
}

/** Compares long lists quickly. A failure shows both lengths and the first keys that differ. */
function expectKeys(found: readonly string[], wanted: readonly string[]): void {
  const at = wanted.findIndex((key, i) => key !== found[i])
  expect(found.length).toEqual(wanted.length)
  expect(found[at]).toEqual(wanted[at])
}

/** Enough keys for several sorted runs. */
const KEYS = depth(4_000, 10_000)
const ORDERS: readonly (readonly [string, (i: number) => number])[] = [
  ['rising', (i) => i],
  ['falling', (i) => KEYS - 1 - i],
  ['scattered', (i) => (i * 7_919) % KEYS],
]

function keyAt(i: number): string {
  return `k${String(i).padStart(5, '0')}`
}

describe('a key index', () => {
  it('visits a range like a sorted array, in both directions, while keys are added and removed', async () => {
    await fc.assert(
      fc.property(fc.array(aStep, { maxLength: 60 }), (steps) => {
        const bench = new Bench()
        for (const step of steps) {
          if (step === 'advance') bench.keys.advance()
          else if ('walk' in step) {
            const wanted = bench.sorted().filter((key) => inRange(key, step.walk))
            if (step.reverse) wanted.reverse()
            expect(bench.walked(step.walk, step.reverse, step.take)).toEqual(wanted.slice(0, step.take))
          } else if ('add' in step) bench.add(step.add)
          // Sometimes removes the key added last, which is not sorted yet.
          else bench.remove([...bench.held.keys()].at(-1 - (step.remove % (bench.held.size + 1))) ?? '')
        }
        bench.check({})
      }),
      { numRuns: depth(100, 300) },
    )
  })

  it.each(ORDERS)('keeps keys in order when many are added, removed and added again, %s', (_name, nth) => {
    const bench = new Bench()
    for (let i = 0; i < KEYS; i++) {
      bench.add(keyAt(nth(i)))
      if (i % 97 === 0) bench.walked({ gte: keyAt(nth(i)) }, false, 1)
    }
    bench.check({}, { gt: 'k01999' }, { gte: 'k01999', lt: 'k02600' }, { lte: 'k00511' }, { gt: keyAt(KEYS - 1) })
    for (let i = 0; i < KEYS; i++) {
      bench.remove(keyAt(nth(i)))
      if (i % 1_997 === 0 || i >= KEYS - 10) bench.check({ gte: 'k03000' })
    }
    bench.check({})
    for (let i = 0; i < 3_000; i++) bench.add(keyAt(nth(i)))
    for (let i = 0; i < 3_000; i += 2) bench.remove(keyAt(nth(i)))
    for (let i = 0; i < 3_000; i += 4) bench.add(keyAt(nth(i)))
    bench.check({})
  })

  it.each([
    ['narrow', 'k', 'k'],
    ['wide', '\u{1f600}', '\uff01'],
  ])(
    'sorts and merges incrementally while keys with %s characters are added, removed and read',
    (_name, some, other) => {
      const bench = new Bench()
      const count = depth(20_000, 120_000)
      const mixed = (i: number): string => `${['k', some, other][i % 3]}${keyAt((i * 7_919) % count)}`
      for (let i = 0; i < count; i++) {
        bench.add(mixed(i))
        if (i % 3 !== 0) bench.remove(mixed(i - 2_345))
        if (i % 9 === 0) bench.add(mixed(i - 2_345))
        if (i % 500 === 0) bench.keys.advance()
        if (i % 2_500 === 0) bench.walked({}, false, 1)
      }
      bench.check({ gte: 'k1' }, { gt: 'k', lt: 'kk01000' })
      while (bench.keys.advance());
      bench.check({})
    },
  )

  it('drops removed keys when there are many', () => {
    const bench = new Bench()
    for (let i = 0; i < 10_000; i++) bench.add(keyAt(i))
    while (bench.keys.advance());
    for (let i = 0; i < 4_500; i++) bench.remove(keyAt(i))
    while (bench.keys.advance());
    expect(bench.calls('isUsed', () => bench.walked({}, false, 1))).toBeLessThan(10)
    bench.check({})
  })

  it('frees the rows of removed keys in steps', () => {
    const bench = new Bench()
    for (let i = 0; i < 15_000; i++) bench.add(keyAt(i))
    for (let i = 0; i < 15_000; i++) bench.remove(keyAt(i))
    const freed: number[] = []
    for (let goesOn = true; goesOn;)
      freed.push(
        bench.calls('free', () => {
          goesOn = bench.keys.advance()
        }),
      )
    expect(freed.reduce((sum, rows) => sum + rows)).toBe(15_000)
    expect(Math.max(...freed)).toBeLessThan(5_000)
  })

  it('drops a few removed keys when walks keep skipping them', () => {
    const bench = new Bench()
    for (let i = 0; i < 15_000; i++) bench.add(keyAt(i))
    while (bench.keys.advance());
    for (let i = 0; i < 1_500; i++) bench.remove(keyAt(i))
    const read = (): number => bench.calls('isUsed', () => bench.walked({}, false, 1))
    expect(read()).toBeGreaterThan(1_500)
    for (let i = 0; i < 10; i++) {
      while (bench.keys.advance());
      read()
    }
    expect(read()).toBeLessThan(10)
    bench.check({})
  })

  it('sorts non-ASCII keys correctly when they are added after many ASCII keys', () => {
    const bench = new Bench()
    for (let i = 0; i < 2_000; i++) bench.add(`k${i}`)
    bench.check({ gt: '\uffff' })
    for (const key of ['\u{10000}', '\uffff', '\ue000']) bench.add(key)
    bench.check({}, { gt: '\uffff' })
  })
})
