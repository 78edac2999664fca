/**
 * Messages between candidates and voters, and the changes that voters keep on disk. `../election/README.md` has the
 * rules. Times are milliseconds by the monotonic clock of the node that a field names.
 */

import type { VectorEntries } from '../model/version-vector.ts'

/** The node that occupies a seat. A greater incarnation replaces a lesser one. */
export interface SeatHolder {
  readonly node: string
  /** HLC. No two holders of a seat have the same incarnation and the same name. */
  readonly incarnation: number
}

/** One list of voters. Its size never changes, but another node may take a seat. */
export interface Seats {
  /** Identifies the list: the time of its bootstrap, HLC, plus one for each reconfiguration since. The greater epoch wins. */
  readonly epoch: number
  /** By seat. */
  readonly holders: readonly SeatHolder[]
}

/** The value that a holder saves for its successors. States are ordered by `number`, and then by `count`. */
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
  /** The least number for a new lease. It covers the names that the voter has discarded. */
  readonly floor: number
  readonly promised: readonly Promised[]
}

/** The reply echoes these fields. */
export interface Question {
  /** The name of a lease. */
  readonly name: string
  /** The id of the call on the requesting node. */
  readonly candidate: number
  readonly attempt: AttemptId
  /** When the request was sent, by the clock of the requesting node. */
  readonly sentMs: number
}

/** A candidate asks for a vote, or a holder renews its lease. */
export interface Hold extends Question {
  readonly kind: 'hold'
  /** The hybrid time at which the candidate began to wait. Voters offer a free lease to the earliest first. */
  readonly ticket: number
  /** The greatest number in the answers so far; 0 in the first request of an attempt. */
  readonly number: number
  readonly leaseMs: number
  /** State to keep for the next holder. */
  readonly state: LeaseState | undefined
}

/** Asks a voter who holds the lease, without requesting its vote. A node that is not voting does not answer. */
export interface Query extends Question {
  readonly kind: 'query'
}

/** The answer of a voter to `hold` and `query`. */
export interface Held extends Question {
  readonly kind: 'held'
  readonly isVote: boolean
  readonly number: number
  /**
   * How much longer another candidate holds the vote. If a `hold` is refused with 0, the voter has no capacity for
   * another lease name.
   */
  readonly freeInMs: number
  /** The node of that holder. */
  readonly holder: string | undefined
  readonly state: LeaseState | undefined
  readonly seat: number
  readonly incarnation: number
  readonly seats: Seats
  /** Missing while the voter has few saved states. */
  readonly usage?: StateUsage | undefined
}

/** The saved states and the tombstones of one voter. The bytes include the names. */
export interface StateUsage {
  readonly count: number
  readonly bytes: number
  readonly deletedCount: number
  readonly deletedBytes: number
  /** The limit of `count`. It is lower while a member runs the previous release. */
  readonly countMax: number
}

/** The names that begin with `prefix` and sort after `after`. Both may be empty. */
export interface StateRange {
  readonly prefix: string
  readonly after: string
}

/** Asks a voter for its first saved states in a range. A frozen voter does not answer. */
export interface StateQuery extends StateRange {
  readonly kind: 'stateQuery'
  readonly candidate: number
  readonly attempt: AttemptId
}

export interface ListedState extends Pick<LeaseState, 'number' | 'count'> {
  readonly name: string
  /** The size of the value; `undefined` for a tombstone. */
  readonly bytes: number | undefined
}

export interface StateList {
  readonly kind: 'stateList'
  readonly candidate: number
  readonly attempt: AttemptId
  /** Sorted by name. */
  readonly states: readonly ListedState[]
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

/** Releases a vote. With a ticket, the candidate keeps its place in the queue. */
export interface Release {
  readonly kind: 'release'
  readonly name: string
  readonly candidate: number
  readonly attempt: AttemptId
  readonly ticket: number | undefined
}

/** The lease is free, and the voter has reserved it briefly for this candidate. */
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
  /** `undefined` if the sender is itself recovering. It then reports the promises on its disk, which may be incomplete. */
  readonly incarnation: number | undefined
  readonly seats: Seats
  /** As in `Promises`; `undefined` if the sender's disk has no voter state. */
  readonly floor: number | undefined
  readonly promised: readonly Promised[]
  readonly agreed?: AgreedFacts | undefined
}

/** What a voter passes on about agreed calls. */
export interface AgreedFacts {
  /** An upper bound on the ends of the timestamp ranges that it has granted (HLC). */
  readonly latestEnd: number
  /** These cover all writes that the voter has confirmed. */
  readonly latestWrites: VectorEntries
}

/** Asks a node to choose an incarnation for a seat in a list that is being bootstrapped. */
export interface Nominate {
  readonly kind: 'nominate'
  readonly epoch: number
  readonly seat: number
  /** The cluster has had voters before, which this epoch replaces. */
  readonly isAgain: boolean
  /** Whether the list is automatic. */
  readonly isAutomatic: boolean
}

/** Accepts a nomination. The incarnation is durable on the sender. */
export interface Nominated {
  readonly kind: 'nominated'
  readonly epoch: number
  readonly seat: number
  readonly incarnation: number
}

