/** A watch must not resume on a node that lacks a key because of an eviction which it does not cover yet. */

import { describe, expect, it } from 'vitest'
import type { Changes } from '../../../src/core/state/watch-cursors.ts'
import { cluster, isolate, runAlone } from '../clusters.ts'
import { deliverOnce, linkAll, type ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'
import { keysOf, put } from './short-memory.ts'

const CACHE = { memoryBytesMax: 10_000, evictPrefixes: ['cache/'] }
const KEY = 'cache/watched'

function replaceCache(node: ReplicaBench, prefix: string): void {
  for (const key of keysOf(prefix, 150)) node.writeAll([put(key, 20)])
}

function deliverUntil(isDone: () => boolean, ...nodes: readonly ReplicaBench[]): void {
  while (!isDone()) if (!deliverOnce(...nodes)) throw new Error('the exchange has ended too soon')
}

/**
 * Nodes a and c have `KEY`, and c is cut off. While b reconciles with a, that node evicts the key and collects the
 * tombstone. Then b commits, and is cut off too.
 */
function evictedDuringReconciliation(): readonly [ReplicaBench, ReplicaBench, ReplicaBench] {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: CACHE })
  isolate(b, a, c)
  replaceCache(a, 'cache/old')
  a.write(KEY, 'v')
  runHeartbeats(2, a, c)
  runAlone(2, b)
  unlinkAll(a, c)
  const written = a.replica.store.held(KEY) ?? expect.unreachable()
  linkAll(a, b)
  deliverUntil(() => a.bodies('cellsReply').length > 0, a, b)
  replaceCache(a, 'cache/new')
  deliverUntil(() => b.replica.coverage.versionVector.covers(written), a, b)
  unlinkAll(a, b)
  runAlone(1, a, b, c)
  return [a, b, c]
}

function moveWatch(from: ReplicaBench, to: ReplicaBench): Changes {
  from.step({ kind: 'observeTime', time: 0 })
  const cursor = from.replica.watchCursors.now() ?? expect.unreachable()
  to.step({ kind: 'observeTime', time: cursor.at })
  return to.replica.watchCursors.changesSince(cursor, {})
}

describe('a node that has received the absence of an evicted key ahead of the eviction', () => {
  it('sends the whole state to a watcher that has the value from another node', () => {
    const [, b, c] = evictedDuringReconciliation()
    expect(c.read(KEY)).toBe('v')
    expect(b.read(KEY)).toBeUndefined()
    expect(moveWatch(c, b)).toBe('lost')
  })

  it('resumes watches again once it has caught up', () => {
    const [a, b, c] = evictedDuringReconciliation()
    linkAll(a, b, c)
    runHeartbeats(5, a, b, c)
    expect(moveWatch(c, b)).toEqual([])
  })
})

it('resumes watches while a member is absent, if nothing was collected early', () => {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: CACHE })
  a.write(KEY)
  runHeartbeats(8, a, b, c)
  b.replica.state.adoptFloor(a.replica.floor)
  isolate(c, a, b)
  runHeartbeats(8, a, b)
  expect(moveWatch(a, b)).toEqual([])
})
