/** The promises of a seat with many saved states reach other nodes without flooding them, or breaking their links. */

import { expect, it } from 'vitest'
import { TOMBSTONE } from '../../../src/core/election/base/deleted-state.ts'
import type { ElectionMessage, Promised } from '../../../src/core/protocol/election-message.ts'
import { PREVIOUS_RELEASE, RELEASE } from '../../../src/core/protocol/release.ts'
import type { ReplicaBench } from '../replica-bench.ts'
import { statesOf, threeVotersWith } from './stocked-voters.ts'

/** The voters a and b of three, which have these promises. To a, b seems to run the given release. */
function votersWith(promised: readonly Promised[], release = RELEASE): readonly [ReplicaBench, ReplicaBench] {
  const [a, b] = threeVotersWith(promised)
  a.unlink(b)
  a.step({ kind: 'linkUp', peer: 'b', heartbeat: b.replica.heartbeat, release })
  a.sent = []
  return [a, b]
}

function answersTo(voter: ReplicaBench, sender: ReplicaBench, message: ElectionMessage): ElectionMessage[] {
  voter.sent = []
  voter.receive(sender, { kind: 'election', message })
  voter.sync()
  const answers = voter.bodies('election').map((body) => body.message)
  return answers.filter(({ kind }) => kind === 'recalled' || kind === 'held')
}

function recallOf({ replica, name }: ReplicaBench): ElectionMessage {
  const { holders } = replica.voting.election.seats
  const seat = holders.findIndex(({ node }) => node === name)
  return { kind: 'recall', seat, incarnation: holders[seat]?.incarnation ?? 0 }
}

function holdOf(name: string): ElectionMessage {
  const attempt = { candidate: 1, attempt: 7, ticket: 0, number: 0, sentMs: 0 }
  return { kind: 'hold', name, ...attempt, leaseMs: 2_000, state: undefined }
}

const ONE = Buffer.from('1')

it('does not repeat a large answer while it may be on its way', () => {
  const [a, b] = votersWith(statesOf(100, new Uint8Array(4_096)))
  expect(answersTo(a, b, recallOf(b))).toHaveLength(1)
  a.advance(1_000)
  expect(answersTo(a, b, recallOf(b))).toEqual([])
})

it('repeats a large answer on a new link', () => {
  const [a, b] = votersWith(statesOf(100, new Uint8Array(4_096)))
  answersTo(a, b, recallOf(b))
  a.unlink(b)
  a.link(b)
  expect(answersTo(a, b, recallOf(b))).toHaveLength(1)
})

it('does not send the previous release more promises than it decodes', () => {
  const [a, b] = votersWith(statesOf(5_251, ONE), PREVIOUS_RELEASE)
  expect(answersTo(a, b, recallOf(b))).toEqual([])
})

it('does not send its usage to the previous release', () => {
  const [a, b] = votersWith(statesOf(750, ONE), PREVIOUS_RELEASE)
  const [answer] = answersTo(a, b, holdOf('job/1'))
  expect(answer).toMatchObject({ isVote: true })
  expect(answer).not.toHaveProperty('usage')
})

it('gives the previous release no vote for a new name when the states are full, since it would save regardless', () => {
  const [a, b] = votersWith(statesOf(750, ONE), PREVIOUS_RELEASE)
  expect(answersTo(a, b, holdOf('new'))).toMatchObject([{ isVote: false, freeInMs: 0 }])
})

it('does not show a tombstone to the previous release', () => {
  const [a, b] = votersWith(statesOf(1, TOMBSTONE), PREVIOUS_RELEASE)
  expect(answersTo(a, b, holdOf('job/0'))).toMatchObject([{ isVote: false, state: undefined }])
})

it('holds the lease of the voters for longer, since its renewals queue behind large snapshots', () => {
  const [a] = votersWith(statesOf(1_000, new Uint8Array(4_096)))
  a.command({ kind: 'autoVoters' })
  const holds = a.bodies('election').flatMap(({ message }) => (message.kind === 'hold' ? message : []))
  expect(holds[0]?.leaseMs).toBeGreaterThan(3_000)
})
