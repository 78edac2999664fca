/**
 * Asks voters whether they vote, again and again until so many have said so. Only a node that votes answers. It also tells
 * for how long it cannot renew the leases of others, because it has just got its seat.
 */

import type { AttemptId, Held } from '../../protocol/election-message.ts'
import type { Now } from '../../protocol/step.ts'
import { CONFIGURATION_LEASE, type ElectionPorts } from '../base/election-ports.ts'
import { Round } from '../base/round.ts'
import type { VoterCall } from '../base/voter-call.ts'

const ASK_EVERY_MS = 100

export interface VoterPollRequest {
  /** The number of the caller, to which the answers go. */
  readonly id: number
  readonly seats: readonly number[]
  /** So many must vote. */
  readonly wanted: number
  readonly untilMs: number
  /** Whether a voter counts that cannot renew all leases yet. */
  readonly mayBeNew: boolean
}

export class VoterPoll implements VoterCall {
  readonly #ports: ElectionPorts
  readonly #request: VoterPollRequest
  readonly #end: (missing: readonly string[], now: Now) => void
  readonly #attempt: AttemptId
  readonly #round: Round<true, number>
  #isOver = false

  /** `end`: hears once which voters did not answer, none of them if enough did. */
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
    // The node may still vote for the seat as it had it before.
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
