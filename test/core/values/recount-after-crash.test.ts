/** The rule `owed`: the record of a shard implies the reset of its deleted count, whether or not that was logged too. */

import { expect, it } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import type { LogRecord } from '../../../src/core/protocol/log-record.ts'
import { contentOf } from '../../../src/core/values/counter.ts'
import { cluster } from '../clusters.ts'
import { deliverAll, deliverSent, linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const KEY = 'map'
const OPTIONS = { replica: { smallValueEntriesMax: 4 } }

function addTo(field: string, by: number): Change {
  return { kind: 'add', key: KEY, element: `f${field}`, by }
}

function hitsAt(node: ReplicaBench): unknown {
  return contentOf(node.value(KEY).element('fhits'))
}

/** `adder` has counted 5 hits in a large map, and adds 1 while `deleter` deletes it. Nothing is delivered yet. */
function race(otherFields = 5): Readonly<Record<'deleter' | 'adder', ReplicaBench>> {
  const [deleter, adder] = cluster(['a', 'b'] as const, OPTIONS)
  adder.change(addTo('hits', 5), ...Array.from({ length: otherFields }, (_, at) => addTo(`${at}`, 1)))
  runHeartbeats(1, deleter, adder)
  deleter.change({ kind: 'delete', key: KEY })
  adder.change(addTo('hits', 1))
  return { deleter, adder }
}

function isOwnWrite(node: ReplicaBench, record: LogRecord): boolean {
  return record.kind === 'write' && record.origin === node.origin
}

/** The log up to the node's latest write, which is its reset. */
function logWithoutReset(node: ReplicaBench): readonly LogRecord[] {
  const resetAt = node.records.findLastIndex((record) => isOwnWrite(node, record))
  return node.records.slice(0, resetAt)
}

function restart({ name, wallMs }: ReplicaBench, log: readonly LogRecord[], loadsValues = false): ReplicaBench {
  return ReplicaBench.ready(name, { ...OPTIONS, log, wallMs, loadsValues })
}

it.each([false, true])('a node that crashed after logging a pushed shard resets it (fast replay: %s)', (isFast) => {
  const { deleter, adder } = race()
  deliverSent(deleter, adder)
  expect(hitsAt(restart(deleter, logWithoutReset(deleter), isFast))).toBe(1)
})

it('a node that crashed after committing a pulled shard resets it', () => {
  const { deleter, adder } = race()
  unlinkAll(deleter, adder)
  linkAll(deleter, adder)
  deliverAll(deleter, adder)
  expect(hitsAt(restart(deleter, logWithoutReset(deleter)))).toBe(1)
})

it('the reset after a crash reaches the node that added', () => {
  const { deleter, adder } = race()
  deliverSent(deleter, adder)
  unlinkAll(deleter, adder)
  const restarted = restart(deleter, logWithoutReset(deleter))
  linkAll(restarted, adder)
  runHeartbeats(30, restarted, adder)
  expect(hitsAt(adder)).toBe(1)
})

it('a checkpoint keeps a reset that its node has yet to write', () => {
  const { deleter, adder } = race()
  deliverSent(deleter, adder)
  // This run cannot write yet, because its origin is not durable.
  const waiting = new ReplicaBench('a', { ...OPTIONS, log: logWithoutReset(deleter), wallMs: deleter.wallMs })
  const checkpoint = [...Iterator.from(waiting.replica.snapshot())]
  expect(hitsAt(restart(deleter, checkpoint))).toBe(1)
})

it('a restart repeats no reset that is in the log', () => {
  const { deleter, adder } = race()
  deliverSent(deleter, adder)
  const restarted = restart(deleter, deleter.records)
  expect(restarted.records.filter((record) => isOwnWrite(restarted, record))).toEqual([])
})

it('a restart keeps the increments that followed the delete, also once the marker is gone', () => {
  const { deleter, adder } = race()
  runHeartbeats(40, deleter, adder)
  adder.change(addTo('hits', 10))
  runHeartbeats(1, deleter, adder)
  expect(hitsAt(restart(deleter, deleter.records))).toBe(11)
})

it('a start does not index a huge value in one step for its reset', () => {
  const { deleter, adder } = race(2_100)
  deliverSent(deleter, adder)
  const restarted = restart(deleter, logWithoutReset(deleter))
  expect(restarted.replica.values.indexes.isPreparing(KEY)).toBe(true)
})

it('a huge value gets its reset once it is indexed', () => {
  const { deleter, adder } = race(2_100)
  deliverSent(deleter, adder)
  const restarted = restart(deleter, logWithoutReset(deleter))
  restarted.runBackgroundWork()
  expect(hitsAt(restarted)).toBe(1)
})
