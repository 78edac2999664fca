/** A node that crashes after it has accepted a seat votes after its restart, even if it had not yet seen the list. */

import { describe, expect, it } from 'vitest'
import { cluster, isolate } from '../clusters.ts'
import { deliverOnce, linkAll, ReplicaBench } from '../replica-bench.ts'
import { run } from './run-nodes.ts'

const SET = { kind: 'nameVoters', nodes: ['a', 'b', 'd'], isAgain: false } as const

function isVoting({ replica, monoMs }: ReplicaBench): boolean {
  return replica.voting.election.votingIncarnation(monoMs) !== undefined
}

/** Delivers rounds of messages until the condition holds. */
function deliverUntil(isDone: () => boolean, nodes: readonly ReplicaBench[]): void {
  for (let round = 0; !isDone(); round++) {
    expect(round, 'rounds of messages').toBeLessThan(100)
    for (const node of nodes) node.advance(50)
    for (const node of nodes) node.sync()
    deliverOnce(...nodes)
  }
}

describe.each([
  { list: 'the first list', hasVoters: false },
  { list: 'the list after a reconfiguration', hasVoters: true },
])('a voter of $list', ({ hasVoters }) => {
  it.each([
    { when: 'before it learns of the list', hasLearned: false, trustDisk: false },
    { when: 'before it learns of the list, and trusts its disk', hasLearned: false, trustDisk: true },
    { when: 'just after it has learned of the list', hasLearned: true, trustDisk: false },
  ])('votes if it restarts $when', ({ hasLearned, trustDisk }) => {
    const nodes = cluster(['a', 'b', 'c', 'd'] as const)
    const [a, b, c, d] = nodes
    if (hasVoters) a.agree('k')
    run(1_000, ...nodes)
    expect(a.replica.voting.isVoter('c')).toBe(hasVoters)
    a.command(SET)
    deliverUntil(() => (hasLearned ? d : a).replica.voting.isVoter('d'), nodes)
    expect(d.replica.voting.isVoter('d')).toBe(hasLearned)
    isolate(d, a, b, c)
    const restarted = ReplicaBench.ready('d', { log: d.records, wallMs: d.wallMs, replica: { trustDisk } })
    linkAll(a, b, c, restarted)
    run(2_000, a, b, c, restarted)
    expect(isVoting(restarted)).toBe(true)
  })
})
