/** The rule `last`: a deleted counter loses all its shards, and its reset goes only after the counts that it cancels. */

import { describe, expect, it } from 'vitest'
import { shardPrefixOf } from '../../../src/core/model/hidden-key.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import type { LogRecord } from '../../../src/core/protocol/log-record.ts'
import { contentOf } from '../../../src/core/values/counter.ts'
import { cluster, isolate } from '../clusters.ts'
import { linkAll, ReplicaBench, runHeartbeats } from '../replica-bench.ts'

const add = (key: string, by = 1): Change => ({ kind: 'add', key, element: '', by })
const remove = (key: string): Change => ({ kind: 'delete', key })
const shardsAt = (node: ReplicaBench, key = 'hits') => node.value(key).element('').shards

function runFor(ms: number, node: ReplicaBench): void {
  for (let left = ms; left > 0; left -= 200) {
    node.advance(200)
    node.runBackgroundWork()
    node.endTurn()
    node.sync()
  }
}

describe('a node that only ever runs for 15 seconds', () => {
  const RUNS = 12

  /** The shards that remain. Each run makes the changes that `changesOf` returns for its number, just before it ends. */
  function shardsAfterRuns(changesOf: (run: number) => readonly Change[]): number {
    const log: LogRecord[] = []
    const keys = new Set<string>()
    let node = ReplicaBench.ready('a')
    for (let run = 0; run < RUNS; run++) {
      log.push(...node.records)
      node = ReplicaBench.ready('a', { log: [...log], wallMs: node.wallMs + 100 })
      runFor(15_000, node)
      for (const change of changesOf(run)) {
        keys.add(change.key)
        node.change(change)
      }
    }
    return [...keys].flatMap((key) => shardsAt(node, key)).length
  }

  it('removes the counters that earlier runs have deleted', () => {
    expect(shardsAfterRuns((run) => [add(`job/${run}`), remove(`job/${run}`)])).toBeLessThanOrEqual(2)
  })

  it('removes those that one run has incremented, and the next has deleted', () => {
    expect(shardsAfterRuns((run) => [add(`job/${run}`), remove(`job/${run - 1}`)])).toBeLessThanOrEqual(5)
  })

  it('compacts a counter that every run increments', () => {
    expect(shardsAfterRuns(() => [add('hits')])).toBeLessThanOrEqual(8)
  })
})

it('keeps the reset of a deleted counter while a member lacks the removal of a count', () => {
  for (let intervals = 1; intervals < 20; intervals++) {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { valueVisitMs: 5_000 }, randomSeed: intervals })
    b.change(add('hits', 7))
    runHeartbeats(2, a, b, c)
    a.change(remove('hits'))
    runHeartbeats(intervals, a, b, c)
    isolate(c, a, b)
    runHeartbeats(20, a, b)
    const lacksRemoval = shardsAt(c).length === 2
    expect(lacksRemoval && shardsAt(a).length === 0, `cut off after ${intervals}`).toBe(false)
  }
})

describe('a last shard that release 0.9.0 has rewritten with a time', () => {
  function restarted(): ReplicaBench {
    const first = ReplicaBench.ready('a')
    const key = `${shardPrefixOf('hits', '')}oldrelease`
    const value = Buffer.from('[10,11,5,[12,"oldrelease",0,0,false,[["oldrelease",11,5,false]]],13]')
    first.write('other', 'v')
    const log = first.records.map((record) =>
      record.kind === 'write' ? { ...record, entries: record.entries.map((one) => ({ ...one, key, value })) } : record,
    )
    const node = ReplicaBench.ready('a', { log: log as LogRecord[], wallMs: first.wallMs + 100 })
    expect(shardsAt(node)).toHaveLength(1)
    return node
  }

  it('keeps its counter deleted', () => {
    expect(contentOf(restarted().value('hits').element(''))).toBeUndefined()
  })

  it('is removed', () => {
    const node = restarted()
    runFor(20_000, node)
    expect(shardsAt(node)).toEqual([])
  })
})

it('keeps the reset of a forgotten member, which would otherwise cancel a new count when it returns', () => {
  const replica = { forgetAfterMs: 60_000 }
  const [a, b] = cluster(['a', 'b'] as const, { replica })
  const x = ReplicaBench.ready('x', { wallMs: a.wallMs, replica: { ...replica, isVolatile: true, hasSeeds: true } })
  for (const node of [a, b, x]) node.sent = []
  linkAll(a, b, x)
  runHeartbeats(40, a, b, x)
  a.change(add('hits', 5))
  runHeartbeats(3, a, b, x)
  x.change(remove('hits'))
  runHeartbeats(1, a, b, x)
  for (let round = 0; round < 60 && shardsAt(a).length > 1; round++) runHeartbeats(1, a, b, x)
  expect(shardsAt(a)).toHaveLength(1)

  isolate(x, a, b)
  runHeartbeats(150, a, b)
  expect(a.replica.members.get('x')).toBeUndefined()
  expect(shardsAt(a)).toHaveLength(1)
})
