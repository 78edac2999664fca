/** The rule `uncovered`: a delete on a node that has merged a part of a pull ahead of its commit. */

import { expect, it } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import { contentOf } from '../../../src/core/values/counter.ts'
import { cluster } from '../clusters.ts'
import { deliverOnce, linkAll, type ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const FIELDS = Array.from({ length: 300 }, (_, at) => `f${at}`)
const DELETE: Change = { kind: 'delete', key: 'map' }
const add = (by: number): Change => ({ kind: 'add', key: 'map', element: 'fhits', by })
const put = (element: string, bytes: number): Change => ({
  kind: 'putElement',
  key: 'map',
  element,
  value: Buffer.alloc(bytes),
})
const read = (node: ReplicaBench, element: string) => contentOf(node.value('map').element(element))
const hasNewContent = (node: ReplicaBench, field: string): boolean => (read(node, field) as Uint8Array)?.length === 999

/** The links break while b pulls a large map whose entries a has all replaced. */
function interruptPull(): readonly [ReplicaBench, ReplicaBench] {
  const replica = { memoryBytesMax: 360_000, pieceBytesMax: 4_000 }
  const [a, b] = cluster(['a', 'b'] as const, { replica })
  a.writeAll([add(40), ...FIELDS.map((field) => put(field, 1_000))])
  runHeartbeats(2, a, b)
  unlinkAll(a, b)
  a.writeAll(FIELDS.slice(0, 200).map((field) => put(field, 999)))
  a.writeAll([add(20)])
  a.writeAll(FIELDS.slice(200).map((field) => put(field, 999)))
  linkAll(a, b)
  while (read(b, 'fhits') !== 60 && deliverOnce(a, b)) b.advance(0)
  unlinkAll(a, b)
  return [a, b]
}

it('removes the fields and counts that the node has, and keeps those that it has not seen', () => {
  const [a, b] = interruptPull()
  const unseen = FIELDS.filter((field) => !hasNewContent(b, field))
  expect(unseen.length).toBeGreaterThan(0)
  expect(unseen.length).toBeLessThan(FIELDS.length)
  b.writeAll([DELETE])
  expect(b.value('map').count('map')).toBe(0)
  a.writeAll([add(1)])
  linkAll(a, b)
  runHeartbeats(20, a, b)
  for (const node of [a, b]) {
    expect(read(node, 'fhits')).toBe(1)
    expect(FIELDS.filter((field) => read(node, field) !== undefined)).toEqual(unseen)
  }
})

it('lets the same call begin the count again', () => {
  const [, b] = interruptPull()
  b.writeAll([add(2), DELETE, add(3)])
  expect(read(b, 'fhits')).toBe(3)
  expect(b.value('map').count('map')).toBe(1)
})

it('includes these removals in the memory that the delete needs', () => {
  const [a, b] = interruptPull()
  const bytesAt = ({ replica }: ReplicaBench): number => replica.values.rewriteCost.bytesOf([DELETE], false)
  expect(bytesAt(b)).toBeGreaterThan(bytesAt(a))
})
