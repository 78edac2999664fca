/**
 * Messages between candidates and voters, and the changes that voters keep on disk. `../election/README.md` has the
 * rules. Times are milliseconds by the monotonic clock of the node that a field names.
 */

import type { VectorEntries } from '../model/version-vector.ts'

/** The node that has a seat, under an incarnation. A later incarnation replaces an earlier one. */
export interface SeatHolder {
  readonly node: string
  /** HLC. No two holders of a seat have the same incarnation and the same name. */
  readonly incarnation: number
}

/** One list of voters. Its size never changes, but another node may take a seat. */
export interface Seats {
  /**
   * Identifies the list: the time of the command that named the voters, HLC, plus one for each reconfiguration since. A
   * later epoch replaces an earlier one.
   */
  readonly epoch: number
  /** By seat. */
  readonly holders: readonly SeatHolder[]
}

/** A value that a holder leaves for the next one. The greater number, then the greater count, is the newer state. */
export interface LeaseState {
  readonly number: number
  readonly count: number
  readonly value: Uint8Array
}

/** Identifies one attempt of one candidate: a random number below 2^48. */
export type AttemptId = number

/** The promises of a voter about one lease name. */
export interface Promised {
  readonly name: string
  readonly number: number
  readonly leaseMs: number
  readonly state: LeaseState | undefined
}

/** Everything that a voter has promised. */
export interface Promises {
  /** The greatest number of the names that the voter has forgotten. */
  readonly floor: number
  readonly promised: readonly Promised[]
}

/** The answer repeats these fields. */
export interface Question {
  /** The name of a lease. */
  readonly name: string
  /** The number of the asking call at its node. */
  readonly candidate: number
  readonly attempt: AttemptId
  /** By the clock of the asking node. */
  readonly sentMs: number
}

/** A candidate asks for a vote, or a holder renews its lease. */
export interface Hold extends Question {
  readonly kind: 'hold'
  /** The hybrid time at which the candidate began to wait. Voters offer a free lease to the earliest first. */
  readonly ticket: number
  /** The greatest number in the answers so far; 0 in the first question of an attempt. */
  readonly number: number
  readonly leaseMs: number
  /** State to keep for the next holder. */
  readonly state: LeaseState | undefined
}

/** Asks a voter who holds the lease, and for no vote. A node that does not vote gives no answer. */
export interface Query extends Question {
  readonly kind: 'query'
}

/** The answer of a voter to `hold` and `query`. */
export interface Held extends Question {
  readonly kind: 'held'
  readonly isVote: boolean
  readonly number: number
  /**
   * For how long the voter is with another holder. A voter that refuses its vote although the lease is free has no room
   * for a further name.
   */
  readonly freeInMs: number
  /** The node of that holder. */
  readonly holder: string | undefined
  readonly state: LeaseState | undefined
  readonly seat: number
  readonly incarnation: number
  readonly seats: Seats
}

/** Asks the node of a holder for its token, because the numbers of the voters may have risen since. */
export interface TokenQuery extends Question {
  readonly kind: 'tokenQuery'
}

export interface TokenAnswer extends Question {
  readonly kind: 'token'
  readonly token: number
  /** The node that answers. */
  readonly holder: string
  readonly seats: Seats
}

/** The candidate gives its vote back. With a ticket it keeps its place in the queue. */
export interface Release {
  readonly kind: 'release'
  readonly name: string
  readonly candidate: number
  readonly attempt: AttemptId
  readonly ticket: number | undefined
}

/** The lease is free, and the voter keeps it for this candidate for a moment. */
interface Free {
  readonly kind: 'free'
  readonly name: string
  readonly candidate: number
  readonly seat: number
}

/** A node that takes a seat, or returns to it, asks the other voters for everything that the seat may have promised. */
export interface Recall {
  readonly kind: 'recall'
  readonly seat: number
  readonly incarnation: number
}

export interface Recalled {
  readonly kind: 'recalled'
  /** The incarnation of the node that asked. */
  readonly forIncarnation: number
  readonly seat: number
  /** `undefined` if the sender does not vote now: it tells what its disk holds, which may be too little. */
  readonly incarnation: number | undefined
  readonly seats: Seats
  /** The greatest number of the names that the voter has forgotten; `undefined` if its disk holds nothing of a voter. */
  readonly floor: number | undefined
  readonly promised: readonly Promised[]
  /** Only between nodes with the feature `agree`. */
  readonly agreed?: AgreedFacts | undefined
}

/** The knowledge of a voter about agreed calls. */
export interface AgreedFacts {
  /** No range that it has granted ends later, HLC. */
  readonly latestEnd: number
  /** They cover all writes that it has confirmed. */
  readonly latestWrites: VectorEntries
}

/** An operator or the cluster names the voters: each node in the list shall draw an incarnation. */
export interface Nominate {
  readonly kind: 'nominate'
  readonly epoch: number
  readonly seat: number
  /** The cluster has had voters before, which this epoch replaces. */
  readonly isAgain: boolean
  /** The cluster names its first voters itself. Only nodes with the feature `reconfigure` are told. */
  readonly isAutomatic: boolean
}

/** The incarnation is on the disk of the sender. */
export interface Nominated {
  readonly kind: 'nominated'
  readonly epoch: number
  readonly seat: number
  readonly incarnation: number
}

/** The voters, as far as the sender knows. */
interface SeatsKnown {
  readonly kind: 'seats'
  readonly seats: Seats
}

