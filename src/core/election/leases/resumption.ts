/**
 * What a candidate must observe when it continues the attempt of a client. Earlier candidates of that attempt may still
 * run, on any node, and their messages may still be in flight. The client's request may be late, or simply wrong.
 */

import type { LeaseState } from '../../protocol/election-message.ts'
import type { ResumedLease } from '../../protocol/step.ts'

/** Each generation of a lease has this many counts of saved states to itself. The first candidate is generation 0. */
export const GENERATION_COUNTS: number = 2 ** 32
/**
 * The rule `claim`: voters adopt any greater number, so the client's token must not reach them. With 0, a voter that has
 * missed the grant would raise the number to its floor.
 */
export const RESUMING_NUMBER = 1
/**
 * The holder precedes all waiters. Otherwise a voter that lacks its vote would reserve the lease for one waiter after the
 * other, and the lease would end with the next voter that stops.
 */
export const RESUMING_TICKET = 0

export class Resumption {
  /** The rule `generation`: the states that this candidate writes have greater counts. */
  readonly baseCount: number
  readonly #token: number
  /** Monotonic ms. */
  readonly #beganMs: number
  readonly #stampOffset: number

  /** `stampOffset` is a random number, far greater than any monotonic time. */
  constructor({ token, generation }: ResumedLease, stampOffset: number, nowMs: number) {
    this.baseCount = generation * GENERATION_COUNTS
    this.#token = token
    this.#beganMs = Math.floor(nowMs)
    this.#stampOffset = stampOffset
  }

  /** The `sentMs` of a request, which voters only echo. */
  stampOf(monoMs: number): number {
    return monoMs + this.#stampOffset
  }

  /**
   * When this candidate sent the request with this stamp; `undefined` if it did not. The rule `own`: an earlier run of
   * this node may have asked with the same attempt and call id, but by another monotonic clock.
   */
  sentMsOf(stamp: number, nowMs: number): number | undefined {
    const sentMs = stamp - this.#stampOffset
    return sentMs >= this.#beganMs && sentMs <= nowMs ? sentMs : undefined
  }

  /** Whether the candidate may continue after its first quorum, which has this number and this newest state. */
  mayContinue(number: number, newest: LeaseState | undefined): boolean {
    const isOfThisLease = newest !== undefined && newest.number >= this.#token
    const isOvertaken = isOfThisLease && newest.count > this.baseCount + GENERATION_COUNTS
    // Every quorum meets the one that granted the lease, so a true token is never above its number.
    return number >= this.#token && !isOvertaken
  }
}
