/** The rule `lapse` after `hearsay forget`: counters wait three days for the member, and stay bounded meanwhile. */

import { describe, expect, it } from 'vitest'
import { cluster, isolate } from '../clusters.ts'
import { linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'
import { add, EAGER, inRuns, meet, passDays, remove, restart, totalAt } from './absence.ts'

function shardsAt(node: ReplicaBench, key = 'sold'): number {
  return node.value(key).element('').shards.length
}

describe('a member that an operator has forgotten', () => {
  it.each([
    ['while it was a member', 0, false],
    ['on a node that has restarted since', 0, true],
    ['after it was forgotten automatically', 12_000, false],
  ])('%s cancels only what it had seen', (_, forgetAfterMs, restarts) => {
    let [a, b, x] = cluster(['a', 'b', 'x'] as const, { replica: { ...EAGER, forgetAfterMs } })
    a.change(add(5))
    runHeartbeats(3, a, b, x)
    isolate(x, a, b)
    x.change(remove())
    runHeartbeats(20, a, b)
    if (restarts) a = restart(a, b)
    a.command({ kind: 'forget', name: 'x' })
    b = inRuns(6, add(10), b, a)
    passDays(2.9, a, b)
    runHeartbeats(30, a, b)
    meet(a, b, x)
    expect([a, b, x].map((node) => totalAt(node))).toEqual([60, 60, 60])
  })

  it('delays no compaction after three days', () => {
    let [a, b, x] = cluster(['a', 'b', 'x'] as const, { replica: EAGER })
    isolate(x, a, b)
    a.command({ kind: 'forget', name: 'x' })
    b = inRuns(6, add(10), b, a)
    runHeartbeats(30, a, b)
    expect(shardsAt(a)).toBe(6)
    passDays(3.1, a, b)
    runHeartbeats(30, a, b)
    expect(shardsAt(a)).toBeLessThanOrEqual(2)
  })

  it('delays none if it was forgotten automatically more than three days before', () => {
    const [a, b, x] = cluster(['a', 'b', 'x'] as const, { replica: { ...EAGER, forgetAfterMs: 12_000 } })
    x.change(add(1))
    runHeartbeats(3, a, b, x)
    isolate(x, a, b)
    runHeartbeats(20, a, b)
    passDays(3.1, a, b)
    a.command({ kind: 'forget', name: 'x' })
    runHeartbeats(30, a, b)
    expect(
      a
        .value('sold')
        .element('')
        .shards.map(({ origin }) => origin),
    ).not.toContain(x.replica.origin)
  })

  it('keeps its idle count apart when a node that has never met another member forgets that one too', () => {
    let [a, b, x, y] = cluster(['a', 'b', 'x', 'y'] as const, { replica: EAGER })
    x.change(add(1))
    runHeartbeats(3, a, b, x, y)
    passDays(4, a, b, x, y)
    runHeartbeats(3, a, b, x, y)
    isolate(x, a, b, y)
    isolate(y, a, b)
    a.command({ kind: 'forget', name: 'x' })
    a = restart(a, b)
    a.command({ kind: 'forget', name: 'y' })
    runHeartbeats(40, a, b)
    expect(
      a
        .value('sold')
        .element('')
        .shards.map(({ origin }) => origin),
    ).toEqual([x.replica.origin])
  })

  it('lets no deleted counters outgrow the budget of the backlog', () => {
    const replica = { ...EAGER, backlogBytesMax: 10_000, backlogKeepMs: 4_800 }
    let [a, b, x] = cluster(['a', 'b', 'x'] as const, { replica })
    isolate(x, a, b)
    a.command({ kind: 'forget', name: 'x' })
    for (let deploy = 0; deploy < 4; deploy++) {
      const keys = Array.from({ length: 100 }, (_, job) => `job-${deploy}-${job}`)
      for (const key of keys) b.change(add(1, key))
      b = restart(b, a)
      for (const key of keys) b.change(remove(key))
      b = restart(b, a)
    }
    runHeartbeats(60, a, b)
    expect(a.replica.store.backlogBytes).toBeLessThanOrEqual(replica.backlogBytesMax)
  })
})

it.each([
  ['a node that has met them', false, 5],
  // Without a common view, a week of pods remains, and of the runs that have compacted them.
  ['a node that has just started', true, 14],
])('a counter stays small if pods are forgotten at every deploy by %s', (_, restarts, shardsMax) => {
  let [a] = cluster(['a'] as const, { replica: EAGER })
  const days = 28
  for (let day = 0; day < days; day++) {
    const options = { randomSeed: day, wallMs: a.wallMs, replica: { ...EAGER, hasSeeds: true } }
    const pod = ReplicaBench.ready(`p${day}`, options)
    linkAll(a, pod)
    runHeartbeats(4, a, pod)
    pod.change(add(1))
    runHeartbeats(3, a, pod)
    unlinkAll(a, pod)
    if (restarts) a = restart(a)
    a.command({ kind: 'forget', name: pod.name })
    runHeartbeats(20, a)
    passDays(1, a)
  }
  expect(totalAt(a)).toBe(days)
  expect(shardsAt(a)).toBeLessThanOrEqual(shardsMax)
})
