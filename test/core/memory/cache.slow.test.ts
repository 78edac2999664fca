/** The rules of a cache in `src/core/memory/README.md`. */

import { describe, expect, it } from 'vitest'
import { liveEntry, tombstone } from '../../../src/core/model/entry.ts'
import type { Change, Put } from '../../../src/core/model/write-request.ts'
import { cluster, contentHash, isolate, runAlone } from '../clusters.ts'
import { deliverAll, linkAll, ReplicaBench, runHeartbeats } from '../replica-bench.ts'
import {
  bringBack,
  checkpointOf,
  clusterWith,
  entriesOf,
  fill,
  heldKeysOf,
  KEEP_HEARTBEATS,
  keysOf,
  put,
  refusalOf,
  restarted,
} from './short-memory.ts'

const LIMIT = 50_000
const CACHE = { memoryBytesMax: LIMIT, evictPrefixes: ['cache/'], backlogKeepMs: 4_800, smallValueEntriesMax: 16 }

function elements(key: string, letter: 'f' | 'm', count: number, bytes: number): Change[] {
  return keysOf(letter, count).map((element) => ({ kind: 'putElement', key, element, value: new Uint8Array(bytes) }))
}

function add(key: string, element = ''): Change {
  return { kind: 'add', key, element, by: 1 }
}

/** The nodes a and b, after b was cut off. */
function partition(...known: readonly Change[]): readonly [ReplicaBench, ReplicaBench] {
  const [a, b] = cluster(['a', 'b'] as const, { replica: CACHE })
  a.writeAll(known)
  runHeartbeats(2, a, b)
  isolate(b, a)
  return [a, b]
}

/** Replaces all values of the cache. */
function turnOver(node: ReplicaBench, round = 0): void {
  for (const key of keysOf(`cache/${round}/`, 60)) node.writeAll([put(key)])
}

