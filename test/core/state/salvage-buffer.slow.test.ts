/** A damaged log whose remaining records do not fit in memory beside the store. */

import { expect, it } from 'vitest'
import type { LogRecord } from '../../../src/core/protocol/log-record.ts'
import { cluster } from '../clusters.ts'
import { keysOf, put } from '../memory/short-memory.ts'
import { linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const MIB = 2 ** 20
const KEYS = keysOf('k', 20)
const OPTIONS = { hasSeeds: true, memoryCeilingBytes: 30 * MIB }

/** Node a has written all keys, and b and c have received the first `sharedCount` of them. */
function written(sharedCount: number) {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: OPTIONS })
  for (const key of KEYS.slice(0, sharedCount)) {
    a.writeAll([put(key, MIB)])
    runHeartbeats(1, a, b, c)
  }
  unlinkAll(a, b, c)
  for (const key of KEYS.slice(sharedCount)) a.writeAll([put(key, MIB)])
  return [a, b, c] as const
}

/** Restarts a node with damage in the record of the first key. `appended`: the log of an earlier such start. */
function damaged({ name, records }: ReplicaBench, wallMs: number, appended: readonly LogRecord[] = []): ReplicaBench {
  const at = records.findIndex((record) => 'entries' in record && record.entries.some(({ key }) => key === KEYS[0]))
  const log = [...records.slice(0, at), ...appended]
  return ReplicaBench.ready(name, { replica: OPTIONS, wallMs, log, salvage: records.slice(at + 1) })
}

function meet(...nodes: readonly ReplicaBench[]): void {
  linkAll(...nodes)
  runHeartbeats(8, ...nodes)
  unlinkAll(...nodes)
}

function expectRestored({ replica, stops }: ReplicaBench): void {
  expect(stops).toEqual([])
  expect(replica.salvageRecovery.report).toBeUndefined()
  expect(replica.store.liveCount).toBe(KEYS.length)
}

it('the node keeps only the latest records, and gets the others from a member', () => {
  const [a, b, c] = written(KEYS.length - 2)
  const again = damaged(a, b.wallMs)
  expect(again.replica.salvagedEntries.count).toBeLessThan(16)
  expect(again.logTexts.join()).toContain('do not fit in memory')
  meet(again, b, c)
  expectRestored(again)
  expect(again.replica.counters.entriesSalvaged).toBe(2)
})

it('it stops if no member has an omitted record, and restores that at its next start', () => {
  const [a, b, c] = written(7)
  const second = damaged(a, b.wallMs)
  meet(second, b, c)
  expect(second.stops).toContain('ERR_MEMORY_FULL')
  expect(second.replica.counters.entriesSalvaged).toBe(0)
  const third = damaged(a, b.wallMs, second.records)
  meet(third, b, c)
  expectRestored(third)
})

it('two such nodes do not exchange their incomplete records, but both recover from a third', () => {
  const [a, b, c] = written(KEYS.length)
  const first = damaged(a, c.wallMs)
  const second = damaged(b, c.wallMs)
  second.write('later', 'v')
  second.sync()
  second.sent = []
  meet(first, second)
  expect(first.read('later')).toBe('v')
  second.write('later')
  expect(first.replica.salvageRecovery.report?.awaits).toEqual(['b', 'c'])
  c.advance(first.wallMs - c.wallMs)
  meet(first, second, c)
  expectRestored(first)
  expectRestored(second)
})

it('entries that were staged before the damage are bounded too', () => {
  const [a, b, c] = written(KEYS.length)
  const head = b.records.filter(({ kind }) => kind === 'origin' || kind === 'member')
  const log: LogRecord[] = [...head, { kind: 'stage', exchange: 1, entries: a.replica.store.all() }]
  const again = ReplicaBench.ready('b', { replica: OPTIONS, wallMs: a.wallMs, log, salvage: [] })
  expect(again.replica.salvagedEntries.count).toBeLessThan(16)
  meet(a, again, c)
  expectRestored(again)
})

it('overwrites of one key need to fit only once', () => {
  const [a] = cluster(['a', 'b'] as const, { replica: OPTIONS })
  for (const _ of KEYS) a.writeAll([put('k0000', MIB)])
  expect(damaged(a, a.wallMs).replica.salvagedEntries.count).toBe(KEYS.length - 1)
})
