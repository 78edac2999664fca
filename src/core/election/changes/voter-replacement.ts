/**
 * `voters replace`: gives one seat to another node. The new voter recovers the seat's promises from the others, so
 * enough of them must be voting, and no other seat may be reassigned meanwhile. The command therefore holds the lease
 * `hearsay/voters` until the new voter votes.
 */

import type { Refusal } from '../../errors.ts'
import type { Held } from '../../protocol/election-message.ts'
import type { Now } from '../../protocol/step.ts'
import { COMMAND_MS_MAX, type ElectionPorts } from '../base/election-ports.ts'
import type { VoterCall } from '../base/voter-call.ts'
import type { Candidate, CandidateEvent } from '../leases/candidate.ts'
import { lockConfiguration } from './configuration-lock.ts'
import { VoterPoll, type VoterPollRequest } from './voter-poll.ts'

const UNLOCKED: Refusal = {
  code: 'ERR_NO_MAJORITY',
  reason: 'too few voters answered, or another command is changing them',
}

const OVERTAKEN: Refusal = {
  code: 'ERR_NO_MAJORITY',
  reason: 'the voters have changed meanwhile: `hearsay voters` shows the current ones',
}

interface VoterReplacementRequest {
  readonly op: number
  readonly former: string
  readonly next: string
  /** Gives the seat to `next`. */
  assign(seat: number, now: Now): void
  end(refusal?: Refusal): void
}

export class VoterReplacement implements VoterCall {
  readonly #ports: ElectionPorts
  readonly #request: VoterReplacementRequest
  readonly #lock: Candidate
  readonly #untilMs: number
  #poll: VoterPoll | undefined
  /** When the lease expires, monotonic ms. */
  #lockedUntilMs = Number.NEGATIVE_INFINITY
  #isOver = false

  constructor(ports: ElectionPorts, request: VoterReplacementRequest, now: Now) {
    this.#ports = ports
    this.#request = request
    this.#untilMs = now.monoMs + COMMAND_MS_MAX
    this.#lock = lockConfiguration(ports, request.op, (event) => this.#onLockEvent(event), now)
  }

  #onLockEvent(event: CandidateEvent): void {
    if (event.kind === 'held' || event.kind === 'renewed') this.#lockedUntilMs = event.deadlineMs
    else if (event.kind === 'lost') this.#lockedUntilMs = Number.NEGATIVE_INFINITY
  }

  tick(now: Now): void {
    this.#lock.tick(now)
    this.#poll?.tick(now)
    this.#advance(now)
  }

  held(from: string, answer: Held, now: Now): void {
    this.#lock.held(from, answer, now)
    this.#poll?.held(from, answer, now)
    this.#advance(now)
  }

  offered(seat: number, now: Now): void {
    this.#lock.offered(seat, now)
  }

  /** Seat numbers are meaningless in another epoch. */
  listChanged(): void {
    if (!this.#isOver) this.#end(OVERTAKEN)
  }

  #advance(now: Now): void {
    if (this.#isOver || this.#poll !== undefined) return
    if (now.monoMs < this.#lockedUntilMs) this.#pollOthers(now)
    else if (now.monoMs >= this.#untilMs) this.#end(UNLOCKED)
  }

  #pollOthers(now: Now): void {
    const { former, next, assign } = this.#request
    const refusal = refusalOf(this.#ports, former, next)
    if (refusal !== undefined) {
      this.#end(refusal)
      return
    }
    const { seats, quorumSize } = this.#ports.voters
    const seat = seats.holders.findIndex(({ node }) => node === former)
    const others = this.#ports.voters.seatsExcept(seat)
    // The rule `replace`: this many voters intersect every quorum, so together they know all promises of the seat.
    const wanted = seats.holders.length - quorumSize + 1
    this.#startPoll({ seats: others, wanted, mayBeNew: false }, now, (missing, later) => {
      if (missing.length === 0 && later.monoMs >= this.#lockedUntilMs) this.#end(UNLOCKED)
      else if (missing.length === 0) {
        assign(seat, later)
        this.#pollNext(seat, later)
      } else {
        const names = missing.join(' and ')
        const reason = `the new voter must recover the seat from the other voters, but ${names} did not answer, or is a new voter itself: start it, or wait a lease time`
        this.#end({ code: 'ERR_NO_MAJORITY', reason })
      }
    })
  }

  #pollNext(seat: number, now: Now): void {
    const { former, next } = this.#request
    this.#startPoll({ seats: [seat], wanted: 1, mayBeNew: true }, now, ([missing]) => {
      const reason = `${next} has the seat, but does not vote yet: check that it is running, or give the seat back to ${former}`
      this.#end(missing === undefined ? undefined : { code: 'ERR_TIMEOUT', reason, maybeApplied: true })
    })
  }

  #startPoll(
    request: Pick<VoterPollRequest, 'seats' | 'wanted' | 'mayBeNew'>,
    now: Now,
    end: (missing: readonly string[], now: Now) => void,
  ): void {
    this.#poll = new VoterPoll(this.#ports, { id: this.#request.op, untilMs: this.#untilMs, ...request }, end)
    this.#poll.tick(now)
  }

  #end(refusal: Refusal | undefined): void {
    this.#isOver = true
    this.#lock.resign()
    this.#request.end(refusal)
  }
}

/** Why `next` cannot take the seat of `former` now. */
export function refusalOf({ statusOf, voters }: ElectionPorts, former: string, next: string): Refusal | undefined {
  if (voters.seatOf(former) === undefined) return { code: 'ERR_NO_SUCH_MEMBER', reason: `${former} is not a voter` }
  if (voters.seats.holders.length === 1) {
    const reason = `${former} is the only voter: run \`hearsay voters auto\`, and then \`hearsay voters set ${next}\``
    return { code: 'ERR_NOT_ALLOWED', reason }
  }
  if (statusOf(next) === undefined) return { code: 'ERR_NO_SUCH_MEMBER', reason: `${next} is not a member` }
  if (voters.seatOf(next) !== undefined) return { code: 'ERR_INVALID_ARGUMENT', reason: `${next} is a voter already` }
  if (statusOf(next) !== 'alive') return { code: 'ERR_NO_MAJORITY', reason: `${next} is not alive: start it first` }
  return undefined
}
