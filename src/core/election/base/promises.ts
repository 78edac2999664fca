/** Merges the promises of several voters, for the recovery of a seat and for a reconfiguration. */

import { invariant } from '../../errors.ts'
import type { OriginId } from '../../model/origin.ts'
import type { VectorEntries } from '../../model/version-vector.ts'
import type { AttemptId, LeaseState, LiveVote, Promised, VoteSnapshot } from '../../protocol/election-message.ts'

/**
 * The maximum number of possible holders that a snapshot lists for one lease. With more, the holder is treated as
 * unknown.
 */
export const RIVALS_MAX = 7

/** By the name of the lease. */
export type Tombstones = ReadonlyMap<string, LeaseState>

type Versioned = Pick<LeaseState, 'number' | 'count'>

export function isNewer(state: Versioned, other: Versioned | undefined): boolean {
  if (other === undefined) return true
  return state.number !== other.number ? state.number > other.number : state.count > other.count
}

/** For each name: the greatest number, the longest lease time and the newest state. */
export function mergePromises(all: readonly Promised[]): Promised[] {
  const byName = new Map<string, Promised>()
  for (const one of all) {
    const known = byName.get(one.name) ?? one
    const hasNewerState = one.state !== undefined && isNewer(one.state, known.state)
    byName.set(one.name, {
      name: one.name,
      number: Math.max(known.number, one.number),
      leaseMs: Math.max(known.leaseMs, one.leaseMs),
      state: hasNewerState ? one.state : known.state,
    })
  }
  return [...byName.values()]
}

/** Returns the initial state of the next list. Each snapshot is from a different voter of a list with `voterCount` seats. */
export function mergeSnapshots(snapshots: readonly VoteSnapshot[], voterCount: number): VoteSnapshot {
  const quorumSize = Math.floor(voterCount / 2) + 1
  invariant(snapshots.length >= quorumSize, 'the next list begins with the promises of a majority')
  const floor = Math.max(...snapshots.map((snapshot) => snapshot.floor))
  const all = snapshots.flatMap(({ leases }) => leases)
  const votesByName = new Map<string, (readonly LiveVote[])[]>()
  for (const { name, live } of all) votesByName.set(name, [...(votesByName.get(name) ?? []), live])
  // A voter without a snapshot may have voted for any attempt.
  const votesNeeded = quorumSize - (voterCount - snapshots.length)
  const leases = mergePromises(all).map((promised) => {
    const live = possibleHolders(votesByName.get(promised.name) ?? [], votesNeeded)
    // Give a live attempt a new number: if it has not won yet, the greatest number may be an earlier holder's token.
    const number = Math.max(promised.number, floor) + (live.length > 0 ? 1 : 0)
    return { ...promised, number, live }
  })
  const latestEnd = Math.max(...snapshots.map(({ agreed }) => agreed.latestEnd))
  const latestWrites = mergeVectors(snapshots.map(({ agreed }) => agreed.latestWrites))
  return { floor, leases, agreed: { latestEnd, latestWrites } }
}

/**
 * The rule `sweep`: the next voters all start from this snapshot, and no disk of an earlier list counts any more. So nobody
 * has the deleted states, and their tombstones are not needed.
 */
export function withoutTombstones(snapshot: VoteSnapshot, swept: Tombstones | undefined): VoteSnapshot {
  let { floor } = snapshot
  const leases = snapshot.leases.flatMap((lease) => {
    const tombstone = swept?.get(lease.name)
    const isSwept = tombstone !== undefined && lease.state !== undefined && !isNewer(lease.state, tombstone)
    if (!isSwept) return lease
    if (lease.live.length > 0) return { ...lease, state: undefined }
    // The rule `floor`.
    floor = Math.max(floor, lease.number)
    return []
  })
  return { ...snapshot, floor, leases }
}

/** The rule `holder`: an attempt may hold the lease if `votesNeeded` voters support it. `byVoter` has their unexpired votes. */
function possibleHolders(byVoter: readonly (readonly LiveVote[])[], votesNeeded: number): readonly LiveVote[] {
  const attempts = new Set<AttemptId | undefined>(byVoter.flat().map(({ attempt }) => attempt))
  const possible = [...attempts].flatMap((attempt) => {
    const mayBeFor = (vote: LiveVote): boolean => vote.attempt === attempt || vote.attempt === undefined
    const supporters = byVoter.filter((votes) => votes.some(mayBeFor))
    return supporters.length >= votesNeeded ? { attempt, leftMs: longestOf(byVoter.flat().filter(mayBeFor)) } : []
  })
  return possible.length > RIVALS_MAX ? [{ attempt: undefined, leftMs: longestOf(possible) }] : possible
}

function longestOf(votes: readonly LiveVote[]): number {
  return Math.max(...votes.map(({ leftMs }) => leftMs))
}

function mergeVectors(vectors: readonly VectorEntries[]): VectorEntries {
  const joined = new Map<OriginId, number>()
  for (const [origin, time] of vectors.flat()) joined.set(origin, Math.max(joined.get(origin) ?? 0, time))
  return [...joined]
}
