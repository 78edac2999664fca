/** The census and the status must always agree with a walk over the visible keys, and must not need such a walk. */

import * as fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { isExpired } from '../../src/core/model/entry.ts'
import type { Change } from '../../src/core/model/write-request.ts'
import type { KeyCensus, KeyGroups } from '../../src/core/values/key-census.ts'
import { depth } from '../support/depth.ts'
import { StandaloneHost } from '../support/standalone-host.ts'
import { VirtualTime } from '../support/virtual-time.ts'

const GROUPS: KeyGroups = { count: 2, groupOf: (key) => ({ a: 0, b: 1 })[key.charAt(0)] }
const ONE = new TextEncoder().encode('1')

const puts = (count: number, ttlMs?: number): Change[] =>
  Array.from({ length: count }, (_, at) => ({ kind: 'put', key: `a${at}`, value: ONE, ttlMs }))
const additions = (count: number): Change[] =>
  Array.from({ length: count }, (_, at) => ({ kind: 'add', key: `a${at}`, element: '', by: 1 }))
const fields = (key: string, count: number): Change[] =>
  Array.from({ length: count }, (_, at) => ({ kind: 'putElement', key, element: `f${at}`, value: ONE }))

const key = fc.constantFrom('a1', 'a2', 'b1', 'c1')
const ttlMs = fc.constantFrom(undefined, 100, 5_000)
// The sizes cross the bounds from which a value has an index of its own, and from which a marker deletes it.
const size = fc.constantFrom(1, 2, 32, 40, 300)
const changes: fc.Arbitrary<readonly Change[]> = fc.oneof(
  fc.tuple(key, ttlMs).map(([key, ttlMs]): Change[] => [{ kind: 'put', key, value: ONE, ttlMs }]),
  fc.tuple(key, ttlMs).map(([key, ttlMs]): Change[] => [{ kind: 'add', key, element: '', by: 1, ttlMs }]),
  fc.tuple(key, ttlMs).map(([key, ttlMs]): Change[] => [{ kind: 'touch', key, ttlMs }]),
  key.map((key): Change[] => [{ kind: 'delete', key }]),
  fc.tuple(key, size).map(([key, size]) => fields(key, size)),
  fc
    .tuple(key, size)
    .map(([key, size]) =>
      Array.from({ length: size }, (_, at): Change => ({ kind: 'add', key, element: `f${at}`, by: 1 })),
    ),
  fc
    .tuple(key, size)
    .map(([key, size]) =>
      Array.from({ length: size }, (_, at): Change => ({ kind: 'removeElement', key, element: `f${at}` })),
    ),
)
const step = fc.oneof({ arbitrary: changes, weight: 4 }, fc.constantFrom(150, 6_000), fc.constant('compare' as const))

function setUp() {
  const time = new VirtualTime()
  const host = new StandaloneHost(time)
  const write = (all: readonly Change[]): void => host.write(all, () => {})
  return { time, host, write }
}

/** Returns the number of slices. */
function catchUp(census: KeyCensus): number {
  return [...census.catchUp()].length + 1
}

function keysOf(census: KeyCensus, group: number): string[] {
  return Array.from({ length: census.countOf(group).keys }, (_, rank) => census.keyAt(group, rank)).sort()
}

describe('the census of keys', () => {
  it('has the keys that readers find, whenever it begins', async () => {
    const law = fc.property(fc.array(step, { maxLength: 30, size: 'max' }), async (steps) => {
      const { time, host, write } = setUp()
      let census: KeyCensus | undefined
      for (const one of [...steps, 'compare' as const]) {
        if (typeof one === 'number') await time.advance(one)
        else if (one !== 'compare') write(one)
        else {
          census ??= host.reads.census(GROUPS)
          catchUp(census)
          const limits = { reverse: false, tombstones: false, limit: 100, bytesMax: 1e9 }
          const shown = host.reads.page({}, limits).entries.filter((entry) => !isExpired(entry, time.wallMs()))
          expect(host.status().keys).toBe(shown.length)
          for (const group of [0, 1]) {
            const own = shown.filter((entry) => GROUPS.groupOf(entry.key) === group)
            expect(keysOf(census, group)).toEqual(own.map((entry) => entry.key))
            expect(census.countOf(group).expiring).toBe(own.filter((entry) => entry.expiresAt !== undefined).length)
          }
        }
      }
    })
    await fc.assert(law, { numRuns: depth(15, 5_000) })
  })

  it('reads no entry to count plain keys', () => {
    const { host, write } = setUp()
    const census = host.reads.census(GROUPS)
    write(puts(10_000))
    const borrowAt = vi.spyOn(host.replica.store.records, 'borrowAt')
    expect(catchUp(census)).toBe(1)
    expect(census.countOf(0).keys).toBe(10_000)
    expect(borrowAt.mock.calls.length).toBe(0)
    expect(new Set(keysOf(census, 0)).size).toBe(10_000)
  })

  it('examines merged values in slices, and only once after a change', () => {
    const { host, write } = setUp()
    const census = host.reads.census(GROUPS)
    write(additions(5_000))
    expect(catchUp(census)).toBe(5)
    expect(catchUp(census)).toBe(1)
    expect(census.countOf(0).keys).toBe(5_000)
  })

  it('catches up although more values change between two slices than a slice examines', () => {
    const { host, write } = setUp()
    const census = host.reads.census(GROUPS)
    write(additions(3_000))
    for (const _ of census.catchUp()) write(additions(3_000))
    expect(census.countOf(0).keys).toBe(3_000)
  })

  it('estimates the average expiry of keys whose times to live alternate', () => {
    const { time, host, write } = setUp()
    const census = host.reads.census(GROUPS)
    write(puts(6_400).map((change, at) => ({ ...change, ttlMs: at % 2 === 0 ? 10_000 : 30_000 })))
    catchUp(census)
    expect(Math.abs((census.averageExpiryOf(0) ?? 0) - time.wallMs() - 20_000)).toBeLessThan(3_000)
    expect(census.averageExpiryOf(1)).toBeUndefined()
  })
})
