/** A cache of merged values stays within its memory limit. */

import { describe, expect, it } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import { ReplicaBench, runHeartbeats } from '../replica-bench.ts'
import { keysOf, put, refusalOf } from './short-memory.ts'

const LIMIT = 50_000

describe('the rule `evict`', () => {
  const CACHE = { replica: { memoryBytesMax: LIMIT, evictPrefixes: ['cache/'] } }

  it.each<[string, number, (key: string) => Change[]]>([
    ['values that are shorter than their tombstones', 3, (key) => [put(key, 8)]],
    [
      'small maps',
      1,
      (key) => keysOf('f', 3).map((element) => ({ kind: 'putElement', key, element, value: Uint8Array.of(1) })),
    ],
  ])('keeps a cache of %s nearly full, and refuses nothing', (_, writesPerHeartbeat, changesOf) => {
    const node = ReplicaBench.ready('a', CACHE)
    const counts: number[] = []
    for (const [n, key] of keysOf('cache/', 220 * writesPerHeartbeat).entries()) {
      expect(refusalOf(node, ...changesOf(key))).toBeUndefined()
      if (n % writesPerHeartbeat === 0) runHeartbeats(1, node)
      if (node.replica.counters.keysEvicted !== 0) counts.push(node.replica.store.liveCount)
    }
    expect(counts.length).toBeGreaterThan(20)
    expect(Math.min(...counts)).toBeGreaterThan(0.9 * Math.max(...counts))
  })
})
