/** Exchanges between full stores finish at the first attempt, within a bounded amount of memory. */

import { describe, expect, it } from 'vitest'
import type { ReplicaOptions } from '../../../src/core/protocol/options.ts'
import { cluster } from '../clusters.ts'
import { deliverAll, deliverOnce, linkAll, type ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'
import { entriesOf, keysOf, put } from './short-memory.ts'

const LIMIT = 200_000
const OPTIONS = {
  memoryBytesMax: LIMIT,
  memoryCeilingBytes: LIMIT,
  pieceBytesMax: 1_000,
  pieceWindow: 4,
  pieceWindowMax: 4,
}
const CACHE = { evictPrefixes: ['cache/'] }

function write(node: ReplicaBench, keys: readonly string[], valueBytes = 1_000): void {
  for (const key of keys) node.writeAll([put(key, valueBytes)])
}

/** Two nodes that both hold these keys, and have lost their link. */
function separated(keys: readonly string[], options: Partial<ReplicaOptions> = {}, valueBytes = 1_000) {
  const [a, b] = cluster(['a', 'b'] as const, { replica: { ...OPTIONS, ...options } })
  write(a, keys, valueBytes)
  runHeartbeats(2, a, b)
  unlinkAll(a, b)
  return [a, b] as const
}

/** Links the nodes and delivers their messages. Returns the most memory that one of them has used. */
function catchUp(a: ReplicaBench, b: ReplicaBench, afterEachRound: () => void = () => {}): number {
  let peakBytes = 0
  linkAll(a, b)
  while (deliverOnce(a, b)) {
    afterEachRound()
    for (const { replica } of [a, b]) {
      const { usedBytes, transferBytes } = replica.memory.report
      peakBytes = Math.max(peakBytes, usedBytes + transferBytes)
    }
  }
  return peakBytes
}

function liveKeysOf(node: ReplicaBench): string[] {
  return entriesOf(node).flatMap(({ kind, key }) => (kind === 'live' ? key : []))
}

describe.each(['pull', 'reconciliation'])('a %s between full stores', (exchange) => {
  const prepare = ({ replica: { state } }: ReplicaBench): void => {
    if (exchange === 'reconciliation') state.adoptFloor(state.clock.last)
  }

  it('finishes although every key is overwritten faster than the link carries it', () => {
    const keys = keysOf('k', 180)
    const [a, b] = separated(keys)
    write(a, keys, 999)
    prepare(a)
    const unwritten = [...keys]
    const peakBytes = catchUp(a, b, () => {
      if (b.replica.memory.report.transferBytes > 0) write(a, unwritten.splice(-20), 998)
      a.advance(0)
      expect(liveKeysOf(b)).toEqual(keys)
    })
    expect(entriesOf(b)).toEqual(entriesOf(a))
    expect(b.replica.counters.pullsEnded).toBe(0)
    expect(peakBytes).toBeLessThan(1.2 * LIMIT)
  })

  it('finishes although a cache of tiny values is replaced meanwhile', () => {
    const [a, b] = separated(keysOf('cache/old', 1_800), CACHE, 20)
    write(a, keysOf('cache/new', 1_800), 20)
    prepare(a)
    const unwritten = keysOf('cache/next', 1_800)
    const peakBytes = catchUp(a, b, () => {
      write(a, unwritten.splice(-40), 20)
      a.advance(0)
    })
    expect(liveKeysOf(b)).toEqual(liveKeysOf(a))
    expect(peakBytes).toBeLessThan(1.2 * LIMIT)
  })

  it('finishes although all keys were deleted before others took their place', () => {
    const [a, b] = separated(keysOf('old', 160))
    for (const key of keysOf('old', 160)) a.write(key)
    write(a, keysOf('new', 160))
    prepare(a)
    expect(catchUp(a, b)).toBeLessThan(1.2 * LIMIT)
    expect(liveKeysOf(b)).toEqual(keysOf('new', 160))
  })

  it('evicts the cache, so that the other keys change together', () => {
    const settings = keysOf('settings/', 60)
    const [a, b] = separated([...settings, ...keysOf('cache/', 110)], CACHE)
    write(a, settings, 999)
    prepare(a)
    const sizes = () => new Set(settings.map((key) => b.replica.store.held(key)?.value?.length))
    catchUp(a, b, () => expect(sizes().size).toBe(1))
    expect(sizes()).toEqual(new Set([999]))
  })

  it('leaves a cache full, if both sides have filled it with different keys', () => {
    const [a, b] = separated([], CACHE)
    for (const node of [a, b]) write(node, keysOf(`cache/${node.name}`, 170))
    for (const node of [a, b]) prepare(node)
    expect(catchUp(a, b)).toBeLessThan(1.2 * LIMIT)
    runHeartbeats(3, a, b)
    expect(liveKeysOf(b)).toEqual(liveKeysOf(a))
    expect(liveKeysOf(a).length).toBeGreaterThan(110)
  })
})

describe('a member that catches up for 12 s', () => {
  /** The link carries four values in 400 ms. */
  function behind(writesIn200Ms: number, exchange = 'pull') {
    const [a, b] = separated([], { memoryBytesMax: 0 })
    write(a, keysOf('k', 200))
    if (exchange === 'reconciliation') a.replica.state.adoptFloor(a.replica.state.clock.last)
    linkAll(a, b)
    for (let round = 0; round < 60; round++) {
      write(a, keysOf('hot', writesIn200Ms))
      for (const node of [a, b]) node.advance(200)
      deliverOnce(a, b)
    }
    return [a, b] as const
  }

  it('gets no pushes meanwhile', () => {
    const [a] = behind(1)
    write(a, ['late'])
    expect(a.bodies('push')).toEqual([])
  })

  it('gets pushes again as soon as it has caught up', () => {
    const [a, b] = behind(1)
    deliverAll(a, b)
    write(a, ['late'])
    deliverOnce(a, b)
    expect(liveKeysOf(b)).toContain('late')
  })

  const EXCHANGES = ['pull', 'reconciliation']

  it.each(EXCHANGES)('is not reported while its %s is faster than the writes', (exchange) => {
    for (const { replica } of behind(1, exchange)) expect(replica.slowLinks.reports).toEqual([])
  })

  it.each(EXCHANGES)('is reported by both nodes while its %s is slower than the writes', (exchange) => {
    const nodes = behind(6, exchange)
    for (const { replica } of nodes) expect(replica.slowLinks.reports).toMatchObject([{ from: 'a', to: 'b' }])
    runHeartbeats(30, ...nodes)
    for (const { replica } of nodes) expect(replica.slowLinks.reports).toEqual([])
  })
})

it.each([
  ['pull', 0.8],
  ['reconciliation', 0.7],
])('leaves two full caches of different hashes mostly full after a %s', (exchange, shareMin) => {
  const [a, b] = separated([], CACHE)
  const value = new Uint8Array(500)
  for (const node of [a, b]) {
    for (const key of keysOf(`cache/${node.name}`, 100))
      node.writeAll(keysOf('f', 3).map((element) => ({ kind: 'putElement', key, element, value })))
    const { state } = node.replica
    if (exchange === 'reconciliation') state.adoptFloor(state.clock.last)
  }
  const countBefore = liveKeysOf(a).length
  catchUp(a, b)
  runHeartbeats(5, a, b)
  expect(liveKeysOf(a)).toEqual(liveKeysOf(b))
  expect(liveKeysOf(a).length / countBefore).toBeGreaterThan(shareMin)
})
