/** Nodes collect tombstones once every member has seen them, and no deleted value comes back. */

import { describe, expect, it } from 'vitest'
import { cluster, contentHash, isolate, returningNode, runAlone } from '../clusters.ts'
import { deliverAll, linkAll, ReplicaBench, runHeartbeats } from '../replica-bench.ts'

describe('a tombstone', () => {
  it('is collected when all members have it, after the floor was logged', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.write('k', 'v')
    a.write('k')
    const time = a.replica.store.held('k')?.time ?? 0
    deliverAll(a, b)
    expect(b.replica.store.held('k')?.kind).toBe('tombstone')
    runHeartbeats(4, a, b)
    for (const { replica, records } of [a, b]) {
      expect(replica.store.held('k')).toBeUndefined()
      expect(replica.store.tombstoneCount).toBe(0)
      expect(replica.counters.tombstonesCollected).toBe(1)
      expect(replica.floor).toBeGreaterThanOrEqual(time)
      expect(records.filter(({ kind }) => kind === 'floor')).toHaveLength(1)
    }
  })

  it('waits for an unreachable member, but not for a forgotten one', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    isolate(c, a, b)
    a.write('k')
    const time = a.replica.store.held('k')?.time ?? 0
    runHeartbeats(20, a, b)
    for (const { replica } of [a, b]) {
      expect(replica.store.held('k')?.kind).toBe('tombstone')
      expect(replica.stableTime() ?? -1).toBeLessThan(time)
      const { store, members, heartbeat, coverage } = replica
      expect(members.blockingStableTime(store.oldestCollectable, heartbeat, coverage.versionVector)).toEqual(['c'])
    }
    a.command({ kind: 'forget', name: 'c' })
    runHeartbeats(4, a, b)
    for (const { replica } of [a, b]) {
      expect(replica.store.held('k')).toBeUndefined()
      expect(replica.stableTime()).toBeGreaterThan(time)
    }
  })

  it('stays on a node with seeds that has not met any member', () => {
    const node = new ReplicaBench('n', { replica: { hasSeeds: true } })
    node.sync()
    runHeartbeats(8, node)
    expect(node.replica.isJoining).toBe(false)
    node.write('k')
    runHeartbeats(5, node)
    expect(node.replica.store.held('k')?.kind).toBe('tombstone')
  })
})

it('a node that returns after the others have collected a tombstone reconciles, and brings no deleted key back', () => {
  const [a, b, c] = returningNode()
  const [mine, { floor }] = [c.replica.store.held('mine'), a.replica]
  expect(a.replica.store.held('k')).toBeUndefined()
  expect(c.read('k')).toBe('old')
  expect(c.replica.floor).toBe(0)
  linkAll(a, b, c)
  runHeartbeats(6, a, b, c)
  expect(c.replica.counters.pullsUnsafe).toBeGreaterThan(0)
  expect(c.replica.counters.deepPullsCommitted).toBeGreaterThan(0)
  expect(c.replica.floor).toBeGreaterThanOrEqual(floor)
  for (const bench of [a, b, c]) {
    expect(bench.read('k')).toBeUndefined()
    expect(bench.read('other')).toBe('v')
    expect(bench.replica.store.held('mine')).toEqual(mine)
  }
  expect(c.shown.findLast(({ key }) => key === 'k')?.kind).toBe('tombstone')
  const again = new ReplicaBench('c', { log: c.records, wallMs: c.wallMs })
  expect(again.replica.floor).toEqual(c.replica.floor)
  expect(contentHash(again)).toEqual(contentHash(c))
  expect(new Set([a, b, c].map(contentHash)).size).toBe(1)
  // They agree on a stable time again.
  a.write('later')
  runHeartbeats(7, a, b, c)
  for (const { replica } of [a, b, c]) expect(replica.store.held('later')).toBeUndefined()
})

it('a write that is older than a collected delete is visible on all members, even after a restart', () => {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const)
  isolate(c, a, b)
  c.write('late', 'old')
  runHeartbeats(1, a, b)
  a.write('late')
  a.command({ kind: 'forget', name: 'c' })
  runHeartbeats(5, a, b)
  // The forgotten node never received the delete.
  runAlone(6, c)
  linkAll(a, b, c)
  runHeartbeats(6, a, b, c)
  expect(new Set([a, b, c].map(contentHash)).size).toBe(1)
  const again = new ReplicaBench('a', { log: a.records, wallMs: a.wallMs })
  expect([a, b, c, again].map((node) => node.read('late'))).toEqual(['old', 'old', 'old', 'old'])
})

it('a collected entry does not reappear after a restart with the clock set back', () => {
  const [a, b] = cluster(['a', 'b'] as const)
  b.write('k', 'by the other')
  deliverAll(a, b)
  a.write('k')
  deliverAll(a, b)
  runHeartbeats(4, a, b)
  expect(a.replica.store.held('k')).toBeUndefined()
  const again = new ReplicaBench('a', { log: a.records, wallMs: a.wallMs - 3_600_000 })
  expect(again.replica.store.all()).toEqual([])
})

describe('the floor', () => {
  it('is not adopted through an ordinary pull by a node that already has entries', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.write('k')
    runHeartbeats(4, a, b)
    expect(a.replica.floor).toBeGreaterThan(0)
    const { floor } = b.replica
    a.write('new', 'v')
    a.sent = []
    runHeartbeats(2, a, b)
    expect(b.read('new')).toBe('v')
    expect(b.replica.floor).toBe(floor)
  })

  it('lets a returning member catch up by a pull if it has all writes up to the floor', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    a.write('k')
    runHeartbeats(4, a, b, c)
    const { floor } = a.replica
    expect(floor).toBeGreaterThan(0)
    isolate(c, a, b)
    a.write('x', 'v')
    a.write('y')
    runHeartbeats(3, a, b)
    runAlone(3, c)
    linkAll(a, b, c)
    runHeartbeats(3, a, b, c)
    expect(c.replica.counters.pullsUnsafe).toBe(0)
    expect(c.read('x')).toBe('v')
    expect(new Set([a, b, c].map(contentHash)).size).toBe(1)
  })
})
