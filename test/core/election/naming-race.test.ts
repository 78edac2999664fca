/** `voters set` and an automatic selection that overlap create only one first list. */

import { expect, it } from 'vitest'
import { cluster, isolate } from '../clusters.ts'
import { deliverOnce, type ReplicaBench } from '../replica-bench.ts'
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
