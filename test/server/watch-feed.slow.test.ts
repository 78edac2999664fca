/**
 * A feed sends the state and then changes. At the end, its sink has the same entries as the host, and the waiting keys
 * never exceed the budget.
 */

import { isDeepStrictEqual } from 'node:util'
import { describe, expect, it } from 'vitest'
import { seededRng } from '../../sim/seeded-rng.ts'
import { BACKLOG_BYTES_MAX } from '../../src/budget/backlog.ts'
import { type Entry, liveEntry, tombstone } from '../../src/core/model/entry.ts'
import type { KeyRange } from '../../src/core/model/key-range.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import type { Change } from '../../src/core/model/write-request.ts'
import type { WatchCursor } from '../../src/core/state/watch-cursors.ts'
import { HOST_DEFAULTS } from '../../src/host/host-options.ts'
import { FEED_BYTES_MAX, FEED_ENTRIES_MAX, type FeedBudget } from '../../src/server/feed-queue.ts'
import { RESUME_MS, WatchFeed } from '../../src/server/watch-feed.ts'
import { depth } from '../support/depth.ts'
import { PEER_ORIGIN } from '../support/peer.ts'
import { StandaloneHost } from '../support/standalone-host.ts'
import { VirtualTime } from '../support/virtual-time.ts'

/** A sink that checks every promise of a feed. */
class Listener {
  taking = true
  ready = 0
  overflows = 0
  onBoundary = (): void => {}
  events: Entry[] = []
  readonly state = new Map<string, Entry>()
  readonly #times = new Map<string, number>()

  canTake(): boolean {
    return this.taking
  }

  take(entries: readonly Entry[], ready: boolean): void {
    expect(this.taking).toBe(true)
    expect(entries.length).toBeLessThanOrEqual(FEED_ENTRIES_MAX)
    for (const entry of entries) {
      const before = this.#times.get(entry.key) ?? 0
      // An expired or removed value comes with its old version.
      const isNewer = entry.kind === 'live' ? entry.time > before : entry.time >= before
      if (!isNewer) expect.fail(`${entry.key}@${entry.time} comes after @${before}`)
      this.#times.set(entry.key, entry.time)
      this.events.push(entry)
      if (entry.kind === 'live') this.state.set(entry.key, entry)
      else this.state.delete(entry.key)
    }
    if (ready) this.ready++
  }
}

function setUp(range: KeyRange = {}, budget: FeedBudget = { max: 100, waiting: 0 }) {
  const time = new VirtualTime()
  const host = new StandaloneHost(time)
  const listener = new Listener()
  const start = (from?: WatchCursor) =>
    new WatchFeed({
      reads: host.reads,
      range,
      from,
      timers: time,
      budget,
      sink: {
        canTake: () => listener.canTake(),
        canTakeState: () => listener.canTake(),
        ended: () => {},
        cursor: () => {},
        events: (entries, ready, _reset, isBoundary) => {
          listener.take(entries, ready)
          if (isBoundary) listener.onBoundary()
        },
        overflow: () => listener.overflows++,
      },
    })
  const put = (key: string, bytes = 1): void => host.put(key, new Uint8Array(bytes))
  const state = () => host.reads.page(range, { reverse: false, limit: 1e9, bytesMax: 1e12, tombstones: false }).entries
  return { time, host, listener, budget, start, put, state }
}

