/** A scan that must skip many tombstones takes several turns, and still reads one instant. */

import { describe, expect, it, vi } from 'vitest'
import type { Client } from '../../src/client/client.ts'
import { liveEntry, REMOVED, tombstone } from '../../src/core/model/entry.ts'
import { DELETE_MARKER, shardPrefixOf } from '../../src/core/model/hidden-key.ts'
import { PAGE_SKIPS_MAX } from '../../src/core/store/scan-snapshots.ts'
import { FOUNDER } from '../support/standalone-host.ts'
import { connected } from '../support/virtual-client.ts'

/** The only live key, `z`, follows the tombstones. */
async function withTombstones() {
  const bench = await connected()
  const { kv, host, time } = bench
  const other = bench.client()
  const { time: after } = await time.result(kv.put('z', 'old'))
  for (let at = 1; at <= 6 * PAGE_SKIPS_MAX; at++) host.replica.store.apply(tombstone(`k${at}`, after + at, FOUNDER))
  await time.result(other.count())
  return { ...bench, other }
}

it('another client is served before the scan has found its entry', async () => {
  const { kv, other, time } = await withTombstones()
  const scan = kv.keys({ limit: 1 }).toArray()
  const read = other
    .get('z')
    .then(() => other.get('z'))
    .then(() => 'other')
  expect(await time.result(Promise.race([scan, read]))).toBe('other')
})

it('the scan shows all of a batch that is written meanwhile, or none of it', async () => {
  const { kv, other, time } = await withTombstones()
  const scan = kv.scan().toArray()
  void other.batch(['a', 'z'].map((key) => ({ type: 'put', key, value: 'new' })))
  const values = (await time.result(scan)).map(({ value }) => value)
  expect([['old'], ['new', 'new']]).toContainEqual(values)
})

describe.each<[string, (kv: Client<string>) => Promise<unknown>, unknown]>([
  [
    'mergedTypes',
    (kv) => Array.fromAsync(kv.admin.mergedTypes()),
    [
      ['a', 'set'],
      ['z', 'set'],
    ],
  ],
  [
    'mergedTypes in reverse',
    (kv) => Array.fromAsync(kv.admin.mergedTypes({ reverse: true })),
    [
      ['z', 'set'],
      ['a', 'set'],
    ],
  ],
  ['keys', (kv) => kv.keys().toArray(), ['a', 'k5', 'z']],
  ['keys in reverse', (kv) => kv.keys({ reverse: true }).toArray(), ['z', 'k5', 'a']],
  ['count', (kv) => kv.count(), 3],
])('among deleted sets, %s', (_, read, expected) => {
  it('takes several turns and misses nothing', async () => {
    const { kv, host, time } = await connected()
    await time.result(Promise.all([kv.set('a').add('x'), kv.set('z').add('x')]))
    const { time: after } = await time.result(kv.put('k5', 'plain'))
    const { store } = host.replica
    const deleted = 6 * PAGE_SKIPS_MAX
    // The sweep of a large value ends with the removal of its marker.
    const marker = { time: after, origin: FOUNDER }
    for (let at = 1; at <= deleted; at++) {
      const key = `${shardPrefixOf(`k${at}`, DELETE_MARKER)}run`
      store.apply(liveEntry(key, after + at, FOUNDER, new Uint8Array(0), 0, REMOVED, marker))
    }
    const steps = vi.spyOn(store, 'walk')
    const stepsByTurn: number[] = []
    const { reads } = host
    const whenReadable = reads.whenReadable.bind(reads)
    vi.spyOn(reads, 'whenReadable').mockImplementation((scope, done) => {
      stepsByTurn.push(steps.mock.calls.length)
      steps.mockClear()
      whenReadable(scope, done)
    })
    expect(await time.result(read(kv))).toEqual(expected)
    expect(Math.max(...stepsByTurn, steps.mock.calls.length)).toBeLessThan(deleted / 2)
  })
})
