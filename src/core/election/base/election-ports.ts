/** The access of voters and candidates to their node, and the limits of leases. */

import type { ReplicaContext } from '../../context/replica-context.ts'
import type { FeatureSupport } from '../../membership/feature-support.ts'
import type { AgreedFacts, ElectionChange, ElectionMessage } from '../../protocol/election-message.ts'
import type { MemberStatus } from '../../protocol/message.ts'
import type { Now } from '../../protocol/step.ts'
import type { FormerPeers } from './former-peers.ts'
import type { VoterList } from './voter-list.ts'

/** What this node has learned from the hellos of its peers. */
export interface PeerFacts {
  readonly featureSupport: Pick<FeatureSupport, 'has' | 'lacks'>
  /** Whether the member, or this node, keeps nothing on disk. */
  isVolatile(name: string): boolean
}

export interface ElectionPorts extends PeerFacts {
  /** The name of this node. */
  readonly self: string
  readonly node: ReplicaContext
  /** Only `Election` changes the list, because other nodes and the disk must learn of each change. */
  readonly voters: Omit<VoterList, 'replay' | 'distrusted' | 'replaced' | 'learned'>
  readonly ranges: SeatRanges
  readonly formerPeers: Pick<FormerPeers, 'mayStillArrive'>
  /** Logs the change, and returns the index of its record. */
  append(change: ElectionChange): number
  send(to: string, message: ElectionMessage): void
  /** Sends the message to the node that currently has the seat, if the seat still exists. */
  sendToSeat(seat: number, message: ElectionMessage): void
  /** Sends the message when the disk holds the log up to this index. */
  sendAfter(index: number, to: string, message: ElectionMessage): void
  /** Calls back when the disk holds the log up to this index. */
  afterDisk(index: number, call: (now: Now) => void): void
  /** A random number below 2^48. */
  randomId(): number
  /** A new timestamp, HLC. */
  timestamp(now: Now): number
  /** `undefined`: the name is no member. This node is alive. */
  statusOf(name: string): MemberStatus | undefined
}

/** The part of agreed calls that a seat hands on to its next holder. */
export interface SeatRanges {
  /** The facts for a node that takes a seat; `undefined` if that node has an older version. */
  factsFor(peer: string): AgreedFacts | undefined
  /** No range that this node has granted ends later, HLC. It visits all ranges. */
  exactEnd(): number
  /** This node takes a seat, whose ranges may end up to this time. */
  assume(end: number): void
}

/**
 * A voter waits so much longer than the holder believes, because both judge by clocks of their own: these may differ by
 * 4.7 % from true time.
 */
export const VOTER_MARGIN = 1.1
/** The shortest and the longest lease, ms. */
export const LEASE_MS_MIN = 2_000
export const LEASE_MS_MAX = 60_000
/** Only the holder of this lease changes the voters. Its saved state is the configuration. */
export const CONFIGURATION_LEASE = 'hearsay/voters'
/** A voter that has just frozen waits at most this long for agreed writes that are under way, ms. */
export const DRAIN_MS = 300
/** Nodes that begin to stop within this time of each other stop together, ms. */
export const TOGETHER_MS = 500
/** Commands that change the voters end within this time, ms. Callers wait 10 s by default, and shall hear the reason. */
export const COMMAND_MS_MAX = 8_000
/** Leases in the status of a voter. */
export const VOTES_MAX = 100
/** Names for which a voter keeps promises or state. One frame tells another node about all of them. */
export const LEASES_MAX = 750
/** Bytes of the state that a holder leaves. */
export const STATE_BYTES_MAX = 4_096

/** For voters that have restarted, and wait for one that does not return. */
export const TRUST_DISK_ADVICE =
  'if the missing voters are gone for good, and no data folder was replaced by an older copy, restart the remaining voters with the option trustDisk (--trust-disk)'
