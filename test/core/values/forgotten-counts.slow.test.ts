/**
 * The rule `owner`: the cleanup of a counter keeps the increments of a member that was forgotten while it ran, and still
 * removes all shards of a deleted counter.
 */

import { expect, it } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import { contentOf } from '../../../src/core/values/counter.ts'
import { cluster, isolate } from '../clusters.ts'
import { linkAll, type ReplicaBench, runHeartbeats } from '../replica-bench.ts'
import { passDays } from './absence.ts'

const replica = { endedShardsMax: 0, valueVisitMs: 1_000 }
const add = (by: number): Change => ({ kind: 'add', key: 'hits', element: '', by })

function run(intervals: number, ...nodes: readonly ReplicaBench[]): void {
  for (let i = 0; i < intervals; i++) {
    runHeartbeats(1, ...nodes)
    for (const node of nodes) node.runBackgroundWork()
  }
}

/** The total after x has added 1, and then 100 while it was cut off for this many heartbeats. */
function totalAfter(intervals: number, deleter?: string) {
  const nodes = cluster(['a', 'b', 'x'] as const, { replica })
  const [a, b, x] = nodes
  x.change(add(1))
  run(3, ...nodes)
  nodes.find(({ name }) => name === deleter)?.change({ kind: 'delete', key: 'hits' })
  run(1, ...nodes)
  isolate(x, a, b)
  a.command({ kind: 'forget', name: 'x' })
  // The hold lapses, so that the cleanup begins.
  passDays(3.1, ...nodes)
  x.change(add(100))
  run(intervals, ...nodes)
  linkAll(...nodes)
  run(30, ...nodes)
  const [total, ...others] = nodes.map((node) => contentOf(node.value('hits').element('')))
  expect(others).toEqual([total, total])
  return total
}

const ABSENCES = Array.from({ length: 32 }, (_, intervals) => intervals)

it('keeps the increments of a forgotten member, whenever it returns', () => {
  for (const intervals of ABSENCES) expect(totalAfter(intervals), `after ${intervals}`).toBe(101)
})

it.each(['a', 'x'])('keeps them if %s had deleted the counter before', (deleter) => {
  // Once the reset is gone, the deleted increment may count again.
  for (const intervals of ABSENCES) expect([100, 101], `after ${intervals}`).toContain(totalAfter(intervals, deleter))
})

it('removes all shards of a deleted counter whose deleting run has ended, without a second event', () => {
  const [a, b, x] = cluster(['a', 'b', 'x'] as const, { replica })
  x.change(add(1))
  x.change({ kind: 'delete', key: 'hits' })
  run(1, a, b, x)
  isolate(x, a, b)
  expect(a.value('hits').element('').shards).toHaveLength(1)
  a.command({ kind: 'forget', name: 'x' })
  passDays(3.1, a, b)
  const takeEvents = ({ replica, shown }: ReplicaBench) => replica.values.events.ofStep(shown.splice(0), () => true)
  for (const node of [a, b]) takeEvents(node)
  for (let intervals = 0; intervals < 40; intervals++) {
    run(1, a, b)
    expect([a, b].flatMap(takeEvents)).toEqual([])
  }
  for (const node of [a, b]) expect(node.value('hits').element('').shards).toEqual([])
})
