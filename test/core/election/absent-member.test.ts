/** The rule `lone`: a crashed member does not keep a cluster from selecting its first voters. */

import { expect, it } from 'vitest'
import { cluster, isolate } from '../clusters.ts'
import { deliverOnce, linkAll, ReplicaBench, runHeartbeats } from '../replica-bench.ts'
import { run } from './run-nodes.ts'

/** Cuts `absent` off until the others have declared it dead. */
function crash(absent: ReplicaBench, ...others: readonly ReplicaBench[]): void {
  runHeartbeats(6, absent, ...others)
  isolate(absent, ...others)
  runHeartbeats(25, ...others)
}

function start(name: string, peers: readonly ReplicaBench[], log: ReplicaBench['records'] = []): ReplicaBench {
  const node = ReplicaBench.ready(name, { log, wallMs: peers[0]?.wallMs ?? 0, randomSeed: 7 })
  for (const peer of peers) linkAll(node, peer)
  runHeartbeats(6, node, ...peers)
  return node
}

function votersAfterCall(caller: ReplicaBench, ...others: readonly ReplicaBench[]): readonly string[] {
  caller.agree('k')
  run(3_000, caller, ...others)
  return caller.replica.election.seats.holders.map(({ node }) => node)
}

it('selects voters after a node has replaced the crashed one under a new name', () => {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const)
  crash(a, b, c)
  const d = start('d', [b, c])
  expect(votersAfterCall(b, c, d)).toHaveLength(3)
})

it('selects voters for a call at the new node, which has never met the crashed one', () => {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const)
  crash(c, a, b)
  const d = start('d', [a, b])
  expect(votersAfterCall(d, a, b)).toHaveLength(3)
})

it('selects voters after another member has restarted', () => {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const)
  crash(c, a, b)
  a.unlink(b)
  const restarted = start('b', [a], b.records)
  expect(votersAfterCall(restarted, a)).toHaveLength(3)
})

it('selects none if the absent member knew only one other, since its side may have grown too', () => {
  const [a, b] = cluster(['a', 'b'] as const)
  crash(b, a)
  const c = start('c', [a])
  const d = start('d', [a, c])
  expect(votersAfterCall(a, c, d)).toEqual([])
})

it('selects none if a member was nominated, since the absent one may have a list', () => {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const)
  runHeartbeats(6, a, b, c)
  c.command({ kind: 'nameVoters', nodes: ['a', 'b', 'c'], isAgain: false })
  deliverOnce(c, b)
  isolate(c, a, b)
  runHeartbeats(25, a, b)
  const d = start('d', [a, b])
  expect(votersAfterCall(a, b, d)).toEqual([])
})
