/** A node that replaces a voter waits for the leases of earlier voters only if the other voters still do. */

import { expect, it } from 'vitest'
import { cluster } from '../clusters.ts'
import type { ReplicaBench } from '../replica-bench.ts'
import { run } from './run-nodes.ts'

const SET = { kind: 'nameVoters', nodes: ['a', 'b', 'c'], isAgain: false } as const
const REPLACE = { kind: 'replaceVoter', former: 'c', next: 'd' } as const

function isVoting({ replica, monoMs }: ReplicaBench): boolean {
  return replica.voting.election.votingIncarnation(monoMs) !== undefined
}

function loggedEpochs({ records }: ReplicaBench): ReadonlySet<number> {
  const changes = records.flatMap((record) => (record.kind === 'election' ? [record.change] : []))
  return new Set(changes.flatMap((change) => (change.kind === 'seats' ? [change.seats.epoch] : [])))
}

it('votes at once after two nodes have named the first voters concurrently', () => {
  const all = cluster(['a', 'b', 'c', 'd'] as const)
  const [a, b, , d] = all
  b.wallMs += 5
  a.command(SET)
  b.command(SET)
  run(500, ...all)
  expect(loggedEpochs(d).size).toBe(2)
  a.command(REPLACE)
  run(1_000, ...all)
  expect(isVoting(d)).toBe(true)
})

it('gets no seat while the voters wait for old leases after `voters set --again`', () => {
  const all = cluster(['a', 'b', 'c', 'd'] as const)
  const [a, , , d] = all
  a.command(SET)
  run(500, ...all)
  a.command({ ...SET, isAgain: true })
  run(500, ...all)
  const op = a.command(REPLACE)
  run(9_000, ...all)
  expect(a.refusals).toContainEqual({ op, code: 'ERR_NO_MAJORITY' })
  expect(d.replica.voting.isVoter('d')).toBe(false)
})
