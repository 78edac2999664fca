/** The list of forgotten runs travels only where it is missing, and its limit is never silent. */

import { describe, expect, it } from 'vitest'
import { RUNS_MAX } from '../../../src/core/membership/forgotten-runs.ts'
import { cluster, isolate } from '../clusters.ts'
import { deliverOnce, linkAll, ReplicaBench, runHeartbeats } from '../replica-bench.ts'

function pastRuns(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `pod${i}/1/1/aaaaaaaaaa`)
}

const log = [{ kind: 'forgottenRuns', runs: pastRuns(200) }] as const

/** Runs heartbeat intervals, and counts the forgotten runs that arrive at the nodes. */
function namesSent(intervals: number, ...nodes: readonly ReplicaBench[]): number {
  let names = 0
  for (let i = 0; i < intervals; i++) {
    for (const node of nodes) node.advance(1_200)
    do {
      for (const { to, message } of nodes.flatMap(({ sent }) => sent))
        if (message.body.kind === 'forgottenRuns') names += to.length * message.body.runs.length
    } while (deliverOnce(...nodes))
    for (const node of nodes) node.sync()
  }
  return names
}

describe('in a cluster that has forgotten 200 names', () => {
  it('a departure sends only its own name', () => {
    const [a, b, c, d] = cluster(['a', 'b', 'c', 'd'] as const, { log })
    isolate(d, a, b, c)
    a.command({ kind: 'forget', name: 'd' })
    expect(namesSent(10, a, b, c)).toBeLessThan(12)
  })

  it('a new node gets the list once', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, { log })
    const joiner = ReplicaBench.ready('d', { wallMs: a.wallMs, replica: { hasSeeds: true } })
    linkAll(a, joiner)
    const first = namesSent(2, a, b, c, joiner)
    for (const peer of [b, c]) linkAll(peer, joiner)
    expect(first + namesSent(8, a, b, c, joiner)).toBe(200)
  })

  it('a node that has missed a departure gets the list', () => {
    const [a, b] = cluster(['a', 'b'] as const, { log })
    a.receive(b, { kind: 'forgottenRuns', runs: ['other/1/1/aaaaaaaaaa'] })
    runHeartbeats(8, a, b)
    expect(b.replica.membership.forgottenRuns.size).toBe(201)
  })
})

describe('at the limit of forgotten names', () => {
  function atLimit(forgetAfterMs: number): ReplicaBench {
    const [a, b] = cluster(['a', 'b'] as const, { replica: { forgetAfterMs } })
    isolate(b, a)
    for (const run of pastRuns(RUNS_MAX)) a.replica.membership.forgottenRuns.add(run)
    return a
  }

  it('the command forget fails', () => {
    const a = atLimit(0)
    const op = a.command({ kind: 'forget', name: 'b' })
    expect(a.refusals).toEqual([{ op, code: 'ERR_NOT_ALLOWED' }])
  })

  it('a node logs once that it cannot forget a silent member', () => {
    const a = atLimit(7_000)
    runHeartbeats(10, a)
    expect(a.logTexts.filter((text) => text.includes('cannot forget'))).toHaveLength(1)
  })
})
