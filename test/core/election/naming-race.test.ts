/** `voters set` creates no second list beside an automatic selection or the voters of former peers, and has no effect if it fails. */

import { expect, it } from 'vitest'
import { FOUND_BY_PEERS_MS } from '../../../src/core/election/base/former-peers.ts'
import { cluster, isolate } from '../clusters.ts'
import { deliverOnce, linkAll, ReplicaBench } from '../replica-bench.ts'
import { run } from './run-nodes.ts'

function votersOf({ replica }: ReplicaBench): string {
  return replica.voting.election.seats.holders.map(({ node }) => node).join(' ')
}

/** The node a has begun to select a, b and c, and this many rounds of messages have arrived since. */
function selecting(deliveries: number) {
  const all = cluster(['a', 'b', 'c', 'd'] as const)
  run(6_000, ...all)
  all[0].agree('k')
  all[0].endTurn()
  for (let round = 0; round < deliveries; round++) {
    deliverOnce(...all)
    for (const node of all) node.sync()
  }
  return all
}

it.each([0, 1, 2, 3, 4])('names voters %i deliveries after a selection began, without a second list', (deliveries) => {
  const all = selecting(deliveries)
  all[3].command({ kind: 'nameVoters', nodes: ['d'], isAgain: false })
  const lists = new Set<string>()
  // A reconfiguration would take longer than this.
  for (let round = 0; round < 5; round++) {
    for (const node of all) node.sync()
    for (const node of all) lists.add(votersOf(node))
    deliverOnce(...all)
  }
  lists.delete('')
  expect([...lists]).toHaveLength(1)
  run(3_000, ...all)
  expect(all.map(votersOf)).toEqual(['d', 'd', 'd', 'd'])
})

it('names voters without a selecting node that has died', () => {
  const [a, b, c, d] = selecting(1)
  isolate(a, b, c, d)
  d.command({ kind: 'nameVoters', nodes: ['d'], isAgain: false })
  run(7_900, b, c, d)
  expect(votersOf(b)).toBe('d')
})

/** The node a has just started with an empty disk at a known address. It has named b, which has no reason to wait. */
function namingAfterStart(): readonly [ReplicaBench, ReplicaBench] {
  const a = ReplicaBench.ready('a', { replica: { isAddressNew: false } })
  const b = ReplicaBench.ready('b')
  linkAll(a, b)
  run(500, a, b)
  a.command({ kind: 'nameVoters', nodes: ['b'], isAgain: false })
  return [a, b]
}

it('names the first voters only after former peers have had time to bring their list', () => {
  const [a, b] = namingAfterStart()
  run(FOUND_BY_PEERS_MS - 1_000, a, b)
  expect(votersOf(b)).toBe('')
  run(1_000, a, b)
  expect(votersOf(b)).toBe('b')
})

it('lets automatic voters follow the members after a `voters set` that has failed', () => {
  const [a, b] = cluster(['a', 'b'] as const)
  run(6_000, a, b)
  const op = a.command({ kind: 'nameVoters', nodes: ['a', 'b', 'c'], isAgain: false })
  run(8_500, a, b)
  expect(a.refusals).toContainEqual({ op, code: 'ERR_NO_SUCH_MEMBER' })
  a.agree('k')
  run(500, a, b)
  expect(votersOf(b)).toBe('a')
  a.command({ kind: 'leave' })
  run(3_000, a, b)
  expect(votersOf(b)).toBe('b')
})

it('keeps the voters fixed if their node is cut off before it has announced them', () => {
  const all = cluster(['a', 'b', 'c', 'd', 'e'] as const)
  const [a, b, c, d, e] = all
  run(6_000, ...all)
  const op = a.command({ kind: 'nameVoters', nodes: ['a', 'b', 'c'], isAgain: false })
  a.endTurn()
  while (votersOf(a) === '') {
    for (const node of all) node.sync()
    deliverOnce(...all)
  }
  isolate(a, b, c, d, e)
  run(6_000, ...all)
  expect([a.done.includes(op), votersOf(b)]).toEqual([true, ''])
  b.agree('k')
  run(9_000, ...all)
  linkAll(...all)
  run(10_000, ...all)
  expect(all.map(votersOf)).toEqual(all.map(() => 'a b c'))
  expect(b.replica.voting.election.hasFixedSeat).toBe(true)
})
