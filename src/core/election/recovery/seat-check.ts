/**
 * A node that had a seat returns. Before it takes the seat again, it asks the other voters whether another node has got it
 * meanwhile, or a later start of this one. Enough of them know every holder that has voted.
 */

import type { Now } from '../../protocol/step.ts'
import type { ElectionPorts } from '../base/election-ports.ts'
import { Round } from '../base/round.ts'
import { NO_SEATS } from '../base/voter-list.ts'

/** The node repeats unanswered questions after this time, ms. */
const ASK_EVERY_MS = 1_000

/**
 * The voters whose word shows that the disk of this one is the latest: the seats that it has named when it stopped in good
 * order, or with `trustDisk` any that make a majority with it.
 */
export type Witnesses = readonly number[] | 'any'

/** `answered`: seats of other voters. */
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
  /** That of the holder whom this node knows: itself. */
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

  /** The voters that have told nothing yet, though they would be enough. */
  get missing(): readonly string[] {
    const named = this.witnesses === 'any' ? undefined : this.witnesses
    const awaited = this.#round.missing.filter((seat) => named?.includes(seat) ?? true)
    return this.#ports.voters.nodesIn(awaited)
  }

  tick(now: Now): void {
    this.#round.askIfDue(now)
  }

  /** A node has told which holders it knows, and it knows no later one of this seat. */
  heard(from: string): void {
    const seat = this.#ports.voters.seatOf(from)
    if (seat !== undefined) this.#round.answered(seat, true)
    this.#heardNodes.add(from)
  }

  hasHeard(name: string): boolean {
    return this.#heardNodes.has(name)
  }

  /**
   * `latest`: the disk of this node has all promises of the seat, as its witnesses say. `still ours`: the seat is this
   * node's, but the disk may lack promises.
   */
  get result(): 'latest' | 'still ours' | undefined {
    const { seats, quorumSize } = this.#ports.voters
    if (haveWitnessed(this.witnesses, [...this.#round.answers.keys()], quorumSize)) return 'latest'
    const voters = seats.holders.length
    return this.#round.answers.size >= Math.min(voters - 1, voters - quorumSize + 1) ? 'still ours' : undefined
  }
}
