/** The rule `lapse`: dead members without a disk delay the compaction of counters, but do not stop it. */

import { describe, expect, it, vi } from 'vitest'
import type { StatusReport } from '../../../src/core/protocol/report.ts'
import { checkHolds } from '../../../src/diagnosis/holds.ts'
import { cluster, isolate } from '../clusters.ts'
import { linkAll, passTime, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const DAY_MS = 86_400_000
const replica = { forgetAfterMs: 12_000, isVolatile: true, endedShardsMax: 0, valueVisitMs: 1_000 }

function shardsAt(node: ReplicaBench): number {
  return node.value('hits').element('').shards.length
}

function run(intervals: number, ...nodes: readonly ReplicaBench[]): void {
  for (let i = 0; i < intervals; i++) {
    runHeartbeats(1, ...nodes)
    for (const node of nodes) node.runBackgroundWork()
  }
}

function startPod(name: string, ...peers: readonly [ReplicaBench, ...ReplicaBench[]]): ReplicaBench {
  // With equal seeds, the pods would share one shard.
  const randomSeed = Number(name.slice(1))
  const pod = ReplicaBench.ready(name, { randomSeed, wallMs: peers[0].wallMs, replica: { ...replica, hasSeeds: true } })
  for (const peer of peers) linkAll(peer, pod)
  run(4, ...peers, pod)
  return pod
}

/** A pod joins, counts and is killed. The others forget it. */
function killOnePod(name: string, ...nodes: readonly [ReplicaBench, ...ReplicaBench[]]): void {
  const pod = startPod(name, ...nodes)
  pod.change({ kind: 'add', key: 'hits', element: '', by: 1 })
  run(3, ...nodes, pod)
  for (const node of nodes) unlinkAll(node, pod)
  run(40, ...nodes)
}

/** Moves the wall clocks only, so that the nodes do not miss each other. */
function passDays(days: number, ...nodes: readonly ReplicaBench[]): void {
  for (const node of nodes) node.wallMs += days * DAY_MS
  passTime(1, ...nodes)
}

describe('the count of a killed pod', () => {
  it('is kept separately for three days', () => {
    const [a, b] = cluster(['a', 'b'] as const, { replica })
    killOnePod('p1', a, b)
    passDays(2.9, a, b)
    run(40, a, b)
    expect(
      a
        .value('hits')
        .element('')
        .shards.map(({ origin }) => origin.split('/')[0]),
    ).toEqual(['p1'])
  })

  it('is compacted in a fleet in which a pod dies every day', () => {
    const [a, b] = cluster(['a', 'b'] as const, { replica })
    for (let day = 0; day < 10; day++) {
      killOnePod(`p${day}`, a, b)
      passDays(1, a, b)
      run(20, a, b)
    }
    // Those of the last three days, and one compacted sum for each running node at most.
    expect(shardsAt(a)).toBeLessThanOrEqual(5)
  })

  it('is compacted even if the nodes that met it were replaced', () => {
    const [a, dead] = cluster(['a', 'dead'] as const, { replica: { ...replica, forgetAfterMs: 60_000 } })
    dead.change({ kind: 'add', key: 'hits', element: '', by: 1 })
    run(3, a, dead)
    isolate(dead, a)
    run(8, a)
    const b = startPod('b', a)
    const c = startPod('c', a, b)
    isolate(a, b, c)
    b.command({ kind: 'forget', name: 'a' })
    run(20, b, c)
    passDays(3.1, b, c)
    run(40, b, c)
    expect(
      b
        .value('hits')
        .element('')
        .shards.map(({ origin }) => origin.split('/')[0]),
    ).not.toContain('dead')
  })
})

it('the upkeep of a counter under a hold costs in proportion to its shards', () => {
  const [a, b] = cluster(['a', 'b'] as const, { replica })
  const lookupsPerShard = (shards: number): number => {
    for (let pod = shardsAt(a); pod < shards; pod++) killOnePod(`p${pod}`, a, b)
    expect(shardsAt(a)).toBe(shards)
    const rowOf = vi.spyOn(a.replica.store, 'rowOf')
    run(40, a, b)
    const lookups = rowOf.mock.calls.length
    rowOf.mockRestore()
    return lookups / shards
  }
  const few = lookupsPerShard(3)
  expect(lookupsPerShard(12)).toBeLessThan(1.5 * few)
})

describe('the advice on holds', () => {
  function adviceOf({ name, replica }: ReplicaBench, missedMembers: readonly string[] = []): string | undefined {
    const countersAwait = replica.values.upkeep.holds.endless(replica.members.runs(replica.origin))
    return checkHolds([{ name, countersAwait, missedMembers } as StatusReport])[0]?.advice
  }

  function afterDeathOfC(isVolatile: boolean): readonly [ReplicaBench, ReplicaBench] {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { ...replica, isVolatile } })
    c.change({ kind: 'add', key: 'hits', element: '', by: 1 })
    run(3, a, b, c)
    isolate(c, a, b)
    run(20, a, b)
    return [a, b]
  }

  it('names a member with a disk until it is followed', () => {
    const [a, b] = afterDeathOfC(false)
    expect(adviceOf(b)).toMatch(/run: hearsay forget c$/)
    a.command({ kind: 'forget', name: 'c' })
    run(2, a, b)
    expect(adviceOf(b)).toBeUndefined()
  })

  it('omits a hold that expires', () => {
    expect(adviceOf(afterDeathOfC(true)[0])).toBeUndefined()
  })

  it('omits a member for which the check of staleness prints the command', () => {
    expect(adviceOf(afterDeathOfC(false)[0], ['c'])).toBeUndefined()
  })
})
