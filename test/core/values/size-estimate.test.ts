/** The estimate of a batch that renews an expiry many times is close to what the node then writes, and never lower. */

import { expect, it } from 'vitest'
import { toElement } from '../../../src/core/model/hidden-key.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import { ReplicaBench } from '../replica-bench.ts'

const key = 'stats'
const field = (at: number): string => toElement('map', `f${at}`)
const put = (at: number): Change => ({ kind: 'putElement', key, element: field(at), value: Buffer.from('1') })
const add = (at: number): Change => ({ kind: 'add', key, element: field(at), by: 1 })
const remove = (at: number): Change => ({ kind: 'removeElement', key, element: field(at) })
const expire: Change = { kind: 'touch', key, ttlMs: 100_000 }
const persist: Change = { kind: 'touch', key }

function estimatedEntries(node: ReplicaBench, changes: readonly Change[]): number {
  const estimate = node.replica.values.estimateSize(false)
  for (const change of changes) estimate.addWrite([change])
  return estimate.total().entries
}

function writtenEntries(node: ReplicaBench, changes: readonly Change[]): number {
  node.records.length = 0
  for (const change of changes) node.change(change)
  return node.records.reduce((sum, record) => sum + (record.kind === 'write' ? record.entries.length : 0), 0)
}

it.each<[string, number, (at: number) => readonly Change[]]>([
  ['increments 20 fields', 20, (at) => [add(at % 20), expire]],
  ['increments 60 fields', 60, (at) => [add(at % 60), expire]],
  ['increments 120 fields', 120, (at) => [add(at % 120), expire]],
  ['increments 250 fields', 250, (at) => [add(at), expire]],
  ['increments 300 fields', 300, (at) => [add(at), expire]],
  ['overwrites 40 fields', 40, (at) => [put(at % 40), expire]],
  ['creates its fields', 0, (at) => [put(at), expire]],
  ['replaces its fields', 120, (at) => [remove(at), put(at + 120), expire]],
  ['also removes the expiry', 120, () => [expire, persist]],
])('follows a batch that %s', (_, fields, round) => {
  const node = ReplicaBench.ready('a')
  for (let at = 0; at < fields; at++) node.change(put(at))
  const changes = Array.from({ length: 200 }, (_, at) => round(at)).flat()
  const ratio = estimatedEntries(node, changes) / writtenEntries(node, changes)
  expect(ratio).toBeGreaterThanOrEqual(1)
  expect(ratio).toBeLessThan(1.6)
})
