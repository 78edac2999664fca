/** The voters change even if every message takes a large part of a second. */

import { expect, it, vi } from 'vitest'
import { Round } from '../../../src/core/election/base/round.ts'
import { SHUTDOWN_MS_MAX } from '../../../src/core/lifecycle/shutdown.ts'
import { cluster, isolate } from '../clusters.ts'
import { deliverOnce, type ReplicaBench } from '../replica-bench.ts'
import { run } from './run-nodes.ts'

const DELAY_MS = 400
const STOP = 9_999

function votersOf({ replica }: ReplicaBench): readonly string[] {
  return replica.voting.election.seats.holders.map(({ node }) => node)
}

/** Each message takes `DELAY_MS`. A node drops out as soon as its shutdown is complete. */
function runSlowly(ms: number, nodes: readonly ReplicaBench[]): void {
  for (let passedMs = 0; passedMs < ms; passedMs += DELAY_MS) {
    const running = nodes.filter(({ done }) => !done.includes(STOP))
    const flying = running.map((node) => node.sent.splice(0))
    for (const node of running) node.advance(DELAY_MS)
    const later = running.map((node, at) => node.sent.splice(0, node.sent.length, ...(flying[at] ?? [])))
    deliverOnce(...running)
    for (const [at, node] of running.entries()) {
      node.sent.unshift(...(later[at] ?? []))
      node.sync()
    }
  }
}

function withoutDisks() {
  const nodes = cluster(['a', 'b', 'c', 'd', 'e'] as const, { replica: { isVolatile: true } })
  nodes[0].agree('k')
  run(500, ...nodes)
  runSlowly(12_000, nodes)
  return nodes
}

it('moves the seats of two voters without disks that stop together', () => {
  const nodes = withoutDisks()
  const [a, b, c] = nodes
  expect(votersOf(c)).toEqual(['a', 'b', 'c'])
  for (const node of [a, b]) node.step({ kind: 'handOver', op: STOP })
  runSlowly(20_000, nodes)
  expect(votersOf(c).toSorted()).toEqual(['c', 'd', 'e'])
})

it('does not repeat a request for a snapshot that is still on its way', () => {
  const nodes = withoutDisks()
  const [a] = nodes
  const countQueries = () => a.bodies('election').filter(({ message }) => message.kind === 'snapshotQuery').length
  a.command({ kind: 'nameVoters', nodes: ['d'], isAgain: false })
  for (let ms = 0; ms < 10_000 && countQueries() === 0; ms += DELAY_MS) runSlowly(DELAY_MS, nodes)
  a.advance(DELAY_MS)
  expect(countQueries(), 'one for each other voter').toBe(2)
})

it('repeats a request only once a second when it has been unanswered for long', () => {
  const ask = vi.fn()
  const round = new Round(['b'], ask, { askEveryMs: 50 })
  for (let monoMs = 0; monoMs < 10_000; monoMs += 50) {
    if (monoMs === 5_000) ask.mockClear()
    round.askIfDue({ monoMs, wallMs: monoMs })
  }
  expect(ask).toHaveBeenCalledTimes(5)
})

it('does not prolong the shutdown of a voter that is cut off', () => {
  const [a, ...others] = withoutDisks()
  a.step({ kind: 'handOver', op: STOP })
  isolate(a, ...others)
  run(SHUTDOWN_MS_MAX, a)
  expect(a.done).toContain(STOP)
})

function soleVoterThatStops() {
  const [a, b] = cluster(['a', 'b'] as const, { replica: { isVolatile: true } })
  a.agree('k')
  run(12_000, a, b)
  expect(votersOf(b)).toEqual(['a'])
  a.step({ kind: 'handOver', op: STOP })
  return [a, b] as const
}

it.each([1_500, 2_500])('moves the only seat to a successor that stalls for %i ms and is not yet dead', (stallMs) => {
  const [a, b] = soleVoterThatStops()
  for (let passedMs = 0; passedMs < stallMs; passedMs += 100) {
    a.advance(100)
    a.sync()
  }
  b.advance(stallMs)
  runSlowly(15_000, [a, b])
  expect(votersOf(b)).toEqual(['b'])
})

it('does not prolong the shutdown for a successor whose link has closed', () => {
  const [a, b] = soleVoterThatStops()
  isolate(a, b)
  run(SHUTDOWN_MS_MAX, a)
  expect(a.done).toContain(STOP)
})