/** Withdraws the sender's answers to `membersQuery`, because it is about to name the first voters with this epoch. */
export interface Withdraw {
  readonly kind: 'withdraw'
  readonly epoch: number
}

/** The sender knows no voters, and has abandoned any selection that it had begun. */
export interface Withdrawn {
  readonly kind: 'withdrawn'
  readonly epoch: number
}

/** The voters, as far as the sender knows. */
interface SeatsKnown {
  readonly kind: 'seats'
  readonly seats: Seats
}

/** A vote that expires in at most `leftMs`. */
export interface LiveVote {
  /** `undefined` if the attempt is unknown, so that it may be any. */
  readonly attempt: AttemptId | undefined
  readonly leftMs: number
}

/** The promises about one lease name. */
export interface LeaseSnapshot extends Promised {
  /** One of these attempts may hold the lease. Without any, it is free. */
  readonly live: readonly LiveVote[]
}

/** All promises of one frozen voter, or the merged promises of a quorum. */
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
  /** The epoch of the next list. */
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

/** Gives a voter of the next list the promises with which it starts if that list is decided. */
export interface Install extends Ballot {
  readonly kind: 'install'
  readonly seat: number
  /** The current list. */
  readonly seats: Seats
  readonly snapshot: VoteSnapshot
}

/** Confirms that the promises and the sender's new incarnation are durable. */
export interface Installed extends Ballot {
  readonly kind: 'installed'
  readonly incarnation: number
}

/**
 * Whether a node can vote. `recovering`: it is asking the other voters for the promises of its seat. `silent`: it is
 * waiting for the leases of previous voters to expire. `failed`: its disk is full, or has failed permanently.
 */
export type VoteState = 'ready' | 'recovering' | 'silent' | 'failed'

/** `stopping`: the node is shutting down, and may return with its disk. `retiring`: it is leaving, or has no disk. */
export type Departure = 'staying' | 'stopping' | 'retiring'

/** Whether a list is automatic, according to the configuration saved under `number`. Ordered by epoch, and then by number. */
export interface ListMode {
  readonly epoch: number
  readonly number: number
  readonly isAutomatic: boolean
}

/** A node's report on its own availability and its view of the list. No vote depends on it. */
export interface Standing {
  readonly kind: 'standing'
  readonly vote: VoteState
  readonly departure: Departure
  readonly mode: ListMode
  readonly seats: Seats
}

/** The messages with which the voters change. */
export type ReconfigurationMessage = Invite | Accepted | SnapshotQuery | SnapshotAnswer | Install | Installed | Standing

export type ElectionMessage =
  | Hold
  | Query
  | Held
  | TokenQuery
  | TokenAnswer
  | StateQuery
  | StateList
  | Release
  | Free
  | Recall
  | Recalled
  | Nominate
  | Nominated
  | Withdraw
  | Withdrawn
  | SeatsKnown
  | ReconfigurationMessage

/** This node's incarnation and initial promises for a seat in the next list, in case that list is decided. */
export interface IncomingChange extends Ballot, Promises {
  readonly kind: 'incoming'
  readonly seat: number
  readonly incarnation: number
  /** An upper bound on the ends of the timestamp ranges that the previous voters granted (HLC). */
  readonly latestEnd: number
}

/** A logged change of this node's election state. */
export type ElectionChange =
  /** The node has accepted a nomination, and has promised nothing yet. */
  | ({ readonly kind: 'nominee'; readonly incarnation: number } & Omit<Nominate, 'kind'>)
  /** The log was corrupt, so the votes before this record may be incomplete. `damage` identifies the corruption. */
  | { readonly kind: 'distrusted'; readonly damage: number }
  /** The node has taken a seat, and starts with these promises. */
  | ({ readonly kind: 'seat'; readonly seat: number; readonly incarnation: number; readonly seats: Seats } & Promises)
  /** The voter list has changed. */
  | { readonly kind: 'seats'; readonly seats: Seats }
  | {
      readonly kind: 'vote'
      readonly name: string
      readonly number: number
      /** `undefined` if the promise was recovered from other voters, which do not report the attempt. */
      readonly attempt: AttemptId | undefined
      readonly leaseMs: number
    }
  | { readonly kind: 'state'; readonly name: string; readonly state: LeaseState }
  /** The holder has released the lease. */
  | { readonly kind: 'free'; readonly name: string; readonly attempt: AttemptId | undefined }
  | { readonly kind: 'forget'; readonly name: string; readonly floor: number }
  /** The node has no seat any more. */
  | { readonly kind: 'left' }
  /** The voter has recovered its promises, and continues under a new incarnation. */
  | { readonly kind: 'resumed'; readonly incarnation: number; readonly floor: number }
  /** The voter shut down cleanly. The holders of these seats can tell whether it has voted since. */
  | { readonly kind: 'closed'; readonly witnesses: readonly number[] }
  /** The list of this epoch has been automatic. */
  | { readonly kind: 'automatic'; readonly epoch: number }
  | IncomingChange
