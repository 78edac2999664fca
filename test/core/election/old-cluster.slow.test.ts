/** The voters change although each snapshot lists all past runs, and delays the messages behind it. */

import { expect, it } from 'vitest'
import type { Body } from '../../../src/core/protocol/message.ts'
import { logWithPastRuns } from '../../support/past-runs.ts'
import { cluster } from '../clusters.ts'
import type { ReplicaBench } from '../replica-bench.ts'
import { run } from './run-nodes.ts'

const PAST_RUNS = 20_000
const STEP_MS = 50
/** A node sends about 20 Mbit/s. */
const RUNS_PER_STEP = 3_000

function runsIn(body: Body): number {
  if (body.kind !== 'election') return 0
  const { message } = body
  if (message.kind === 'invite') return message.latestWrites.length
  return 'snapshot' in message ? message.snapshot.agreed.latestWrites.length : 0
}

function runWithLimitedBandwidth(ms: number, nodes: readonly ReplicaBench[]): void {
  const senders = nodes.map((node) => ({ node, carriedRuns: 0 }))
  for (let passedMs = 0; passedMs < ms; passedMs += STEP_MS)
    for (const sender of senders) {
      const { node } = sender
      node.advance(STEP_MS)
      node.sync()
      sender.carriedRuns += RUNS_PER_STEP
      for (const { to, message } of [...node.sent]) {
        if (runsIn(message.body) > sender.carriedRuns) break
        sender.carriedRuns -= runsIn(message.body)
        node.sent.shift()
        for (const peer of nodes) if (to.includes(peer.name)) peer.receive(message.heartbeat, message.body)
      }
      if (node.sent.length === 0) sender.carriedRuns = 0
    }
}

it('a stopping voter without a disk hands over its seat after 20,000 starts', () => {
  const options = { replica: { isVolatile: true }, log: logWithPastRuns(PAST_RUNS) }
  const nodes = cluster(['a', 'b', 'c', 'd'] as const, options)
  const [a, b] = nodes
  const voters = (): readonly string[] => b.replica.voting.election.seats.holders.map(({ node }) => node).sort()
  a.agree('k')
  run(12_000, ...nodes)
  expect(voters()).toEqual(['a', 'b', 'c'])
  a.step({ kind: 'handOver', op: 9_999 })
  runWithLimitedBandwidth(20_000, nodes)
  expect(voters()).toEqual(['b', 'c', 'd'])
})
