/** A scan that must skip many tombstones takes several turns, and still reads one instant. */

import { expect, it } from 'vitest'
import { tombstone } from '../../src/core/model/entry.ts'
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
