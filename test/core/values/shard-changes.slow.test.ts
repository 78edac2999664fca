/** Watchers get one event for the delete of a merged value, however its counts are cleaned up later. */

import { expect, it } from 'vitest'
import { tombstone } from '../../../src/core/model/entry.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import { cluster } from '../clusters.ts'
import { deliverAll, ReplicaBench, runHeartbeats } from '../replica-bench.ts'

const key = 'k'
const takeEvents = ({ replica, shown }: ReplicaBench) => replica.values.events.ofStep(shown.splice(0), () => true)
const additions = (elements: readonly string[]): Change[] =>
  elements.map((element) => ({ kind: 'add', key, element, by: 1 }))

it.each([
  ['a counter', ['']],
  ['a map', ['fa', 'fb']],
  ['a large ranking', Array.from({ length: 300 }, (_, at) => `z${at}`)],
])('reports the delete of %s once on every node', (_, elements) => {
  const nodes = cluster(['a', 'b'] as const)
  for (const node of nodes) node.change(...additions(elements))
  deliverAll(...nodes)
  for (const node of nodes) takeEvents(node)
  nodes[0].change({ kind: 'delete', key })
  deliverAll(...nodes)
  for (const node of nodes) expect(takeEvents(node)[0]).toMatchObject({ kind: 'tombstone', key })
  for (let second = 0; second < 90; second++) {
    runHeartbeats(1, ...nodes)
    expect(nodes.flatMap(takeEvents).filter(({ kind }) => kind !== 'reset')).toEqual([])
  }
  expect(nodes[0].replica.store.all()).toEqual([])
})

it('does not report a delete again if the node restarts during the cleanup', () => {
  const first = ReplicaBench.ready('a')
  first.change(...additions(['']))
  const second = ReplicaBench.ready('a', { log: [...first.records], wallMs: first.wallMs + 100 })
  second.change({ kind: 'delete', key })
  for (let intervals = 0; intervals < 45; intervals++) {
    runHeartbeats(1, second)
    second.runBackgroundWork()
    const third = new ReplicaBench('a', { log: [...first.records, ...second.records], wallMs: second.wallMs + 10 })
    third.sync()
    third.advance(100)
    expect(takeEvents(third), `after ${intervals}`).toEqual([])
  }
})

it('reports the removal of a shard to a node that has missed the delete', () => {
  const [a] = cluster(['a'] as const)
  a.change(...additions(['']))
  const { state, values } = a.replica
  const shard = a.shown.at(-1)!
  const changed = state.merge([tombstone(shard.key, shard.time + 1, shard.origin)], { wallMs: a.wallMs, monoMs: 0 })
  expect(values.events.ofStep(changed, (one) => one === key)).toMatchObject([{ kind: 'tombstone', key }])
})
