/** `toArray` takes whole pages, while a scan remains an ordinary async iterator. */

import { describe, expect, it } from 'vitest'
import type { PageReader } from '../../../src/client/store/byte-store.ts'
import { scanRange } from '../../../src/client/store/range-scan.ts'
import { liveEntry } from '../../../src/core/model/entry.ts'

const KEYS = [...'abcdefgh']
const PAGE_ENTRIES = 3

function scanOfKeys(limit = Number.POSITIVE_INFINITY) {
  const rest = KEYS.map((key) => liveEntry(key, 1, 'origin', new Uint8Array(0), 0))
  const source = { prefetchedLimits: [] as number[], isClosed: false }
  const pages: PageReader = {
    next: async (size) => ({ entries: rest.splice(0, Math.min(size, PAGE_ENTRIES)), more: rest.length > 0 }),
    prefetch: (size) => source.prefetchedLimits.push(size),
    close: () => {
      source.isClosed = true
    },
  }
  const scan = scanRange({
    clock: { monoMs: () => 0, wallMs: () => 0 },
    limit,
    open: () => pages,
    firstPage: (_, size) => pages.next(size),
    show: ({ key }) => key,
    check: () => {},
  })
  return { scan, source }
}

describe('toArray', () => {
  it.each([0, 1, 3, 4, 8])('returns what %i pending calls of next leave', async (count) => {
    const { scan } = scanOfKeys()
    const first = Promise.all(Array.from({ length: count }, async () => (await scan.next()).value))
    expect(await scan.toArray()).toEqual(KEYS.slice(count))
    expect(await first).toEqual(KEYS.slice(0, count))
  })

  it('shares the items with concurrent readers, without losing or repeating one', async () => {
    const { scan } = scanOfKeys()
    const shares = await Promise.all([scan.toArray(), scan.next().then(({ value }) => value), scan.toArray()])
    expect(shares.flat().sort()).toEqual(KEYS)
  })

  it.each(['return', 'throw'] as const)('is ended by %s', async (method) => {
    const { scan, source } = scanOfKeys()
    const all = scan.toArray()
    await Promise.allSettled([scan[method]?.(new Error('enough'))])
    expect(source.isClosed).toBe(true)
    expect((await all).length).toBeLessThanOrEqual(PAGE_ENTRIES)
    expect(await scan.toArray()).toEqual([])
  })

  it('prefetches no entry beyond the limit', async () => {
    const { scan, source } = scanOfKeys(5)
    expect(await scan.toArray()).toEqual(KEYS.slice(0, 5))
    expect(source.prefetchedLimits).toEqual([2])
  })
})

it('prefetches nothing for a loop', async () => {
  const { scan, source } = scanOfKeys()
  const keys: string[] = []
  for await (const key of scan) keys.push(key)
  expect(keys).toEqual(KEYS)
  expect(source.prefetchedLimits).toEqual([])
})
