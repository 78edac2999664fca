/** The census follows every kind of value from its creation to its removal, and then retains nothing of it. */

import { describe, expect, it } from 'vitest'
import type { Change } from '../../src/core/model/write-request.ts'
import type { KeyCensus } from '../../src/core/values/key-census.ts'
import { LISTED_ROWS_MAX } from '../../src/core/values/rows/families.ts'
import { instancesCreatedBy } from '../support/instances.ts'
import { DiskStage } from './disk-stage.ts'

const key = 'k'
const value = Buffer.from('1')
const fields = (length: number): Change[] =>
  Array.from({ length }, (_, at) => ({ kind: 'putElement', key, element: `f${at}`, value }))

/** A node whose census has already examined the empty store. */
async function countingNode() {
  const stage = new DiskStage()
  const { host } = stage.host('a', undefined)
  await stage.time.advance(500)
  let census!: KeyCensus
  const maps = instancesCreatedBy(Map, () => {
    census = host.reads.census({ count: 1, groupOf: () => 0 })
  })
  const countAfter = async (changes: readonly Change[], waitMs = 0) => {
    if (changes.length > 0) host.write(changes, () => {})
    await stage.time.advance(waitMs)
    Array.from(census.catchUp())
    return census.countOf(0)
  }
  await countAfter([])
  return { countAfter, maps }
}

describe.each<[string, Change[]]>([
  ['a plain value', [{ kind: 'put', key, value }]],
  ['a counter', [{ kind: 'add', key, element: '', by: 1 }]],
  ['a small map', fields(2)],
  ['a map with an index', fields(LISTED_ROWS_MAX + 1)],
  ['a map that only a marker deletes', fields(300)],
])('the census of %s', (_, creation) => {
  it('counts one key while it exists, and knows whether it expires', async () => {
    const { countAfter } = await countingNode()
    expect(await countAfter(creation)).toEqual({ keys: 1, expiring: 0 })
    expect(await countAfter(creation)).toEqual({ keys: 1, expiring: 0 })
    expect(await countAfter([{ kind: 'delete', key }])).toEqual({ keys: 0, expiring: 0 })
    expect(await countAfter(creation)).toEqual({ keys: 1, expiring: 0 })
    expect(await countAfter([{ kind: 'touch', key, ttlMs: 100 }])).toEqual({ keys: 1, expiring: 1 })
    expect(await countAfter([], 200)).toEqual({ keys: 0, expiring: 0 })
  })
})

it('the census forgets a map that no longer has an index', async () => {
  const { countAfter, maps } = await countingNode()
  const trackedKeys = (): unknown[] => maps.flatMap((map) => [...map.keys()])
  await countAfter(fields(LISTED_ROWS_MAX + 1))
  expect(trackedKeys()).toEqual([key])
  await countAfter([{ kind: 'delete', key }])
  expect(trackedKeys()).toEqual([])
})
