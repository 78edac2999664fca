/** The rule `lone`: a crashed member does not keep a cluster from selecting its first voters. */

import { expect, it, vi } from 'vitest'
import { cluster, isolate, runAlone } from '../clusters.ts'
import { deliverAll, deliverOnce, linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'
import { run } from './run-nodes.ts'

/** Cuts `absent` off until the others have declared it dead. */
function crash(absent: ReplicaBench, ...others: readonly ReplicaBench[]): void {
  runHeartbeats(6, absent, ...others)
  isolate(absent, ...others)
  runHeartbeats(25, ...others)
}

function start(name: string, peers: readonly ReplicaBench[], randomSeed = 7): ReplicaBench {
  const node = ReplicaBench.ready(name, { wallMs: peers[0]?.wallMs ?? 0, randomSeed })
  for (const peer of peers) linkAll(node, peer)
  runHeartbeats(6, node, ...peers)
  return node
}

function votersAfterCall(caller: ReplicaBench, ...others: readonly ReplicaBench[]): readonly string[] {
  caller.agree('k')
  run(3_000, caller, ...others)
  return caller.replica.voting.election.seats.holders.map(({ node }) => node)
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

it('selects none after another member has restarted, since it may have lost the voters with its disk', () => {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const)
  crash(c, a, b)
  a.unlink(b)
  const restarted = start('b', [a])
  expect(votersAfterCall(a, restarted)).toEqual([])
})

/** While x was cut off, the node a joined, and m selected voters with it. Then m and a vanished, before y got the list. */
function loseSelectedNewcomer(): Readonly<Record<'x' | 'y', ReplicaBench>> {
  const [m, x, y] = cluster(['m', 'x', 'y'] as const)
  crash(x, m, y)
  const a = start('a', [m, y])
  m.agree('k')
  while (!m.replica.voting.election.isNaming) deliverOnce(m, a, y)
  isolate(y, m, a)
  run(1_000, m, a)
  expect(m.replica.voting.election.hasVoters).toBe(true)
  runAlone(52, x)
  runAlone(21, y)
  return { x, y }
}

it('selects none after a newcomer has lost its disk, although only one member ever saw it', () => {
  const { x, y } = loseSelectedNewcomer()
  linkAll(x, y)
  const restarted = start('a', [x, y], 9)
  expect(votersAfterCall(x, y, restarted)).toEqual([])
})

it('selects none if that member answers before it notices the restart', () => {
  const { x, y } = loseSelectedNewcomer()
  const restarted = ReplicaBench.ready('a', { wallMs: x.wallMs, randomSeed: 9 })
  for (const node of [x, y, restarted]) {
    runAlone(20, node)
    // The next heartbeats then fall between the two answers.
    run(600, node)
    node.sent = []
  }
  linkAll(x, y)
  linkAll(x, restarted)
  x.agree('k')
  const delayed = x.sent.filter(({ to }) => to.includes('a'))
  deliverAll(x, y)
  linkAll(y, restarted)
  run(800, x, y, restarted)
  x.sent.push(...delayed)
  run(3_000, x, y, restarted)
  expect(x.replica.voting.election.hasVoters).toBe(false)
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

/** Node a is cut off from b and c, and two nodes have joined it. Then c begins to select the voters a, b and c. */
function splitWhileSelecting() {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const)
  runHeartbeats(6, a, b, c)
  isolate(a, b, c)
  runHeartbeats(25, a)
  runHeartbeats(25, b, c)
  const a1 = start('a1', [a])
  const a2 = start('a2', [a, a1], 8)
  runHeartbeats(12, b, c)
  c.agree('k')
  const queries = c.sent.filter(({ message }) => message.body.kind === 'agreement')
  while (!c.replica.voting.election.isNaming) deliverOnce(b, c)
  return { a, b, c, side: [a, a1, a2], queries }
}

it('selects none if a member was nominated, even if that member still reaches the absent one', () => {
  const { a, b, c, side } = splitWhileSelecting()
  deliverOnce(b, c)
  expect(b.replica.voting.election.wasNominated).toBe(true)
  // The heartbeats that b passes on would end the verdict, and a would then simply wait for c.
  vi.spyOn(b.replica.membership.memberGossip, 'updatesFor').mockReturnValue([])
  for (const node of side) linkAll(b, node)
  a.agree('k')
  run(1_500, b, ...side)
  expect(a.replica.membership.members.get('c')?.status).toBe('dead')
  expect(a.replica.voting.election.wasNominated).toBe(false)
})

it.each([
  ['', false],
  [', even behind a copy of the query', true],
])('refuses a nomination that was selected from an earlier membership%s', (_, isQueryRepeated) => {
  const { b, c, side, queries } = splitWhileSelecting()
  const nominations = c.sent.splice(0)
  for (const node of side) linkAll(b, node)
  deliverAll(b, ...side)
  c.sent.push(...(isQueryRepeated ? queries : []), ...nominations)
  deliverOnce(b, c)
  expect(b.replica.voting.election.wasNominated).toBe(false)
})

/** A link opens and breaks again, so that each side receives only the other's hello. */
function exchangeHellos(one: ReplicaBench, other: ReplicaBench): void {
  linkAll(one, other)
  unlinkAll(one, other)
}

it('selects none if only the hello of an absent member with voters has arrived', () => {
  const [m, x, y] = cluster(['m', 'x', 'y'] as const)
  runHeartbeats(6, m, x, y)
  m.agree('k')
  while (!m.replica.voting.election.hasVoters) {
    for (const node of [m, x, y]) node.sync()
    deliverOnce(m, x, y)
  }
  unlinkAll(m, x, y)
  const restarted = ReplicaBench.ready('y', { wallMs: x.wallMs, randomSeed: 9 })
  linkAll(x, restarted)
  const runApart = (ms: number): void => {
    run(ms, x, restarted)
    run(ms, m)
  }
  // The first hello tells m of the restart, and the second one shows that m now has the same view as the others.
  for (let hellos = 0; hellos < 2; hellos++) {
    runApart(3_000)
    exchangeHellos(m, restarted)
  }
  runApart(25_000)
  expect(x.replica.membership.members.get('m')?.heartbeat.viewHash).toBe(x.replica.heartbeat.viewHash)
  expect(votersAfterCall(x, restarted)).toEqual([])
})

it('answers a restarted node after a late query of its former run', () => {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const)
  runHeartbeats(6, a, b, c)
  a.agree('k')
  const late = a.sent.filter(({ to, message }) => to.includes('b') && message.body.kind === 'agreement')
  isolate(a, b, c)
  const restarted = start('a', [b, c], 1)
  for (const { message } of late) b.step({ kind: 'message', from: 'a', message })
  expect(late).not.toEqual([])
  expect(votersAfterCall(restarted, b, c)).toHaveLength(3)
})
