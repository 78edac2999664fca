/** A sweep pauses all leases, so voters start one only if it is needed, and do not soon repeat one that has failed. */

import { expect, it } from 'vitest'
import { TOMBSTONE } from '../../../src/core/election/base/deleted-state.ts'
import type { ReplicaBench } from '../replica-bench.ts'
import { run } from './run-nodes.ts'
import { statesOf, threeVotersWith } from './stocked-voters.ts'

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
