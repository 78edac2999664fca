/** The rules for the limit of a starting node in `src/core/memory/README.md`. */

import { describe, expect, it } from 'vitest'
import type { ReplicaOptions } from '../../../src/core/protocol/options.ts'
import { fromStored, toStored } from '../../../src/storage/format/stored-record.ts'
import { linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'
import { checkpointOf, clusterWith, fill, keysOf, put, refusalOf } from './short-memory.ts'

type Options = Partial<ReplicaOptions>

const LIMIT = 50_000
const CACHE = { memoryBytesMax: LIMIT, evictPrefixes: ['k'], pieceBytesMax: 1_000 }
const SMALL_DEFAULT = { memoryBytesMax: 20_000, memoryCeilingBytes: 25_000, raisedLimitBytesMin: 60_000 }
const KEYS = 40
const STOPPED = ['ERR_MEMORY_FULL']

/** Two nodes with about 43 kB of data. */
function pairWith(options: Options): Record<'a' | 'b', ReplicaBench> {
  const { a, b } = clusterWith({ a: options, b: options })
  a.writeAll(keysOf('k', KEYS).map((key) => put(key)))
  runHeartbeats(2, a, b)
  return { a, b }
}

function newcomer(name: string, { wallMs }: ReplicaBench, options: Options): ReplicaBench {
  return ReplicaBench.ready(name, {
    wallMs,
    randomSeed: 1,
    replica: { ...options, hasSeeds: true, seeds: ['ws://a'], startAlone: true },
  })
}

function restart({ name, wallMs, records }: ReplicaBench, replica: Options, log = records): ReplicaBench {
  return ReplicaBench.ready(name, { wallMs, log, replica })
}

function meet(node: ReplicaBench, ...members: readonly ReplicaBench[]): void {
  for (const member of members) linkAll(member, node)
  runHeartbeats(3, node, ...members)
}

describe('a joining node', () => {
  it.each([
    ['reports', true],
    ['does not report', false],
  ])('stops with a limit below the data of a cluster that %s it, and evicts nothing', (_, reports) => {
    const { a, b } = pairWith(CACHE)
    const small = newcomer('small', a, { ...CACHE, memoryBytesMax: 30_000 })
    const step = small.step.bind(small)
    small.step = (input) => {
      const isReport = input.kind === 'message' && input.message.body.kind === 'memoryUse'
      if (reports || !isReport) step(input)
    }
    meet(small, a, b)
    expect(small.stops).toEqual(STOPPED)
    expect(a.replica.memory.report.limitBytes).toBe(LIMIT)
    expect(a.replica.store.liveCount).toBe(KEYS)
  })

  it('lowers the limit of the cluster if the data fits', () => {
    const { a, b } = pairWith({})
    meet(newcomer('c', a, { memoryBytesMax: LIMIT }), a, b)
    expect(a.replica.memory.report.limitedBy).toBe('c')
  })

  it('joins a cluster that has the same limit, even if the data is far above it', () => {
    const { a, b } = clusterWith({ a: { memoryBytesMax: LIMIT }, b: { memoryBytesMax: LIMIT } })
    const keys = [...fill(a, 'a'), ...fill(b, 'b')]
    runHeartbeats(2, a, b)
    const c = newcomer('c', a, { memoryBytesMax: LIMIT })
    meet(c, a, b)
    expect(c.stops).toEqual([])
    expect(c.replica.store.liveCount).toBe(keys.length)
  })

  it('keeps running if it began alone, and holds back its limit until the data fits', () => {
    const { a, b } = pairWith(CACHE)
    const small = newcomer('small', a, { ...CACHE, memoryBytesMax: 10_000 })
    runHeartbeats(6, small, a, b)
    expect(small.replica.memory.report.limitBytes).toBe(10_000)
    meet(small, a, b)
    expect(small.stops).toEqual([])
    expect(a.replica.store.liveCount).toBe(KEYS)
    a.writeAll(keysOf('k', KEYS).map((key) => ({ kind: 'delete', key })))
    runHeartbeats(2, small, a, b)
    expect(a.replica.memory.report.limitedBy).toBe('small')
  })
})

describe('new nodes that a seed rejects', () => {
  function rejected(options: Options): readonly [ReplicaBench, ReplicaBench] {
    const x = ReplicaBench.ready('x', { replica: { ...options, hasSeeds: true, seeds: ['ws://a'], startAlone: true } })
    const y = ReplicaBench.ready('y', { replica: { ...options, hasSeeds: true, seeds: ['ws://a'], startAlone: true } })
    for (const node of [x, y]) node.dialSeed('ws://a', 'foreign')
    linkAll(x, y)
    runHeartbeats(5, x, y)
    return [x, y]
  }

  it('refuse writes at their limit', () => {
    const [x] = rejected({ memoryBytesMax: LIMIT })
    expect(fill(x).length).toBeLessThan(LIMIT / 1_000)
  })

  it('evict at their limit', () => {
    const [x, y] = rejected(CACHE)
    for (const key of keysOf('k', 2 * KEYS)) x.writeAll([put(key)])
    runHeartbeats(2, x, y)
    expect(y.replica.store.liveCount).toBeLessThan(LIMIT / 1_000)
  })

  it('keep their limit if they become ready with a full store', () => {
    const [x, y] = rejected({ memoryBytesMax: LIMIT })
    fill(x, 'x')
    y.writeAll([put('concurrent', 10_000)])
    runHeartbeats(130, x, y)
    for (const { replica } of [x, y]) expect(replica.memory.limits.isHeldBack).toBe(false)
  })

  it.each(['at once', 'after a restart'])('evict nothing from the larger cluster that they reach %s', (when) => {
    const small = { ...CACHE, memoryBytesMax: 10_000 }
    const [first, y] = rejected(small)
    first.write('own', 'v')
    runHeartbeats(2, first, y)
    unlinkAll(first, y)
    const x =
      when === 'at once' ? first : restart(first, { ...small, hasSeeds: true, seeds: ['ws://a'], startAlone: true })
    x.dialSeed('ws://a', 'foreign')
    meet(x, y)
    const { a, b } = pairWith(CACHE)
    for (const node of [a, b]) node.advance(x.wallMs - node.wallMs)
    linkAll(x, a)
    runHeartbeats(5, x, y, a, b)
    expect(x.replica.store.liveCount).toBe(KEYS + 1)
    expect(a.replica.memory.report.limitBytes).toBe(LIMIT)
  })
})

describe('a restarting member', () => {
  it('stops with a mistyped limit', () => {
    expect(restart(pairWith(CACHE).b, { ...CACHE, memoryBytesMax: 512 }).stops).toEqual(STOPPED)
  })

  it('stops with a mistyped limit although its own disk has no entries', () => {
    const { a, b } = clusterWith({ a: CACHE, b: CACHE })
    unlinkAll(a, b)
    a.writeAll(keysOf('k', KEYS).map((key) => put(key)))
    const again = restart(b, { ...CACHE, memoryBytesMax: 512 })
    meet(again, a)
    expect(again.stops).toEqual(STOPPED)
    expect(a.replica.store.liveCount).toBe(KEYS)
  })

  it('shrinks a cache with half the limit', () => {
    const { a, b } = pairWith(CACHE)
    unlinkAll(a, b)
    meet(restart(b, { ...CACHE, memoryBytesMax: LIMIT / 2 }), a)
    expect(a.replica.memory.report.limitBytes).toBe(LIMIT / 2)
  })
})

describe('a default limit below the data', () => {
  it('is raised after an upgrade, and again at the next restart', () => {
    const { b } = pairWith({})
    const upgraded = restart(b, SMALL_DEFAULT)
    upgraded.failDials()
    runHeartbeats(3, upgraded)
    const again = restart(upgraded, SMALL_DEFAULT, checkpointOf(upgraded))
    again.failDials()
    runHeartbeats(3, again)
    for (const node of [upgraded, again]) {
      expect(node.replica.memory.report.limitBytes).toBe(60_000)
      expect(refusalOf(node, put('new'))).toBeUndefined()
    }
  })

  it('stays in the log while memory pressure lowers it', () => {
    const upgraded = restart(pairWith({}).b, SMALL_DEFAULT)
    runHeartbeats(3, upgraded)
    for (const bytes of [50_000, 40_000]) {
      upgraded.step({ kind: 'setMemoryLimit', bytes, isTemporary: true })
      runHeartbeats(3, upgraded)
    }
    const notes = checkpointOf(upgraded).flatMap((record) => (record.kind === 'memberNotes' ? record.notes : []))
    expect(notes).toContainEqual([upgraded.name, 60_000])
  })

  it('is raised again after memory pressure has lowered it', () => {
    const upgraded = restart(pairWith({}).b, SMALL_DEFAULT)
    runHeartbeats(3, upgraded)
    upgraded.step({ kind: 'setMemoryLimit', bytes: 50_000, isTemporary: true })
    runHeartbeats(3, upgraded)
    const again = restart(upgraded, SMALL_DEFAULT, checkpointOf(upgraded))
    runHeartbeats(3, again)
    expect(again.replica.memory.report.limitBytes).toBe(60_000)
  })

  it.each([30_000, 60_000])('rises no further when a full node restarts (at least %i)', (raisedLimitBytesMin) => {
    const options = { ...SMALL_DEFAULT, raisedLimitBytesMin }
    const { a } = clusterWith({ a: {} })
    a.writeAll(keysOf('old', KEYS).map((key) => put(key)))
    const upgraded = restart(a, options)
    runHeartbeats(3, upgraded)
    fill(upgraded)
    const { limitBytes } = upgraded.replica.memory.report
    for (const log of [[...a.records, ...upgraded.records], checkpointOf(upgraded)]) {
      const stored = log.map((record) => fromStored(toStored(record)))
      expect(restart(upgraded, options, stored).replica.memory.report.limitBytes).toBe(limitBytes)
    }
  })

  it('rises no further on a node without a disk that joins a full store with a raised limit', () => {
    const { a, b } = pairWith({ memoryBytesMax: SMALL_DEFAULT.raisedLimitBytesMin })
    fill(a, 'more')
    const c = newcomer('c', a, SMALL_DEFAULT)
    meet(c, a, b)
    expect(c.stops).toEqual([])
    expect(c.replica.memory.report.ownLimitBytes).toBe(SMALL_DEFAULT.raisedLimitBytesMin)
  })

  it('is not raised on a node that has been filled up to it', () => {
    const { a } = clusterWith({ a: SMALL_DEFAULT })
    fill(a)
    for (const log of [a.records, checkpointOf(a)])
      expect(restart(a, SMALL_DEFAULT, log).replica.memory.report.limitBytes).toBe(20_000)
  })
})

describe.each([[[]], [['k']]])('a default limit that memory.high has lowered, with the cache %j', (evictPrefixes) => {
  const PREVIOUS = { memoryBytesMax: 80_000, evictPrefixes, pieceBytesMax: 1_000 }
  const HIGH = { ...PREVIOUS, ...SMALL_DEFAULT, raisedLimitBytesMin: 25_000, keptLimitBytesMax: 90_000 }

  it.each(['restarts', 'joins'])('leaves room for writes when the node %s', (how) => {
    const { a, b } = pairWith(PREVIOUS)
    if (how === 'restarts') unlinkAll(a, b)
    const node = how === 'restarts' ? restart(b, HIGH) : newcomer('c', a, HIGH)
    meet(node, ...(how === 'restarts' ? [a] : [a, b]))
    expect(node.stops).toEqual([])
    expect(refusalOf(node, put('new'))).toBeUndefined()
    expect(node.replica.store.liveCount).toBe(KEYS + 1)
    expect(node.replica.memory.report.limitBytes).toBeLessThan(60_000)
  })

  it('is not raised on a node that has been filled up to it', () => {
    const { a } = clusterWith({ a: HIGH })
    fill(a, 'other')
    expect(restart(a, HIGH).replica.memory.report.limitBytes).toBe(20_000)
  })
})

describe('a resized container', () => {
  const resize = (node: ReplicaBench, defaultLimitBytes: number): void =>
    void node.step({
      kind: 'resizeMemory',
      defaultLimitBytes,
      ceilingBytes: defaultLimitBytes,
      scanSnapshotBytesMax: 0,
    })

  it.each([
    [30_000, 60_000],
    [70_000, 70_000],
    [SMALL_DEFAULT.memoryBytesMax - 100, 60_000],
    [15_000, 15_000],
  ])('with a default of %i changes a raised limit to %i', (defaultBytes, limitBytes) => {
    const upgraded = restart(pairWith({}).b, SMALL_DEFAULT)
    upgraded.failDials()
    runHeartbeats(3, upgraded)
    resize(upgraded, defaultBytes)
    expect(upgraded.replica.memory.report.ownLimitBytes).toBe(limitBytes)
  })

  it('ends the exhaustion of a node with a fixed limit', () => {
    const { a } = pairWith({ memoryBytesMax: LIMIT, memoryCeilingBytes: 25_000 })
    a.step({ kind: 'setMemoryLimit', bytes: 20_000 })
    expect(a.replica.memory.report.state).toBe('exhausted')
    resize(a, 100_000)
    expect(a.replica.memory.report.state).toBe('full')
  })
})
