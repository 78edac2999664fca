/**
 * Polls voters until enough of them confirm that they are voting; a node that is still recovering does not answer. An
 * answer also says how long the voter remains unable to renew leases because it is new and does not know their holders.
 */

import type { AttemptId, Held } from '../../protocol/election-message.ts'
import type { Now } from '../../protocol/step.ts'
import { CONFIGURATION_LEASE, type ElectionPorts } from '../base/election-ports.ts'
import { Round } from '../base/round.ts'
import type { VoterCall } from '../base/voter-call.ts'

const ASK_EVERY_MS = 100

export interface VoterPollRequest {
  /** The id of the call to which the answers are routed. */
  readonly id: number
  readonly seats: readonly number[]
  /** How many voters must confirm. */
  readonly wanted: number
  readonly untilMs: number
  /** Whether to accept a new voter that cannot renew all leases yet. */
  readonly mayBeNew: boolean
}

export class VoterPoll implements VoterCall {
  readonly #ports: ElectionPorts
  readonly #request: VoterPollRequest
  readonly #end: (missing: readonly string[], now: Now) => void
  readonly #attempt: AttemptId
  readonly #round: Round<true, number>
  #isOver = false

  /** `end` is called once: with an empty list on success, and with the voters that did not confirm on timeout. */
  constructor(ports: ElectionPorts, request: VoterPollRequest, end: (missing: readonly string[], now: Now) => void) {
    this.#ports = ports
    this.#request = request
    this.#end = end
    this.#attempt = ports.randomId()
    const { seats, untilMs } = request
    this.#round = new Round(seats, (seat, now) => this.#ask(seat, now), { askEveryMs: ASK_EVERY_MS, untilMs })
  }

  tick(now: Now): void {
    if (this.#isOver) return
    if (this.#round.isLate(now)) this.#finish(this.#ports.voters.nodesIn(this.#round.missing), now)
    else this.#round.askIfDue(now)
  }

  held(_from: string, { attempt, seat, incarnation, freeInMs }: Held, now: Now): void {
    // The answer may come from an earlier incarnation of the seat.
    if (
      attempt !== this.#attempt ||
      this.#isOver ||
      incarnation < (this.#ports.voters.seats.holders[seat]?.incarnation ?? 0)
    )
      return
    if (freeInMs > 0 && !this.#request.mayBeNew) return
    this.#round.answered(seat, true)
    if (this.#round.answers.size >= this.#request.wanted) this.#finish([], now)
  }

  #finish(missing: readonly string[], now: Now): void {
    this.#isOver = true
    this.#end(missing, now)
  }

  #ask(seat: number, { monoMs }: Now): void {
    const question = { name: CONFIGURATION_LEASE, candidate: this.#request.id, attempt: this.#attempt }
    this.#ports.sendToSeat(seat, { kind: 'query', ...question, sentMs: Math.floor(monoMs) })
  }
}
