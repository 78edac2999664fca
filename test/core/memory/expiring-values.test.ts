/** The figures from which `hearsay doctor` tells whether renewed values have room. */

import { expect, it } from 'vitest'
import { cluster, runAlone } from '../clusters.ts'
import { ReplicaBench, runHeartbeats } from '../replica-bench.ts'
import { checkpointOf, keysOf, put, restarted } from './short-memory.ts'

const SESSIONS = keysOf('session/', 50)

function withSessions(evictPrefixes: readonly string[] = []): ReplicaBench {
  const node = ReplicaBench.ready('a', { replica: { evictPrefixes } })
  node.writeAll(SESSIONS.map((key) => put(key, 500, 5_000)))
  for (const key of SESSIONS.slice(0, 10)) node.write(key, undefined, 6_000)
  return node
}

it('measures the values with an expiry as the limit counts them', () => {
  const node = withSessions()
  const { usedBytes } = node.replica.memory.report
  node.writeAll([put('lasting', 30_000)])
  expect(node.replica.memory.report.expiringBytes / usedBytes).toBeCloseTo(1, 1)
})

it('estimates the garbage of `backlogKeepMs` from the lifetimes', () => {
  const node = ReplicaBench.ready('a', { replica: { backlogKeepMs: 30_000 } })
  node.writeAll([put('session', 500, 10_000)])
  const { expiringBytes, turnoverBytes } = node.replica.memory.report
  expect(turnoverBytes).toBe(3 * expiringBytes)
})

it('predicts what their stubs take', () => {
  const { expiringBytes, stubBytes } = withSessions().replica.memory.report
  expect(stubBytes).toBe(expiringBytes - 500 * SESSIONS.length)
})

it('counts the touched values, also after a restart', () => {
  const node = withSessions()
  for (const one of [node, restarted(node, node.records), restarted(node, checkpointOf(node))])
    expect(one.replica.memory.report.touchedEntries).toBe(10)
})

it('counts nothing that has expired, was deleted or was overwritten', () => {
  const node = withSessions()
  node.write('session/0000')
  node.write('session/0001', 'lasting')
  runAlone(6, node)
  expect(node.replica.memory.report).toMatchObject({
    expiringBytes: 0,
    turnoverBytes: 0,
    stubBytes: 0,
    touchedEntries: 0,
  })
})

it('leaves out the cache', () => {
  expect(withSessions(['session/']).replica.memory.report).toMatchObject({ expiringBytes: 0, touchedEntries: 0 })
})

it('leaves out the touches with which nodes align the expiry of a rate limit', () => {
  const [a, b] = cluster(['a', 'b'] as const)
  a.change({ kind: 'add', key: 'calls', element: '', by: 1, ttlMs: 60_000 })
  b.change({ kind: 'add', key: 'calls', element: '', by: 1, ttlMs: 90_000 })
  runHeartbeats(4, a, b)
  expect(a.replica.store.touchedCount).toBeGreaterThan(0)
  expect(a.replica.memory.report.touchedEntries).toBe(0)
})
