/** Removing many values in one step makes a full store rewrite its chunks. The step must not keep the old ones alive. */

import { expect, it } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import { largeChunkBytes } from '../../../src/core/store/table/chunks.ts'
import { allocateSystemChunk as allocateChunk } from '../../../src/platform/system-pages.ts'
import { growthDuring } from '../../support/chunk-growth.ts'
import { cluster } from '../clusters.ts'
import { deliverAll, linkAll, runHeartbeats, unlinkAll } from '../replica-bench.ts'
import { keysOf, put } from './short-memory.ts'

const KEYS = keysOf('cache/', 1_500)
const REMOVED = KEYS.filter((_, at) => at % 3 === 0)
const VALUE = put('', 40_000)
const DATA_BYTES = KEYS.length * 40_000

it.each([
  ['at its commit', 1.2],
  ['ahead of its commit', 0.85],
])('a reconciliation that removes values %s retains no released chunks', (_, limitShare) => {
  const [a, b] = cluster(['a', 'b'] as const, { replica: { allocateChunk, memoryBytesMax: 2 * DATA_BYTES } })
  for (const key of KEYS) a.writeAll([{ ...VALUE, key }])
  runHeartbeats(2, a, b)
  unlinkAll(a, b)
  a.writeAll(REMOVED.map((key) => ({ kind: 'delete', key })))
  for (const key of REMOVED) a.replica.store.clear(key)
  a.replica.state.adoptFloor(a.replica.state.clock.last)
  b.step({ kind: 'setMemoryLimit', bytes: limitShare * DATA_BYTES })
  b.isCrowded = true
  b.advance(100)
  const growthBytes = growthDuring(() => {
    linkAll(a, b)
    deliverAll(a, b)
  })
  expect(b.replica.store.liveCount).toBe(KEYS.length - REMOVED.length)
  expect(growthBytes).toBeLessThan(2 * largeChunkBytes(DATA_BYTES))
})

const fieldOf = (name: string) => ({ key: 'map', element: `f${name}` })
const smallMapOf = (key: string) => ({ key, element: 'fa' })
const value = new Uint8Array(40_000)

it.each<[string, (key: string) => Change, (key: string) => Change]>([
  ['deletes values', (key) => ({ ...VALUE, key }), (key) => ({ kind: 'delete', key })],
  ['shortens values', (key) => ({ ...VALUE, key }), (key) => put(key, 1)],
  [
    'deletes small maps',
    (key) => ({ kind: 'putElement', ...smallMapOf(key), value }),
    (key) => ({ kind: 'delete', key }),
  ],
  [
    'deletes fields',
    (key) => ({ kind: 'putElement', ...fieldOf(key), value }),
    (key) => ({ kind: 'removeElement', ...fieldOf(key) }),
  ],
])('a batch that %s retains no released chunks', (_, create, remove) => {
  const [a] = cluster(['a'] as const, { replica: { allocateChunk, memoryBytesMax: 1.2 * DATA_BYTES } })
  for (const key of KEYS) a.writeAll([create(key)])
  // An expiry gives the large map a marker, so that its changes are tracked.
  a.writeAll([{ kind: 'touch', key: 'map', ttlMs: 600_000 }])
  a.isCrowded = true
  a.advance(100)
  const growthBytes = growthDuring(() => {
    a.writeAll(REMOVED.map(remove))
    runHeartbeats(8, a)
  })
  expect(growthBytes).toBeLessThan(2 * largeChunkBytes(DATA_BYTES))
})