describe('a full cache', () => {
  type Writes = (key: string, at: number) => readonly Change[]
  const KINDS: readonly (readonly [name: string, count: number, Writes])[] = [
    ['tiny strings', 1_500, (key) => [put(key, 1)]],
    ['strings with a ttl', 400, (key) => [put(key, 300, 600_000)]],
    ['hashes', 150, (key) => [...elements(key, 'f', 2, 1_000), ...elements(key, 'f', 1, 1)]],
    ['sets', 300, (key) => elements(key, 'm', 5, 0)],
    ['large hashes', 40, (key) => elements(key, 'f', 30, 20)],
    ['counters', 900, (key) => [add(key)]],
    ['rankings', 300, (key) => keysOf('z', 3).map((member) => add(key, member))],
    ['large batches', 8, (key) => keysOf(key, 400).map((one) => put(one, 1))],
    ['touched sets', 200, (key) => [...elements(key, 'm', 5, 0), { kind: 'touch', key, ttlMs: 600_000 }]],
  ]
  const mixed: Writes = (key, at) => KINDS[at % 7]?.[2](key, at) ?? []

  describe.each(['down', 'up'])('whose other member is %s', (state) => {
    it.each([...KINDS, ['a mix', 150, mixed] as const])('accepts %s, and stays near its limit', (_, count, writes) => {
      const [a, b] = cluster(['a', 'b'] as const, { replica: CACHE })
      if (state === 'down') isolate(b, a)
      const { store } = a.replica
      let peakBytes = 0
      let leastBytes = LIMIT
      for (const [at, key] of keysOf('cache/', count).entries()) {
        a.writeAll(writes(key, at))
        if (state === 'up') deliverAll(a, b)
        peakBytes = Math.max(peakBytes, store.memoryBytes, b.replica.store.memoryBytes)
        if (at > count / 2) leastBytes = Math.min(leastBytes, store.memoryBytes - store.backlogBytes)
      }
      expect(a.refusals).toEqual([])
      expect(peakBytes).toBeLessThan(1.1 * LIMIT)
      expect(leastBytes).toBeGreaterThan(0.75 * LIMIT)
      expect(heldKeysOf(new ReplicaBench('a', { log: a.records })), 'after a replay').toEqual(heldKeysOf(a))
    })
  })

  it('evicts enough tiny values for a huge one in the same turn', () => {
    const [a] = partition(...keysOf('cache/', 500).map((key) => put(key, 1)))
    a.writeAll([put('cache/huge', 0.8 * LIMIT)])
    expect(a.read('cache/huge')).toBeDefined()
    expect(a.replica.store.memoryBytes).toBeLessThan(LIMIT)
  })

  it('evicts the elements of a deleted large value before any live value', () => {
    const [a] = partition(put('cache/oldest'), ...elements('cache/large', 'f', 30, 1_000))
    a.write('cache/large')
    for (const key of keysOf('cache/', 30)) a.writeAll([put(key)])
    expect(a.read('cache/oldest')).toBeDefined()
  })

  const deletion: Writes = (key) => [{ kind: 'delete', key }]
  it.each<[string, number, Writes, Writes]>([
    ['counters', 300, (key) => [add(key)], deletion],
    ['rankings', 100, (key) => keysOf('z', 3).map((member) => add(key, member)), deletion],
    ['large hashes', 30, (key) => elements(key, 'f', 30, 20), deletion],
    [
      'members of a living ranking',
      300,
      (_, at) => [add('cache/ranking', `z${at}`)],
      (_, at) => [{ kind: 'removeElement', key: 'cache/ranking', element: `z${at}` }],
    ],
  ])('evicts the remains of deleted %s before live values', (_, count, create, remove) => {
    const living = keysOf('cache/living', 25)
    const [a, b] = partition(...living.map((key) => put(key)), add('cache/ranking', 'zkept'), add('cache/again'))
    a.write('cache/again')
    a.writeAll([add('cache/again')])
    for (const [at, key] of keysOf('cache/', count).entries()) {
      a.writeAll(create(key, at))
      a.writeAll(remove(key, at))
    }
    expect(a.refusals).toEqual([])
    expect(a.replica.counters.keysEvicted).toBe(0)
    expect(a.replica.store.memoryBytes).toBeLessThan(1.1 * LIMIT)
    bringBack(b, a)
    runHeartbeats(10, a, b)
    expect(contentHash(b)).toBe(contentHash(a))
    expect(b.replica.values.at('cache/again').type).toBe('plain')
    expect(b.replica.values.at('cache/ranking').count('ranking')).toBe(1)
  })

  it('keeps a recent reset, which a concurrent addition needs', () => {
    const [a] = partition(add('cache/counter'), ...keysOf('cache/old', 30).map((key) => put(key)))
    a.write('cache/counter')
    for (const key of keysOf('cache/new', 30)) a.writeAll([put(key)])
    expect(a.replica.counters.keysEvicted).toBeGreaterThan(0)
    expect(a.replica.values.at('cache/counter').hasShards).toBe(true)
  })

  it('frees a counter to which an absent member has added', () => {
    const [a, b] = cluster(['a', 'b'] as const, { replica: CACHE })
    b.writeAll([add('cache/counter')])
    runHeartbeats(1, a, b)
    isolate(b, a)
    turnOver(a)
    expect(a.replica.values.families.livingRows).toBe(0)
  })

  it('evicts an old entry that a reconciliation brings late', () => {
    const [a] = partition()
    const oldTime = a.replica.state.clock.last
    turnOver(a)
    a.replica.state.override([], [liveEntry('cache/late', oldTime, a.origin, new Uint8Array(1))], a)
    for (const key of keysOf('cache/next', 3)) a.writeAll([put(key)])
    expect(a.read('cache/late')).toBeUndefined()
  })

  it('announces a delete once, although a transfer brings it again after its collection', () => {
    const [a, b] = partition(put('cache/deleted'))
    const { state } = a.replica
    const deletion = tombstone('cache/deleted', state.clock.last, b.origin)
    expect(state.merge([deletion], a)).toEqual([deletion])
    for (const round of [0, 1]) turnOver(a, round)
    expect(heldKeysOf(a)).not.toContain('cache/deleted')
    expect(state.merge([deletion], a)).toEqual([])
  })

  it('keeps its latest deletes for a linked member, which catches up by a pull', () => {
    const [a, b] = cluster(['a', 'b'] as const, { replica: CACHE })
    for (const key of keysOf('cache/', 80)) a.writeAll([put(key)])
    expect(a.replica.store.memoryBytes).toBeGreaterThan(LIMIT)
    expect(a.replica.floor).toBeLessThanOrEqual(b.replica.coverage.versionVector.get(a.origin))
  })

  it('collects nothing early if `backlogBytesMax` is 0', () => {
    const [a, b] = cluster(['a', 'b'] as const, { replica: { ...CACHE, backlogBytesMax: 0 } })
    isolate(b, a)
    expect(fill(a, 'cache/').length).toBeGreaterThan(100)
    expect(a.replica.floor).toBe(0)
  })
})

