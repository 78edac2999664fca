/** A sweep pauses all leases, so voters start one only if it is needed, and do not soon repeat one that has failed. */

import { expect, it, vi } from 'vitest'
import { TOMBSTONE } from '../../../src/core/election/base/deleted-state.ts'
import { PREVIOUS_RELEASE } from '../../../src/core/protocol/release.ts'
import type { ReplicaBench } from '../replica-bench.ts'
import { run } from './run-nodes.ts'
import { statesOf, threeVotersWith } from './stocked-voters.ts'

/** By then only the first voter has begun a sweep. */
const FIRST_SWEEP_MS = 69_000
const SWEPT_MS = 90_000

function deletedAt(voter: ReplicaBench): number | undefined {
  return voter.replica.voting.election.nameReport(voter)?.deleted
}

it.each([
  { count: 100, left: 100 },
  { count: 5_000, left: 0 },
])('keeps $left of $count tombstones', ({ count, left }) => {
  const voters = threeVotersWith(statesOf(count, TOMBSTONE))
  run(SWEPT_MS, ...voters)
  expect(deletedAt(voters[0])).toBe(left)
})

it('does not freeze the voters if a next one of the previous release cannot decode their promises', () => {
  const [a, b, c] = threeVotersWith(statesOf(5_251, TOMBSTONE))
  for (const voter of [a, c]) {
    voter.unlink(b)
    voter.link(b)
    voter.step({ kind: 'linkUp', peer: 'b', heartbeat: b.replica.heartbeat, release: PREVIOUS_RELEASE })
  }
  const step = vi.spyOn(b, 'step')
  run(FIRST_SWEEP_MS, a, b, c)
  const bodies = step.mock.calls.flatMap(([input]) => (input.kind === 'message' ? input.message.body : []))
  const kinds = new Set(bodies.flatMap((body) => (body.kind === 'election' ? body.message.kind : [])))
  expect(kinds).toContain('hold')
  expect(kinds).not.toContain('snapshotQuery')
})

/** The voters after a sweep whose snapshots were lost. */
function afterFailedSweep(): ReturnType<typeof threeVotersWith> {
  const voters = threeVotersWith(statesOf(5_000, TOMBSTONE))
  let isLosing = true
  for (const voter of voters) {
    const step = voter.step.bind(voter)
    voter.step = (input) => {
      const body = input.kind === 'message' ? input.message.body : undefined
      const isQuery = body?.kind === 'election' && body.message.kind === 'snapshotQuery'
      if (!(isLosing && isQuery)) step(input)
    }
  }
  run(SWEPT_MS, ...voters)
  isLosing = false
  return voters
}

it('repeats a sweep that has frozen the voters in vain only after ten minutes', () => {
  const voters = afterFailedSweep()
  run(500_000, ...voters)
  expect(deletedAt(voters[0])).toBe(5_000)
  run(100_000, ...voters)
  expect(deletedAt(voters[0])).toBe(0)
})
