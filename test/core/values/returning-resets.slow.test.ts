/** The rules `lapse` and `rejoin`: a returning node never cancels increments that it has not seen. */

import { describe, expect, it } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import type { LogRecord } from '../../../src/core/protocol/log-record.ts'
import { contentOf } from '../../../src/core/values/counter.ts'
import { cluster, contentHash, isolate } from '../clusters.ts'
import { deliverOnce, linkAll, passTime, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const DAY_MS = 86_400_000
const REFUSED = ['ERR_CANNOT_REJOIN']
const replica = { endedShardsMax: 0, valueVisitMs: 1_000 }
const add = (by: number, key = 'sold'): Change => ({ kind: 'add', key, element: '', by })
const reset = (key = 'sold'): Change => ({ kind: 'delete', key })
const totalAt = (node: ReplicaBench, key = 'sold') => contentOf(node.value(key).element(''))

/** Runs the nodes that have not stopped. */
function run(intervals: number, ...nodes: readonly ReplicaBench[]): void {
  for (let i = 0; i < intervals; i++) runHeartbeats(1, ...nodes.filter(({ stops }) => stops.length === 0))
}

/** Moves the wall clocks only, so that the nodes do not miss each other. */
function passDays(days: number, ...nodes: readonly ReplicaBench[]): void {
  for (const node of nodes) node.wallMs += days * DAY_MS
  passTime(1, ...nodes)
}

/** The log with which a restarted node has begun. */
const formerLogs = new WeakMap<ReplicaBench, readonly LogRecord[]>()

function restart(node: ReplicaBench, wallMs: number = node.wallMs): ReplicaBench {
  const { isVolatile = false, hasSeeds } = node.replica.options
  const log = [...(formerLogs.get(node) ?? []), ...node.records]
  const next = ReplicaBench.ready(node.name, { log, wallMs, replica: { ...replica, isVolatile, hasSeeds } })
  formerLogs.set(next, log)
  return next
}

interface Absence {
  readonly days: number
  readonly how?: 'forget' | 'leave'
  readonly isVolatile?: boolean
  /** Changes of x just before the others stop waiting for it. */
  readonly unsent?: readonly Change[]
}

/** All nodes see 5. Then x is away, while the others count 60 in six runs, and compact as far as they may. */
function absence({ days, how = 'forget', isVolatile = false, unsent = [] }: Absence) {
  const [a, first, x] = cluster(['a', 'b', 'x'] as const, { replica: { ...replica, isVolatile } })
  let b = first
  a.change(add(5))
  run(3, a, b, x)
  if (how === 'leave') {
    x.command({ kind: 'leave' })
    run(8, a, b, x)
  }
  isolate(x, a, b)
  for (const change of unsent) x.change(change)
  if (how === 'forget') a.command({ kind: 'forget', name: 'x' })
  run(2, a, b)
  for (let runs = 0; runs < 6; runs++) {
    b.change(add(10))
    run(2, a, b)
    unlinkAll(a, b)
    b = restart(b)
    linkAll(a, b)
    run(4, a, b)
  }
  passDays(days, a, b)
  run(30, a, b)
  x.wallMs = a.wallMs
  x.sent = []
  return { a, b, x }
}

function meet(...nodes: readonly ReplicaBench[]): void {
  linkAll(...nodes)
  run(20, ...nodes)
}

/** Restarts x without a link, and lets it serve. */
function restartAlone(x: ReplicaBench): ReplicaBench {
  const node = restart(x)
  node.failDials()
  run(8, node)
  node.sent = []
  return node
}

describe('a node that an operator has forgotten, and that has reset a counter', () => {
  it('cancels only what it had seen if it returns within three days', () => {
    const { a, b, x } = absence({ days: 2.9, unsent: [reset()] })
    meet(a, b, x)
    expect([a, b, x].map((node) => totalAt(node))).toEqual([60, 60, 60])
  })

  it('stops if it returns later', () => {
    const { a, b, x } = absence({ days: 3.1, unsent: [reset()] })
    meet(a, b, x)
    expect([a, b, x].map(({ stops }) => stops.slice(0, 1))).toEqual([[], [], REFUSED])
  })

  it('leaves the total of the others as it is', () => {
    const { a, b, x } = absence({ days: 3.1, unsent: [reset()] })
    meet(a, b, x)
    expect([totalAt(a), totalAt(b)]).toEqual([65, 65])
  })

  it('stops again after a restart', () => {
    const { a, b, x } = absence({ days: 3.1, unsent: [reset()] })
    meet(a, b, x)
    isolate(x, a, b)
    const again = restart(x, a.wallMs)
    meet(a, b, again)
    expect(again.stops.slice(0, 1)).toEqual(REFUSED)
  })

  it('rejoins with an empty folder', () => {
    const { a, b, x } = absence({ days: 3.1, unsent: [reset()] })
    meet(a, b, x)
    isolate(x, a, b)
    const empty = ReplicaBench.ready('x', { randomSeed: 1, wallMs: a.wallMs, replica: { ...replica, hasSeeds: true } })
    meet(a, b, empty)
    expect(totalAt(empty)).toBe(65)
  })

  it('keeps running without a disk, so that its data can be exported', () => {
    const { a, b, x } = absence({ days: 3.1, isVolatile: true, unsent: [reset()] })
    meet(a, b, x)
    expect(x.stops).toEqual([])
    expect(x.logTexts.join()).toMatch(/hearsay export/)
    expect(totalAt(a)).toBe(65)
  })

  it('cancels nothing with a reset at any moment of its return', () => {
    for (let deliveries = 0; deliveries < 16; deliveries++) {
      const { a, b, x: stopped } = absence({ days: 3.1 })
      const x = restartAlone(stopped)
      linkAll(a, b, x)
      for (let i = 0; i < deliveries; i++) deliverOnce(a, b, x)
      const hasSeenSum = totalAt(x) === 65
      x.change(reset())
      run(20, a, b, x)
      expect(totalAt(a), `after ${deliveries}`).toBe(hasSeenSum ? undefined : 65)
    }
  })
})

describe('a node that returns after weeks', () => {
  it.each([
    ['nothing', [], 65],
    ['an increment of the counter', [add(100)], 165],
    ['a reset of another counter', [add(1, 'own'), reset('own')], 65],
  ])('rejoins with %s', (_, unsent, total) => {
    const { a, b, x } = absence({ days: 21, unsent })
    meet(a, b, x)
    expect([a, b, x].map((node) => totalAt(node))).toEqual([total, total, total])
    expect(contentHash(x)).toBe(contentHash(a))
  })

  it('rejoins with a reset if the others have reset the counter later', () => {
    const { a, b, x } = absence({ days: 21, unsent: [reset()] })
    a.change(reset(), add(3))
    run(3, a, b)
    meet(a, b, x)
    expect([a, b, x].map((node) => totalAt(node))).toEqual([3, 3, 3])
  })
})

describe('a node that has left', () => {
  it('rejoins with its folder', () => {
    const { a, b, x: left } = absence({ days: 0, how: 'leave' })
    const x = restartAlone(left)
    meet(a, b, x)
    expect(totalAt(x)).toBe(65)
  })

  it('stops if it has reset a counter before it reached the others', () => {
    const { a, b, x: left } = absence({ days: 0, how: 'leave' })
    const x = restartAlone(left)
    x.change(reset())
    meet(a, b, x)
    expect(x.stops.slice(0, 1)).toEqual(REFUSED)
    expect(totalAt(a)).toBe(65)
  })
})

it('a cluster does not stop for a single node that has forgotten it', () => {
  const [a, b, first] = cluster(['a', 'b', 'x'] as const, { replica })
  a.change(add(5))
  run(3, a, b, first)
  isolate(first, a, b)
  for (const name of ['a', 'b']) first.command({ kind: 'forget', name })
  first.change(add(10))
  const x = restartAlone(first)
  passDays(3.1, a, b, x)
  run(30, x)
  x.sent = []
  for (const node of [a, b]) node.wallMs = x.wallMs
  a.change(reset())
  run(2, a, b)
  x.wallMs = a.wallMs
  meet(a, b, x)
  expect([a, b].flatMap(({ stops }) => stops)).toEqual([])
  expect(totalAt(x)).toBe(15)
})

it.each([
  ['a node that has met them', false],
  ['a node that has just started', true],
])('a counter stays small in a fleet whose pods are forgotten at every deploy by %s', (_, restarts) => {
  let [a] = cluster(['a'] as const, { replica })
  const DEPLOYS = 28
  for (let day = 0; day < DEPLOYS; day++) {
    const options = { randomSeed: day, wallMs: a.wallMs, replica: { ...replica, hasSeeds: true } }
    const pod = ReplicaBench.ready(`p${day}`, options)
    linkAll(a, pod)
    run(4, a, pod)
    pod.change(add(1))
    run(3, a, pod)
    unlinkAll(a, pod)
    if (restarts) a = restartAlone(a)
    a.command({ kind: 'forget', name: pod.name })
    run(20, a)
    passDays(1, a)
  }
  expect(totalAt(a)).toBe(DEPLOYS)
  // The pods of three days. Without a common view, it is a week of pods, and of the runs that have compacted them.
  expect(a.value('sold').element('').shards.length).toBeLessThanOrEqual(restarts ? 14 : 5)
})