describe('the rule `apart`', () => {
  /** Node b writes `order` and renews `session`. Node a then deletes `order`, and its cache turns over many times. */
  function busyPartition(): readonly [ReplicaBench, ReplicaBench] {
    const [a, b] = partition(put('order', 10), put('session', 5_000, 5_000))
    b.write('order', 'older than the delete')
    b.write('session', undefined, 600_000)
    runAlone(1, a, b)
    a.write('order')
    for (let round = 0; round < 2 * KEEP_HEARTBEATS; round++) {
      turnOver(a, round)
      runAlone(1, a, b)
    }
    return [a, b]
  }

  it('keeps the deletes and touches of other keys through a partition', () => {
    const [a, b] = busyPartition()
    bringBack(b, a)
    runHeartbeats(10, a, b)
    expect(a.refusals).toEqual([])
    expect(contentHash(b)).toBe(contentHash(a))
    expect(a.read('order')).toBeUndefined()
    expect(a.read('session')).toBeDefined()
  })

  it('omits no expired value outside the cache from a reconciliation', () => {
    const [a, b] = busyPartition()
    a.writeAll([put('visit', 1, 100), put('cache/visit', 1, 100)])
    const visits = entriesOf(a).filter(({ key }) => key.endsWith('visit'))
    runAlone(KEEP_HEARTBEATS, a)
    const omits = a.replica.garbage.backlog.omissionFor('b', b.replica.coverage.versionVector)
    expect(visits.filter(omits).map(({ key }) => key)).toEqual(['cache/visit'])
  })

  it.each([[[]], [['order']]])('drops the same entries at a replay with the prefixes %j', (evictPrefixes) => {
    const [a] = busyPartition()
    const again = ReplicaBench.ready('a', { log: a.records, wallMs: a.wallMs, replica: { evictPrefixes } })
    expect(heldKeysOf(again)).toEqual(heldKeysOf(a))
    expect(again.replica.store.cacheGarbageBytes).toBe(evictPrefixes.length * (110 + 'order'.length))
  })
})

describe('a cache that was filled with tombstones while its clock was far ahead', () => {
  /** The clock is correct again, and the tombstones can be collected, but the node still does no work at its ticks. */
  function afterCorrection(): ReplicaBench {
    const [a] = partition()
    runAlone(KEEP_HEARTBEATS, a)
    a.wallMs += 90_000
    fill(a, 'cache/')
    a.wallMs -= 180_000
    runAlone(30, a)
    expect(a.replica.clockSkewDetector.state).toBe('stopped')
    return a
  }

  it('no longer reports that it is full once it can collect them', () => {
    expect(afterCorrection().replica.memory.report.state).toBe('ok')
  })

  it('collects them to make room for a write', () => {
    const a = afterCorrection()
    expect(refusalOf(a, put('cache/new'))).toBeUndefined()
    expect(a.replica.store.memoryBytes).toBeLessThan(LIMIT)
  })
})

describe('the rule `agreed`', () => {
  const lock = (key: string): Put => ({ kind: 'put', key, value: new Uint8Array(1_000).fill(0x31), ttlMs: 600_000 })

  /** Node a has no cache itself. It has taken a lock and renewed it. */
  function locked(): ReplicaBench {
    const { a, b } = clusterWith({ a: {}, b: CACHE })
    a.agree('cache/lock', lock('cache/lock'))
    runHeartbeats(4, a, b)
    a.write('cache/lock', undefined, 900_000)
    runHeartbeats(1, a, b)
    return b
  }

  function joined(source: ReplicaBench): ReplicaBench {
    const node = ReplicaBench.ready('c', { wallMs: source.wallMs, replica: { ...CACHE, hasSeeds: true } })
    linkAll(source, node)
    runHeartbeats(3, source, node)
    return node
  }

  it.each<[string, (node: ReplicaBench) => ReplicaBench]>([
    ['a push', (node) => node],
    ['its log', (node) => restarted(node, node.records)],
    ['a checkpoint', (node) => restarted(node, checkpointOf(node))],
    ['a pull', joined],
  ])('keeps a renewed lock at a node that has it from %s', (_, nodeOf) => {
    const node = nodeOf(locked())
    turnOver(node)
    expect(node.read('cache/0/0000')).toBeUndefined()
    expect(node.read('cache/lock')).toBeDefined()
  })

  it('evicts a plain value that has replaced an agreed one', () => {
    const node = locked()
    node.write('cache/lock', 'plain')
    turnOver(node)
    expect(node.read('cache/lock')).toBeUndefined()
  })

  it('refuses writes when agreed values alone fill the limit', () => {
    const [a] = cluster(['a'] as const, { replica: CACHE })
    for (const key of keysOf('cache/', 60)) {
      a.agree(key, lock(key))
      runHeartbeats(1, a)
    }
    expect(refusalOf(a, put('cache/plain'))).toBe('ERR_MEMORY_FULL')
    expect(a.replica.counters.keysEvicted).toBe(0)
  })
})
