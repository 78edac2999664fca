/** A call that cannot wait for the merge of a large pull must not keep the pulled values in memory twice. */

import { expect, it } from 'vitest'
import type { Change } from '../../src/core/model/write-request.ts'
import { REPLICA_DEFAULTS } from '../../src/core/replica-options.ts'
import { largeChunkBytes } from '../../src/core/store/table/chunks.ts'
import type { Host } from '../../src/host/host.ts'
import { allocateSystemChunk as allocateChunk } from '../../src/platform/system-pages.ts'
import { keysOf, put } from '../core/memory/short-memory.ts'
import { growthDuring } from '../support/chunk-growth.ts'
import { DiskStage } from './disk-stage.ts'

const KEYS = keysOf('cache/', 600)
const VALUE = new Uint8Array(100_000)
const DATA_BYTES = KEYS.length * VALUE.length
const LIMIT_BYTES = DATA_BYTES + DATA_BYTES / 10
const UPLOAD_BYTES = 500_000

const plain = (key: string): Change => ({ kind: 'put', key, value: VALUE })
const field = (key: string): Change => ({ kind: 'putElement', key: 'cache/map', element: `f${key}`, value: VALUE })
const write = (host: Host, changes: readonly Change[]): void => host.write(changes, () => {})

/** A nearly full cache that has just committed a pull of all its data. */
async function mergingCache(changeOf: (key: string) => Change): Promise<Host> {
  const stage = new DiskStage()
  const replica = { ...REPLICA_DEFAULTS, memoryBytesMax: LIMIT_BYTES, evictPrefixes: ['cache/'] }
  const peer = stage.host('a', undefined, [], { replica, allocateChunk }).host
  const { host } = stage.host('b', undefined, ['a'], { faults: true, replica, allocateChunk })
  await stage.time.advance(3_000)
  host.refuse(['a'])
  for (const key of KEYS) {
    write(peer, [changeOf(key)])
    await stage.time.advance(1)
  }
  host.refuse([])
  for (let ms = 0; ms < 20_000 && !host.reads.isApplying; ms++) await stage.time.advance(1)
  expect(host.reads.isApplying).toBe(true)
  return host
}

function upload(host: Host, count: number): void {
  for (const key of keysOf('cache/upload/', count)) write(host, [put(key, UPLOAD_BYTES)])
}

function deleteAll(host: Host): void {
  const deletes = KEYS.map((key): Change => ({ kind: 'delete', key }))
  write(host, deletes)
}

it.each<[string, (key: string) => Change, (host: Host) => unknown]>([
  ['uploads that need evictions', plain, (host) => upload(host, 20)],
  ['a count', plain, ({ reads }) => reads.count({})],
  ['a read of many keys', plain, ({ reads }) => reads.snapshot(KEYS)],
  ['the range of a mirror', plain, ({ reads }) => reads.applyAhead({})],
  ['a batch of deletes', plain, deleteAll],
  ['a read of a large map', field, ({ reads }) => reads.collection('cache/map')],
])('the merge for %s frees the pulled values as it stores them', async (_, changeOf, call) => {
  const host = await mergingCache(changeOf)
  const eventCounts: number[] = []
  host.reads.subscribe({}, (events) => eventCounts.push(events.filter(({ kind }) => kind === 'live').length))
  expect(growthDuring(() => call(host))).toBeLessThan(3 * largeChunkBytes(DATA_BYTES))
  // Subscribers get a copy of each value in a notification.
  expect(Math.max(...eventCounts) * VALUE.length).toBeLessThan(2 ** 21)
})

it('each upload merges only its share of the pull, until the cache can evict again', async () => {
  const host = await mergingCache(plain)
  const { store } = host.replica
  for (const key of keysOf('cache/upload/', 30)) {
    const formerCount = store.heldCount
    write(host, [put(key, UPLOAD_BYTES)])
    expect(store.heldCount - formerCount).toBeLessThan(KEYS.length / 3)
    expect(store.memoryBytes).toBeLessThan((17 / 16) * LIMIT_BYTES)
  }
  expect(host.replica.counters.keysEvicted).toBeGreaterThan(0)
})
