/** The upkeep of merged values while a node merges a pull in slices, and right after it. */

import { expect, it } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import { contentOf } from '../../../src/core/values/counter.ts'
import { cluster, isolate } from '../clusters.ts'
import { deliverSent, linkAll, type ReplicaBench, runHeartbeats } from '../replica-bench.ts'

const SLICE = 10
const replica = { smallValueEntriesMax: 0, sliceEntriesMax: SLICE }

const DELETE: Change = { kind: 'delete', key: 'hits' }
const add = (by: number, element = 'fa'): Change => ({ kind: 'add', key: 'hits', element, by })
const putOther = (at: number): Change => ({ kind: 'put', key: `other/${at}`, value: Buffer.from('v') })
const many = (count: number, change: (at: number) => Change): Change[] =>
  Array.from({ length: count }, (_, at) => change(at))

/** Returns when `node` has merged the first slice. */
function beginPull(node: ReplicaBench, source: ReplicaBench): void {
  source.sync()
  source.sent = []
  linkAll(node, source)
  for (const one of [node, source]) one.advance(1_200)
  while (!node.replica.store.isApplying) {
    source.runBackgroundWork()
    expect(deliverSent(node, source), 'the pull continues').toBe(true)
  }
}

it('resets a deleted count in the slice that merges its next shard', () => {
  const [a, b] = cluster(['a', 'b'] as const, { replica })
  b.writeAll([add(100)])
  runHeartbeats(2, a, b)
  isolate(a, b)
  a.writeAll([DELETE])
  b.writeAll([add(1)])
  b.writeAll(many(5 * SLICE, putOther))
  beginPull(a, b)
  expect(contentOf(a.value('hits').element('fa'))).toBe(1)
})

it('resets the deleted counts of a value that takes several slices in the last of them', () => {
  const [a, b] = cluster(['a', 'b'] as const, { replica: { sliceEntriesMax: 100 } })
  b.writeAll(many(600, (at) => add(100, `f${at}`)))
  runHeartbeats(2, a, b)
  isolate(a, b)
  a.writeAll([DELETE])
  b.writeAll(many(600, (at) => add(1, `f${at}`)))
  b.writeAll(many(500, putOther))
  beginPull(a, b)
  while (a.replica.store.committed?.affects('hits')) a.step({ kind: 'backgroundWork' })
  expect(a.replica.store.isApplying).toBe(true)
  expect(['f0', 'f599'].map((field) => contentOf(a.value('hits').element(field)))).toEqual([1, 1])
})

it('checks the elements of a large pull in slices of the usual size', () => {
  const [a, b] = cluster(['a', 'b'] as const, { replica })
  isolate(a, b)
  b.writeAll(many(1_000, (at) => ({ kind: 'putElement', key: 'map', element: `f${at}`, value: Buffer.from('1') })))
  beginPull(a, b)
  const { store, values } = a.replica
  const { changedRows } = values.families
  let mostChecked = 0
  while (store.isApplying || changedRows.size > 0) {
    const formerCount = changedRows.size
    a.step({ kind: 'backgroundWork' })
    mostChecked = Math.max(mostChecked, formerCount - changedRows.size)
  }
  expect(mostChecked).toBeGreaterThan(0)
  expect(mostChecked).toBeLessThanOrEqual(2 * SLICE)
})
