/**
 * The first step of a voter's recovery: it asks the other voters whether its seat has a later holder, which may be
 * another node or a later run of this one. It waits for its witnesses, or for enough voters to intersect every quorum.
 */

import type { Now } from '../../protocol/step.ts'
import type { ElectionPorts } from '../base/election-ports.ts'
import { Round } from '../base/round.ts'
import { NO_SEATS } from '../base/voter-list.ts'

const ASK_EVERY_MS = 1_000

/**
 * The voters that can confirm that this node's disk is up to date: the seats that it recorded at a clean shutdown, or
 * with `trustDisk`, any that form a quorum with it.
 */
export type Witnesses = readonly number[] | 'any'

/** The rule `witness`: whether the seats in `answered` prove that this node's disk is up to date. */
export function haveWitnessed(
  witnesses: Witnesses | undefined,
  answered: readonly number[],
  quorumSize: number,
): boolean {
  if (witnesses === undefined) return false
  // The rule `trust`.
  if (witnesses === 'any') return answered.length >= quorumSize - 1
  return witnesses.every((seat) => answered.includes(seat))
}

export class SeatCheck {
  readonly epoch: number
  readonly seat: number
  /** This node's incarnation when the check began. */
  readonly incarnation: number | undefined
  readonly witnesses: Witnesses | undefined
  readonly #ports: ElectionPorts
  /** Asks all other seats, since together they can replace a witness that never returns. */
  readonly #round: Round<true, number>
  /** All nodes that have sent their list, with or without a seat. */
  readonly #heardNodes = new Set<string>()

  constructor(ports: ElectionPorts, seat: number, witnesses: Witnesses | undefined) {
    this.#ports = ports
    this.epoch = ports.voters.seats.epoch
    this.seat = seat
    this.incarnation = ports.voters.seats.holders[seat]?.incarnation
    this.witnesses = witnesses
    const ask = (other: number): void => ports.sendToSeat(other, { kind: 'seats', seats: NO_SEATS })
    this.#round = new Round(ports.voters.seatsExcept(seat), ask, { askEveryMs: ASK_EVERY_MS })
  }

  /** The witnesses that have not answered yet, or all such voters if there are no recorded witnesses. */
  get missing(): readonly string[] {
    const named = this.witnesses === 'any' ? undefined : this.witnesses
    const awaited = this.#round.missing.filter((seat) => named?.includes(seat) ?? true)
    return this.#ports.voters.nodesIn(awaited)
  }

  tick(now: Now): void {
    this.#round.askIfDue(now)
  }

  /** Records that this peer knows no later holder of the seat. */
  heard(from: string): void {
    const seat = this.#ports.voters.seatOf(from)
    if (seat !== undefined) this.#round.answered(seat, true)
    this.#heardNodes.add(from)
  }

  hasHeard(name: string): boolean {
    return this.#heardNodes.has(name)
  }

  /**
   * `latest`: the witnesses confirm that the disk has all promises of the seat. `still ours`: the seat has no later
   * holder, but the disk may lack promises. `undefined`: more answers are needed.
   */
  get result(): 'latest' | 'still ours' | undefined {
    const { seats, quorumSize } = this.#ports.voters
    if (haveWitnessed(this.witnesses, [...this.#round.answers.keys()], quorumSize)) return 'latest'
    const voters = seats.holders.length
    return this.#round.answers.size >= Math.min(voters - 1, voters - quorumSize + 1) ? 'still ours' : undefined
  }
}