/** A vote that counts for at most `leftMs` more. */
export interface LiveVote {
  /** `undefined`: it may be for any attempt. */
  readonly attempt: AttemptId | undefined
  readonly leftMs: number
}

/** The promises about one lease name. */
export interface LeaseSnapshot extends Promised {
  /** One of these attempts may hold the lease. Without any, it is free. */
  readonly live: readonly LiveVote[]
}

/** Everything that a frozen voter has promised, or a majority of them together. */
export interface VoteSnapshot {
  readonly floor: number
  readonly leases: readonly LeaseSnapshot[]
  readonly agreed: AgreedFacts
}

/** Asks a node whether it could vote in the next list. It answers when its disk has these writes. */
export interface Invite {
  readonly kind: 'invite'
  readonly latestWrites: VectorEntries
}

interface Accepted {
  readonly kind: 'accepted'
}

/** Identifies one attempt to replace a list. */
export interface Ballot {
  /** That of the next list. */
  readonly epoch: number
  /** The number of the lease `hearsay/voters` under which the voters were frozen. */
  readonly ballot: number
}

/** Asks a frozen voter for its promises. */
export interface SnapshotQuery extends Ballot {
  readonly kind: 'snapshotQuery'
}

export interface SnapshotAnswer extends Ballot {
  readonly kind: 'snapshot'
  readonly incarnation: number
  readonly seats: Seats
  readonly snapshot: VoteSnapshot
}

/** The receiver shall begin with these promises if the next list comes to exist. */
export interface Install extends Ballot {
  readonly kind: 'install'
  readonly seat: number
  /** The present list. */
  readonly seats: Seats
  readonly snapshot: VoteSnapshot
}

/** The disk of the sender holds the promises, and the incarnation that it has drawn. */
export interface Installed extends Ballot {
  readonly kind: 'installed'
  readonly incarnation: number
}

/**
 * Whether a node can vote. `recovering`: it has a seat, and asks the other voters for its promises. `silent`: it waits
 * until the leases of former voters are over. `failed`: its disk has failed for good.
 */
export type VoteState = 'ready' | 'recovering' | 'silent' | 'failed'

/** `stopping`: the node stops, and may return with its disk. `retiring`: it leaves, or stops without a disk. */
export type Departure = 'staying' | 'stopping' | 'retiring'

/** Whether a list is automatic, by the configuration that was saved under this number. The greater epoch, then number, wins. */
export interface ListMode {
  readonly epoch: number
  readonly number: number
  readonly isAutomatic: boolean
}

/** What a node tells its peers about itself and the list. It grants nothing. */
export interface Standing {
  readonly kind: 'standing'
  readonly vote: VoteState
  readonly departure: Departure
  readonly mode: ListMode
  readonly seats: Seats
}

/** Only nodes with the feature `reconfigure` get these. */
export type ReconfigurationMessage = Invite | Accepted | SnapshotQuery | SnapshotAnswer | Install | Installed | Standing

export type ElectionMessage =
  | Hold
  | Query
  | Held
  | TokenQuery
  | TokenAnswer
  | Release
  | Free
  | Recall
  | Recalled
  | Nominate
  | Nominated
  | SeatsKnown
  | ReconfigurationMessage

/** The node has drawn an incarnation for a seat in the next list, and begins with these promises if that list comes to exist. */
export interface IncomingChange extends Ballot, Promises {
  readonly kind: 'incoming'
  readonly seat: number
  readonly incarnation: number
  /** No range of the former voters ends later, HLC. */
  readonly latestEnd: number
}

/** A change of the facts that a node keeps as a voter. */
export type ElectionChange =
  /** The node has drawn an incarnation for an epoch, and has promised nothing yet. */
  | ({ readonly kind: 'nominee'; readonly incarnation: number } & Omit<Nominate, 'kind'>)
  /** The log was damaged, so the votes before this record do not count. `damage`: a number that identifies the damage. */
  | { readonly kind: 'distrusted'; readonly damage: number }
  /** The node has a vote, and begins with these promises. */
  | ({ readonly kind: 'seat'; readonly seat: number; readonly incarnation: number; readonly seats: Seats } & Promises)
  /** Another node has taken a seat, or the voters are others. */
  | { readonly kind: 'seats'; readonly seats: Seats }
  | {
      readonly kind: 'vote'
      readonly name: string
      readonly number: number
      /** `undefined`: the voter has the promise from others, and does not know whose it is. */
      readonly attempt: AttemptId | undefined
      readonly leaseMs: number
    }
  | { readonly kind: 'state'; readonly name: string; readonly state: LeaseState }
  /** The holder has released the lease. */
  | { readonly kind: 'free'; readonly name: string; readonly attempt: AttemptId | undefined }
  | { readonly kind: 'forget'; readonly name: string; readonly floor: number }
  /** The node has no seat any more. */
  | { readonly kind: 'left' }
  /** The voter is sure of its promises, and votes under another incarnation from now on. */
  | { readonly kind: 'resumed'; readonly incarnation: number; readonly floor: number }
  /** The voter has stopped in good order. The holders of these seats can tell whether it has voted since. */
  | { readonly kind: 'closed'; readonly witnesses: readonly number[] }
  /** The list of this epoch has been automatic. */
  | { readonly kind: 'automatic'; readonly epoch: number }
  | IncomingChange