describe('a feed', () => {
  it('sends the state without tombstones after the constructor has returned, then each change in its range immediately', async () => {
    const { time, host, listener, start } = setUp({ gte: 'm' })
    host.put(['m', 'n'])
    host.delete('m')
    start()
    expect(listener.events).toEqual([])
    await time.settle()
    host.put(['a', 'o'])
    host.delete('o')
    expect(listener.events.map(({ key, kind }) => `${key} ${kind}`)).toEqual(['n live', 'o live', 'o tombstone'])
    expect(listener.ready).toBe(1)
  })

  it('sends expired and removed values with their old version, also to a sink that was full', async () => {
    const { time, host, listener, start, put } = setUp()
    const feed = start()
    await time.settle()
    host.write([{ kind: 'put', key: 'a', value: new Uint8Array(1), ttlMs: 50 }], () => {})
    put('b')
    const [a, b] = listener.events
    const { origin } = host.replica
    host.takeAway('b')
    await time.advance(HOST_DEFAULTS.tickMs)
    expect(listener.events.slice(2)).toEqual([
      tombstone('b', b?.time ?? 0, origin),
      tombstone('a', a?.time ?? 0, origin, 0, a?.expiresAt),
    ])
    put('c')
    listener.taking = false
    host.takeAway('c')
    await time.settle()
    listener.taking = true
    feed.resume()
    expect([...listener.state]).toEqual([])
  })

  it('reads one page per turn, bounded in bytes too', async () => {
    const { time, listener, start, put, state } = setUp()
    for (let i = 0; i < 100; i++) put(`k${i}`, 10_000)
    await time.settle()
    start()
    let turns = 0
    while (listener.ready === 0) {
      const before = listener.events.length
      expect(time.turn()).toBe(true)
      turns++
      expect((listener.events.length - before) * 10_000).toBeLessThanOrEqual(FEED_BYTES_MAX + 10_000)
    }
    expect(turns).toBe(4)
    expect(isDeepStrictEqual([...listener.state.values()], state())).toBe(true)
  })

  it('sends nothing to a full sink, and later the latest change of each key', async () => {
    const { time, host, listener, budget, start, put } = setUp()
    const feed = start()
    await time.settle()
    listener.taking = false
    put('a')
    put('b')
    put('a')
    host.delete('b')
    put('c')
    await time.settle()
    expect(listener.events).toEqual([])
    expect(budget.waiting).toBe(3)
    listener.taking = true
    feed.resume()
    expect(listener.events.map(({ key, kind }) => `${key} ${kind}`)).toEqual(['a live', 'b tombstone', 'c live'])
    expect(budget.waiting).toBe(0)
  })

  it('ends with an overflow when more keys wait than the budget allows, and returns its part of the budget', async () => {
    const { time, host, listener, budget, start, put } = setUp()
    const feed = start()
    await time.settle()
    listener.taking = false
    for (let i = 0; i < 100; i++) put(`k${i}`)
    for (let i = 0; i < 100; i++) put(`k${i}`)
    expect(listener.overflows).toBe(0)
    put('one more')
    expect(listener.overflows).toBe(1)
    expect(budget.waiting).toBe(0)
    expect(host.listeners).toBe(0)
    listener.taking = true
    feed.resume()
    put('later')
    await time.settle()
    expect(listener.events).toEqual([])
  })

  it('overflows when the waiting values are too large, and counts a replaced one only once', async () => {
    const { time, host, listener, start } = setUp()
    const value = new Uint8Array(BACKLOG_BYTES_MAX / 64)
    const merge = (key: string, at: number): void => host.merge([liveEntry(key, at + 10, PEER_ORIGIN, value)])
    start()
    await time.settle()
    listener.taking = false
    for (let at = 0; at < 70; at++) merge('same', at)
    expect(listener.overflows).toBe(0)
    for (let at = 0; at < 64; at++) merge(`k${at}`, 100 + at)
    expect(listener.overflows).toBe(1)
  })

  it('shares its budget with other feeds', async () => {
    const { time, host, listener, budget, start, put } = setUp({}, { max: 10, waiting: 0 })
    start()
    start()
    await time.settle()
    listener.taking = false
    for (let i = 0; i < 5; i++) put(`k${i}`)
    expect(budget.waiting).toBe(10)
    put('one more')
    expect(listener.overflows).toBe(1)
    expect(budget.waiting).toBe(6)
    expect(host.listeners).toBe(1)
  })

  it('sends a list far above its budget when the sink accepts it', async () => {
    const { time, host, listener, budget, start } = setUp()
    start()
    await time.settle()
    host.merge(Array.from({ length: 5_000 }, (_, i) => liveEntry(`k${i}`, i + 10, PEER_ORIGIN, new Uint8Array(1))))
    expect(listener.events).toHaveLength(5_000)
    expect(listener.overflows).toBe(0)
    expect(budget.waiting).toBe(0)
  })

  it('continues from a cursor after the merge of a large pull, however long that takes', async () => {
    const { time, host, listener, start, put } = setUp()
    put('known')
    const cursor = host.reads.cursor()
    put('new')
    const changesSince = host.reads.changesSince.bind(host.reads)
    let isApplying = true
    Object.defineProperty(host.reads, 'isApplying', { get: () => isApplying })
    host.reads.changesSince = (from, range) => (isApplying ? 'behind' : changesSince(from, range))
    start(cursor)
    await time.advance(3 * RESUME_MS)
    expect(listener.events).toEqual([])
    isApplying = false
    await time.advance(RESUME_MS)
    expect(listener.events.map(({ key }) => key)).toEqual(['new'])
    expect(listener.ready).toBe(1)
  })

  it('brings a slow sink to ready and to further boundaries with whole batches, although the writes never pause', () => {
    const { time, host, listener, start } = setUp({}, { max: 1_000, waiting: 0 })
    const keys = Array.from({ length: 12 }, (_, i) => `k${i}`)
    const take = listener.take.bind(listener)
    listener.take = (entries, ready) => {
      take(entries, ready)
      listener.taking = false
    }
    const states: unknown[][] = []
    listener.onBoundary = () => void states.push(keys.map((key) => listener.state.get(key)?.value?.[0]))
    const feed = start()
    for (let round = 0; round < 30; round++) {
      const value = new Uint8Array(FEED_BYTES_MAX / 5).fill(round)
      host.write(
        keys.map((key) => ({ kind: 'put', key, value })),
        () => {},
      )
      listener.taking = true
      feed.resume()
      time.turn()
    }
    expect(states.length).toBeGreaterThan(4)
    expect(states.filter((rounds) => new Set(rounds).size > 1)).toEqual([])
  })

  it.each([
    { fields: 300, isSlow: false },
    { fields: 300, isSlow: true },
    { fields: 3, isSlow: true },
  ])('keeps a map of $fields fields with the rest of its batch (slow sink: $isSlow)', async ({ fields, isSlow }) => {
    const { time, host, listener, start } = setUp()
    const add = (field: number): Change => ({ kind: 'add', key: 'map', element: `f${field}`, by: 1 })
    const puts = (round: number): Change[] =>
      ['a', 'b', 'c'].map((key) => ({ kind: 'put', key, value: new Uint8Array(FEED_BYTES_MAX).fill(round) }))
    host.write([...puts(1), ...Array.from({ length: fields }, (_, field) => add(field))], () => {})
    const feed = start()
    await time.settle()
    const take = listener.take.bind(listener)
    listener.take = (entries, ready) => {
      take(entries, ready)
      listener.taking = !isSlow
    }
    const states: { inMap: unknown; inKey: unknown }[] = []
    listener.onBoundary = () => {
      const map = JSON.parse(new TextDecoder().decode(listener.state.get('map')?.value))
      states.push({ inMap: map[0], inKey: listener.state.get('a')?.value?.[0] })
    }
    for (let round = 2; round < 30; round++) {
      host.write([...puts(round), add(0)], () => {})
      listener.taking = true
      feed.resume()
      await time.advance(100)
    }
    expect(states.length).toBeGreaterThan(3)
    expect(states.filter(({ inMap, inKey }) => inMap !== inKey)).toEqual([])
  })

  it('makes no further call after stop, not even from within an event', async () => {
    const { time, host, listener, start, put } = setUp()
    for (let i = 0; i < 2_500; i++) put(`k${i}`)
    const feed = start()
    const take = listener.take.bind(listener)
    listener.take = (entries, ready) => {
      take(entries, ready)
      feed.stop()
      feed.stop()
    }
    await time.settle()
    put('later')
    expect(listener.events).toHaveLength(1_000)
    expect(listener.ready).toBe(0)
    expect(host.listeners).toBe(0)
  })

  it.each(Array.from({ length: depth(8, 60) }, (_, seed) => seed))(
    'ends with the entries of the host, whatever changes meanwhile (seed %i)',
    async (seed) => {
      const rng: Rng = seededRng(seed)
      const below = (n: number): number => Math.floor(rng() * n)
      const { time, host, listener, start, state } = setUp({ gt: 'k2' }, { max: 1e6, waiting: 0 })
      let clock = 1
      const change = (): Entry => {
        const key = `k${below(3_000)}`
        const version = ++clock
        return rng() < 0.3
          ? tombstone(key, version, PEER_ORIGIN)
          : liveEntry(key, version, PEER_ORIGIN, new Uint8Array(200))
      }
      host.merge(Array.from({ length: 3_000 }, change))
      const feed = start()
      for (let step = 0; step < 120; step++) {
        if (rng() < 0.2) time.turn()
        for (let i = below(20); i > 0; i--) host.merge(Array.from({ length: 1 + below(4) }, change))
        if (rng() < 0.2) listener.taking = !listener.taking
        if (listener.taking && rng() < 0.5) feed.resume()
      }
      listener.taking = true
      feed.resume()
      await time.settle()
      expect(listener.ready).toBe(1)
      const entries = state()
      expect(listener.state.size).toBe(entries.length)
      expect(entries.filter((entry) => !isDeepStrictEqual(listener.state.get(entry.key), entry))).toEqual([])
    },
  )
})
