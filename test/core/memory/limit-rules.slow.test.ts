/** The rules of the memory limit in `src/core/memory/README.md`. */

import { describe, expect, it } from 'vitest'
import { toElement } from '../../../src/core/model/hidden-key.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import { cluster, contentHash, isolate, runAlone } from '../clusters.ts'
import { deliverAll, deliverOnce, linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'
import { checkpointOf, clusterWith, fill, heldKeysOf, keysOf, put, refusalOf, restarted } from './short-memory.ts'

const LIMIT = 50_000
const LIMITED = { replica: { memoryBytesMax: LIMIT } }
const LOW_CEILING = {
  replica: { memoryBytesMax: LIMIT, memoryCeilingBytes: LIMIT, pieceBytesMax: 1_000, backlogKeepMs: 4_800 },
}
const FULL = 'ERR_MEMORY_FULL'

const limitOf = ({ replica }: ReplicaBench): unknown[] => {
  const { limitBytes, limitedBy } = replica.memory.report
  return [limitBytes, limitedBy]
}

describe('the rule `smallest`', () => {
  const unequal = () => clusterWith({ a: {}, b: { memoryBytesMax: 2 * LIMIT }, c: LIMITED.replica })

  it('applies the smallest limit at every node', () => {
    const { a, b, c } = unequal()
    expect([a, b, c].map(limitOf)).toEqual(new Array(3).fill([LIMIT, 'c']))
    expect(fill(a).length).toBeLessThan(LIMIT / 1_000)
  })

  it('applies a limit while its member is down, even after a restart from the log or from a checkpoint', () => {
    const { a, b, c } = unequal()
    isolate(c, a, b)
    runHeartbeats(10, a, b)
    const nodes = [a, restarted(a, a.records), restarted(a, checkpointOf(a))]
    expect(nodes.map(limitOf)).toEqual(new Array(3).fill([LIMIT, 'c']))
  })

  it('forwards a limit to a node that has never met its member', () => {
    const { a, b, c } = unequal()
    isolate(c, a, b)
    const d = ReplicaBench.ready('d')
    linkAll(a, d)
    deliverAll(a, b, d)
    expect(limitOf(d)).toEqual([LIMIT, 'c'])
  })

  it('lifts a limit when its member is forgotten', () => {
    const { a, b, c } = unequal()
    isolate(c, a, b)
    a.command({ kind: 'forget', name: 'c' })
    expect([a, restarted(a, a.records)].map(limitOf)).toEqual(new Array(2).fill([2 * LIMIT, 'b']))
  })

  it('lifts a limit when its member restarts without one', () => {
    const { a, c } = clusterWith({ a: {}, c: LIMITED.replica })
    unlinkAll(a, c)
    const again = ReplicaBench.ready('c', { log: c.records, wallMs: c.wallMs })
    linkAll(a, again)
    runHeartbeats(1, a, again)
    expect([a, again, restarted(a, a.records)].map(limitOf)).toEqual(new Array(3).fill([undefined, undefined]))
  })

  it('follows a limit that changes at run time, also if the announcement is lost', () => {
    const { a, c } = clusterWith({ a: {}, c: LIMITED.replica })
    c.step({ kind: 'setMemoryLimit', bytes: 3 * LIMIT })
    deliverAll(a, c)
    expect(limitOf(a)).toEqual([3 * LIMIT, 'c'])
    c.step({ kind: 'setMemoryLimit', bytes: 0 })
    c.sent = []
    runHeartbeats(20, a, c)
    expect([a, restarted(a, a.records)].map(limitOf)).toEqual(new Array(2).fill([undefined, undefined]))
  })
})

describe('the rule `refuse`', () => {
  const ADD: Change = { kind: 'add', key: 'counter', element: '', by: 1 }

  function fullNode(): ReplicaBench {
    const node = ReplicaBench.ready('a', LIMITED)
    node.writeAll([ADD])
    fill(node)
    return node
  }

  it('lets a node exceed its limit by at most one write', () => {
    const { usedBytes, state } = fullNode().replica.memory.report
    expect(usedBytes >= LIMIT).toBe(true)
    expect(usedBytes < LIMIT + 1_100).toBe(true)
    expect(state).toBe('full')
  })

  it.each<[string, Change, string | undefined]>([
    ['a new key', put('new', 1), FULL],
    ['a longer value', put('k0000', 1_001), FULL],
    ['a new counter', { ...ADD, key: 'other' }, FULL],
    ['a value of the same length', put('k0000'), undefined],
    ['a touch', { kind: 'touch', key: 'k0000', ttlMs: 1_000 }, undefined],
    ['a delete', { kind: 'delete', key: 'k0000' }, undefined],
    ['an addition to a counter', ADD, undefined],
    ['a key of the cluster', put('hearsay/revoked/x', 10), undefined],
  ])('accepts or refuses %s at the limit', (_, change, code) => {
    expect(refusalOf(fullNode(), change)).toBe(code)
  })

  it('refuses a write as a whole', () => {
    const node = fullNode()
    expect(refusalOf(node, { kind: 'delete', key: 'k0000' }, put('new'))).toBe(FULL)
    expect(node.read('k0000')).toBeDefined()
  })

  it('accepts a put together with the delete of a larger value, as in a logout', () => {
    expect(refusalOf(fullNode(), put('ended', 4, 60_000), { kind: 'delete', key: 'k0000' })).toBeUndefined()
  })

  it.each<[string, (key: string) => Change]>([
    ['puts', (key) => put(key, 1)],
    ['additions', (key) => ({ ...ADD, key })],
    ['deletes of unknown keys', (key) => ({ kind: 'delete', key })],
    ['members', (name) => ({ kind: 'putElement', key: 's', element: toElement('set', name), value: Uint8Array.of() })],
  ])('refuses a batch of %s that would take the node far above its limit', (_, changeOf) => {
    expect(refusalOf(ReplicaBench.ready('a', LIMITED), ...keysOf('k', 1_000).map(changeOf))).toBe(FULL)
  })

  it('bounds the memory that first expiries add to tiny values, and still renews expiries', () => {
    const node = ReplicaBench.ready('a', LIMITED)
    for (const key of keysOf('k', 800)) node.writeAll([put(key, 1)])
    for (const key of keysOf('k', 800)) node.write(key, undefined, 60_000)
    expect(node.replica.store.memoryBytes).toBeLessThan(1.15 * LIMIT)
    expect(refusalOf(node, { kind: 'touch', key: 'k0000', ttlMs: 90_000 })).toBeUndefined()
  })

  it('removes the elements of a deleted large set in parts that fit', () => {
    const [node] = cluster(['a'] as const, { replica: { memoryBytesMax: LIMIT, sliceEntriesMax: 10 } })
    for (const element of keysOf('m', 700))
      node.writeAll([{ kind: 'putElement', key: 's', element, value: Uint8Array.of() }])
    node.write('s')
    for (let second = 0; second < 40; second++) {
      runHeartbeats(1, node)
      expect(node.replica.store.memoryBytes).toBeLessThan(1.15 * LIMIT)
    }
    expect(node.replica.store.heldCount).toBe(0)
  })

  it('refuses an agreed write, but no agreed read', () => {
    const node = fullNode()
    const write = node.agree('new', { kind: 'put', key: 'new', value: Uint8Array.of(1) })
    const read = node.agree('k0000')
    expect(node.refusals.filter(({ op }) => op === write || op === read)).toEqual([{ op: write, code: FULL }])
  })

  it('bounds the internal keys of the cluster, although their reserve is renewed', () => {
    const [node] = cluster(['a'] as const, LIMITED)
    fill(node)
    expect(refusalOf(node, put('hearsay/large', 100_000))).toBe(FULL)
    for (const key of keysOf('hearsay/', 100)) {
      refusalOf(node, put(key))
      node.advance(60_000)
    }
    expect(node.replica.store.memoryBytes).toBeLessThan(1.3 * LIMIT)
  })

  it('gives deletes of unknown keys a bounded reserve', () => {
    const node = fullNode()
    const codes = keysOf('unknown', 200).map((key) => refusalOf(node, { kind: 'delete', key }))
    expect(codes[0]).toBeUndefined()
    expect(codes.at(-1)).toEqual(FULL)
    expect(node.replica.store.memoryBytes).toBeLessThan(1.1 * LIMIT)
  })

  it('accepts writes again as soon as deletes have freed memory', () => {
    const node = fullNode()
    node.writeAll(keysOf('k', 3).map((key) => ({ kind: 'delete', key })))
    expect(refusalOf(node, put('new'))).toBeUndefined()
  })

  it('lets replication continue at the limit', () => {
    const [a, b] = cluster(['a', 'b'] as const, LIMITED)
    const keys = [...fill(a, 'a'), ...fill(b, 'b')]
    deliverAll(a, b)
    expect(heldKeysOf(a)).toEqual(keys)
    expect(heldKeysOf(b)).toEqual(keys)
  })

  it('reports the same memory use after a restart', () => {
    const node = fullNode()
    for (const log of [node.records, checkpointOf(node)])
      expect(restarted(node, log).replica.store.memoryBytes).toBe(node.replica.store.memoryBytes)
  })
})

describe('the rule `evict`', () => {
  const CACHE = { replica: { memoryBytesMax: LIMIT, evictPrefixes: ['cache/'] } }
  const shownOf = (node: ReplicaBench, keys: readonly string[]): string[] =>
    keys.filter((key) => node.read(key) !== undefined)

  it('deletes the least recently written keys of the prefixes, in the whole cluster, and refuses nothing', () => {
    const [a, b] = cluster(['a', 'b'] as const, CACHE)
    const [kept, cached] = [keysOf('kept/', 10), keysOf('cache/', 120)]
    a.writeAll(kept.map((key) => put(key)))
    for (const [n, key] of cached.entries()) {
      const writer = n % 2 === 0 ? a : b
      expect(refusalOf(writer, put(key))).toBeUndefined()
      deliverAll(a, b)
      if (n % 10 === 0) runHeartbeats(1, a, b)
    }
    const left = shownOf(a, cached)
    expect(left.length).toBeGreaterThan(25)
    expect(shownOf(a, kept)).toEqual(kept)
    expect(left).toEqual(cached.slice(-left.length))
    expect(contentHash(b)).toBe(contentHash(a))
  })

  it('counts a touch as a write', () => {
    const node = ReplicaBench.ready('a', CACHE)
    for (const key of keysOf('cache/', 60)) {
      node.writeAll([put(key)])
      node.write('cache/0000', undefined, 60_000)
    }
    expect(shownOf(node, keysOf('cache/', 2))).toEqual(['cache/0000'])
  })

  it('deletes a merged value as a whole, by the time of its latest change', () => {
    const node = ReplicaBench.ready('a', CACHE)
    const field = (key: string, name: string): Change => {
      return { kind: 'putElement', key, element: toElement('map', name), value: new Uint8Array(100) }
    }
    node.change(field('cache/idle', 'x'), field('cache/idle', 'y'), field('cache/busy', 'x'))
    for (const key of keysOf('cache/', 60)) node.change(put(key), field('cache/busy', 'y'))
    expect(node.value('cache/idle').type).toBeUndefined()
    expect(node.value('cache/busy').count('map')).toBe(2)
  })

  it('never deletes other keys or those of the cluster, and refuses instead', () => {
    const node = ReplicaBench.ready('a', { replica: { memoryBytesMax: LIMIT, evictPrefixes: ['h'] } })
    node.writeAll([put('hearsay/revoked/x')])
    const keys = ['hearsay/revoked/x', ...fill(node)]
    runHeartbeats(2, node)
    expect(shownOf(node, keys)).toEqual(keys)
  })

  it('evicts without a client write when replication has filled the node', () => {
    const [a, b] = cluster(['a', 'b'] as const, CACHE)
    for (const node of [a, b]) for (const key of keysOf(`cache/${node.name}`, 40)) node.writeAll([put(key)])
    deliverAll(a, b)
    for (const node of [a, b, a, b]) node.advance(100)
    expect([a, b].map(({ replica }) => replica.memory.report.state)).toEqual(['ok', 'ok'])
  })
})

describe('the rule `room`', () => {
  it('lets a member catch up with a store whose keys were all overwritten, without twice the memory', () => {
    const [a, b] = cluster(['a', 'b'] as const, { replica: { memoryBytesMax: LIMIT, pieceBytesMax: 1_000 } })
    const keys = keysOf('k', 45)
    a.writeAll(keys.map((key) => put(key)))
    runHeartbeats(2, a, b)
    unlinkAll(a, b)
    a.writeAll(keys.map((key) => put(key, 999)))
    linkAll(a, b)
    let peakBytes = 0
    while (deliverOnce(a, b)) {
      b.advance(0)
      const { usedBytes, transferBytes } = b.replica.memory.report
      peakBytes = Math.max(peakBytes, usedBytes + transferBytes)
      expect(keys.filter((key) => b.replica.store.held(key) === undefined)).toEqual([])
    }
    expect(contentHash(b)).toEqual(contentHash(a))
    expect(b.replica.counters.pullsOutgrown).toBe(1)
    expect(peakBytes).toBeLessThan(1.3 * LIMIT)
  })

  it('keeps the values of an interrupted pull when their pushes arrive during a reconciliation', () => {
    const [a, b, x] = cluster(['a', 'b', 'x'] as const, { replica: { memoryBytesMax: LIMIT, pieceBytesMax: 1_000 } })
    const keys = keysOf('k', 45)
    const newValuesOf = ({ replica }: ReplicaBench): number =>
      keys.filter((key) => replica.store.held(key)?.value?.length === 999).length
    x.writeAll(keys.map((key) => put(key)))
    runHeartbeats(2, a, b, x)
    unlinkAll(a, b)
    for (const key of keys) x.writeAll([put(key, 999)])
    x.sync()
    const delayed = x.sent.filter(({ to }) => to.includes('b'))
    deliverAll(a, x)
    a.sync()
    linkAll(a, b)
    while (newValuesOf(b) < 10) expect(deliverOnce(a, b)).toBe(true)
    // As if a had dropped its snapshot, so that the pull cannot be resumed.
    const { exchange } = b.bodies('pull')[0] ?? expect.unreachable()
    b.receive(a, { kind: 'exchangeEnded', exchange })
    unlinkAll(a, b)
    linkAll(a, b)
    // As if a had collected garbage early, which makes the next pull unsafe.
    a.replica.state.adoptFloor(a.replica.state.clock.last)
    while (b.bodies('entriesRequest').length === 0) expect(deliverOnce(a, b)).toBe(true)
    for (const { message } of delayed) b.step({ kind: 'message', from: 'x', message })
    deliverAll(a, b)
    runHeartbeats(10, a, b, x)
    expect([a, b, x].map(newValuesOf)).toEqual([45, 45, 45])
  })

  it('aborts a pull that reaches the ceiling, even within the share for transfers', () => {
    const replica = { memoryBytesMax: LIMIT, memoryCeilingBytes: LIMIT, pieceBytesMax: 1_000 }
    const [a, b] = cluster(['a', 'b'] as const, { replica })
    const keys = keysOf('k', 52)
    a.writeAll(keys.map((key) => put(key)))
    runHeartbeats(2, a, b)
    unlinkAll(a, b)
    a.writeAll(keys.map((key) => put(key, 999)))
    linkAll(a, b)
    runHeartbeats(2, a, b)
    expect(contentHash(b)).toBe(contentHash(a))
  })
})

describe('the rule `ceiling`', () => {
  it('drops values from peers until deletes have freed memory, and then catches up', () => {
    const [a, b] = cluster(['a', 'b'] as const, { replica: { memoryBytesMax: LIMIT, memoryCeilingBytes: 1.5 * LIMIT } })
    const own = fill(a, 'a')
    fill(b, 'b')
    deliverAll(a, b)
    expect(a.replica.memory.report.state).toBe('exhausted')
    expect(a.replica.store.memoryBytes).toBeLessThan(1.5 * LIMIT + 1_100)
    a.writeAll(own.map((key) => ({ kind: 'delete', key })))
    unlinkAll(a, b)
    runAlone(1, a, b)
    b.writeAll(own.map((key) => ({ kind: 'delete', key })))
    linkAll(a, b)
    runHeartbeats(10, a, b)
    expect(contentHash(a)).toBe(contentHash(b))
  })

  it.each([
    ['spared garbage', ['a', 'b', 'c'], 0, 35],
    ['a backlog within its budget', ['a', 'b'], 22, 10],
  ])('catches up if each node keeps %s for which its peers have no room', (_, names, liveCount, expiredCount) => {
    const nodes = cluster(names, LOW_CEILING)
    const states = () => new Set(nodes.map((node) => node.replica.memory.report.state))
    runHeartbeats(2, ...nodes)
    unlinkAll(...nodes)
    for (const node of nodes) {
      for (const key of keysOf(`${node.name}/live`, liveCount)) node.writeAll([put(key)])
      for (const key of keysOf(`${node.name}/expired`, expiredCount)) node.writeAll([put(key, 1_000, 30_000)])
    }
    linkAll(...nodes)
    runHeartbeats(10, ...nodes)
    expect(states()).toEqual(new Set(['exhausted']))
    runHeartbeats(60, ...nodes)
    expect(states()).toEqual(new Set(['ok']))
    for (const node of nodes) expect(heldKeysOf(node)).toHaveLength(nodes.length * liveCount)
  })

  it('keeps the tombstones for an absent member if the data alone exceeds the ceiling', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, LOW_CEILING)
    const deleted = keysOf('deleted', 30)
    a.writeAll(deleted.map((key) => put(key, 1)))
    runHeartbeats(2, a, b, c)
    unlinkAll(a, b, c)
    for (const key of deleted) a.write(key, undefined)
    for (const node of [a, b]) for (const key of keysOf(node.name, 33)) node.writeAll([put(key)])
    linkAll(a, b)
    runHeartbeats(30, a, b)
    expect(a.replica.memory.report.state).toBe('exhausted')
    expect(heldKeysOf(a)).toEqual(expect.arrayContaining(deleted))
  })

  it('also applies to the tombstones of keys that the node does not have', () => {
    const nodes = cluster(['a', 'b', 'c'], LOW_CEILING)
    unlinkAll(...nodes)
    for (const node of nodes) for (const key of keysOf(node.name, 400)) node.write(key, undefined)
    linkAll(...nodes)
    for (let heartbeat = 0; heartbeat < 60; heartbeat++) {
      runHeartbeats(1, ...nodes)
      for (const { replica } of nodes) expect(replica.store.memoryBytes).toBeLessThan(1.5 * LIMIT)
    }
    for (const { replica } of nodes) expect(replica.memory.report).toMatchObject({ state: 'ok', backlogBytes: 0 })
  })

  it('still applies the deletes of a peer, although they arrive together with values', () => {
    const [a, b] = cluster(['a', 'b'] as const, { replica: { memoryBytesMax: LIMIT, memoryCeilingBytes: 1.5 * LIMIT } })
    const keys = [...fill(a, 'a'), ...fill(b, 'b')]
    runHeartbeats(3, a, b)
    expect([a, b].map(({ replica }) => replica.memory.report.state)).toEqual(['exhausted', 'exhausted'])
    a.writeAll(keys.filter((key) => key !== 'a0040').map((key) => ({ kind: 'delete', key })))
    runHeartbeats(30, a, b)
    expect(b.replica.memory.report.state).toBe('ok')
    expect(heldKeysOf(b)).toEqual(['a0040'])
  })
})
