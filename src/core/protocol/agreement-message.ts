/** Messages about agreed calls, between coordinators and voters. `../agreement/README.md` has the rules. Times are HLC. */

import type { Version } from '../model/entry.ts'
import type { Seats } from './election-message.ts'

/** The answer repeats these fields. */
interface OfAttempt {
  readonly key: string
  /** Rises from a random number, so no answer to a former process fits. */
  readonly attempt: number
}

/** Asks a voter for its entry of the key, and for a range. */
export interface Ask extends OfAttempt {
  readonly kind: 'ask'
  /** The range follows this time. `undefined`: the coordinator only reads, and needs no range. */
  readonly begin: number | undefined
}

/** The disk of the voter has all that this answer tells. */
export interface Grant extends OfAttempt {
  readonly kind: 'grant'
  /** The incarnation of the voter's seat. */
  readonly incarnation: number
  /** The write of the entry that the voter holds. */
  readonly held: Version | undefined
  /** The collection floor of the voter. */
  readonly floor: number
  /** An earlier range may still bring a newer write. */
  readonly isOpen: boolean
}

export interface Denial extends OfAttempt {
  readonly kind: 'denial'
  /** The obstacle has lasted this long, ms, so it may last as long again. */
  readonly waitMs: number
}

/** The results of the coordinator rest on this write, which may be older than its range. It makes no further one. */
export interface Confirm extends OfAttempt {
  readonly kind: 'confirm'
  readonly version: Version
}

export interface Confirmed extends OfAttempt {
  readonly kind: 'confirmed'
  /** The incarnation of the voter's seat; `undefined`: the voter refuses, since a later range may not have seen the write. */
  readonly incarnation: number | undefined
}

/** The range brings no write. */
interface Release extends OfAttempt {
  readonly kind: 'release'
}

/** A node that wants to name the first voters asks a member which members it knows. */
interface MembersQuery {
  readonly kind: 'membersQuery'
  readonly attempt: number
}

export interface MembersAnswer {
  readonly kind: 'members'
  readonly attempt: number
  /** Sorted, with the sender. */
  readonly names: readonly string[]
}

export type AgreementMessage = Ask | Grant | Denial | Confirm | Confirmed | Release | MembersQuery | MembersAnswer

/** The messages of one turn of the event loop for one peer. */
export interface AgreementBody {
  readonly kind: 'agreement'
  /** The receiver's clock follows, or it would wait for the ranges of faster clocks. */
  readonly clock: number
  /** The receiver learns these voters before it counts a vote. */
  readonly seats: Seats
  readonly messages: readonly AgreementMessage[]
}

/** A frame has at most so many. */
export const AGREEMENT_MESSAGES_MAX = 256
