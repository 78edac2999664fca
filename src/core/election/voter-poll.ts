/**
 * Asks voters whether they vote, again and again until so many have said so. Only a node that votes answers. It also tells
 * for how long it cannot renew the leases of others, because it has just got its seat.
 */

import type { AttemptId, Held } from '../protocol/election-message.ts'
import type { Now } from '../protocol/step.ts'
import { type ElectionPorts, SEATS_LEASE } from './election-ports.ts'
import { Round } from './round.ts'
import type { VoterCall } from './voter-call.ts'

const ASK_EVERY_MS = 100

export interface VoterPollOrder {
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
  readonly #order: VoterPollOrder
  readonly #end: (missing: readonly string[], now: Now) => void
  readonly #attempt: AttemptId
  readonly #round: Round<true, number>
  #isOver = false

  /** `end`: hears once which voters did not answer, none of them if enough did. */
  constructor(ports: ElectionPorts, order: VoterPollOrder, end: (missing: readonly string[], now: Now) => void) {
    this.#ports = ports
    this.#order = order
    this.#end = end
    this.#attempt = ports.drawId()
    const { seats, untilMs } = order
    this.#round = new Round(seats, (seat, now) => this.#ask(seat, now), { askEveryMs: ASK_EVERY_MS, untilMs })
  }

  tick(now: Now): void {
    if (this.#isOver) return
    if (this.#round.isLate(now)) this.#finish(this.#ports.voters.nodesIn(this.#round.missing), now)
    else this.#round.askIfDue(now)
  }

  held(_from: string, { attempt, seat, stamp, freeInMs }: Held, now: Now): void {
    // The node may still vote for the seat as it had it before.
    if (attempt !== this.#attempt || this.#isOver || stamp < (this.#ports.voters.seats.holders[seat]?.stamp ?? 0))
      return
    if (freeInMs > 0 && !this.#order.mayBeNew) return
    this.#round.answered(seat, true)
    if (this.#round.answers.size >= this.#order.wanted) this.#finish([], now)
  }

  #finish(missing: readonly string[], now: Now): void {
    this.#isOver = true
    this.#end(missing, now)
  }

  #ask(seat: number, { monoMs }: Now): void {
    const question = { name: SEATS_LEASE, candidate: this.#order.id, attempt: this.#attempt }
    this.#ports.sendToSeat(seat, { kind: 'query', ...question, sentMs: Math.floor(monoMs) })
  }
}
