/**
 * A node that takes a seat whose former promises it may not know. It has lost its disk, replaces another node, or returns
 * with a disk that may have gone back in time. It draws a stamp and asks the other voters, until their answers and its own
 * disk must hold everything that the seat has promised. `README.md` in this folder has the rules.
 */

import type { Promises, Recall, Recalled } from '../protocol/election-message.ts'
import type { Now } from '../protocol/step.ts'
import type { ElectionPorts } from './election-ports.ts'
import { joinPromises } from './promises.ts'
import { Round } from './round.ts'
import { haveWitnessed, type Witnesses } from './seat-check.ts'

/** The node repeats unanswered questions after this time, ms. */
const ASK_EVERY_MS = 1_000
/** Answers whose writes this node still lacks. With more, the oldest is dropped. */
const EARLY_MAX = 64

/** The disk of this node, as far as it matters for the seat. */
interface OwnDisk {
  /** It holds promises of this seat. */
  readonly hasPromises: boolean
  /** It holds all of them if these voters learn of the stamp before the node votes. */
  readonly witnesses?: Witnesses | undefined
}

/** The seat that this node takes. */
interface Claim {
  readonly seat: number
  readonly stamp: number
  /** New leases get at least this number, which is above all former ones even if every disk has gone back in time. */
  readonly floor: number
}

export class SeatRecovery {
  readonly founding: number
  readonly seat: number
  readonly stamp: number
  readonly #ports: ElectionPorts
  readonly #floor: number
  readonly #disk: OwnDisk
  readonly #round: Round<Recalled, number>
  /** The rule `writes` of agreed calls: these answers count when this node has the writes that they name. */
  #early: readonly Recalled[] = []

  constructor(ports: ElectionPorts, { seat, stamp, floor }: Claim, disk: OwnDisk) {
    this.#ports = ports
    this.founding = ports.voters.seats.founding
    this.seat = seat
    this.stamp = stamp
    this.#floor = floor
    this.#disk = disk
    this.#round = new Round(ports.voters.seatsExcept(seat), (other) => ports.sendToSeat(other, this.#request), {
      askEveryMs: ASK_EVERY_MS,
      isFinal: (answer) => this.#isComplete(answer),
    })
  }

  /** The nodes that have not told all their promises yet. */
  get missing(): readonly string[] {
    return this.#ports.voters.nodesIn(this.#round.missing)
  }

  /** No slice of these voters ends later, HLC. The rule `ends` of agreed calls. */
  get latestEnd(): number {
    return Math.max(0, ...Array.from(this.#round.answers.values(), ({ agreed }) => agreed?.latestEnd ?? 0))
  }

  tick(now: Now): void {
    this.#takeCovered()
    this.#round.askIfDue(now)
  }

  ask(node: string): void {
    this.#ports.send(node, this.#request)
  }

  get #request(): Recall {
    return { kind: 'recall', seat: this.seat, stamp: this.stamp }
  }

  recalled(answer: Recalled): void {
    const isForThis = answer.forStamp === this.stamp && answer.seats.founding === this.founding
    if (isForThis) this.#early = [...this.#early, answer].slice(-EARLY_MAX)
    this.#takeCovered()
  }

  #takeCovered(): void {
    const { versionVector } = this.#ports.node.state.coverage
    const isCovered = ({ agreed }: Recalled): boolean =>
      (agreed?.latestWrites ?? []).every(([origin, time]) => versionVector.covers({ origin, time }))
    for (const answer of this.#early.filter(isCovered)) this.#round.answered(answer.seat, answer)
    this.#early = this.#early.filter((answer) => !isCovered(answer))
  }

  /** Returns all possible promises of the seat beyond those on this disk, or `undefined` while some may be missing. */
  promises(): Promises | undefined {
    const { seats, majority } = this.#ports.voters
    const voters = seats.holders.length
    const { hasPromises, witnesses } = this.#disk
    if (haveWitnessed(witnesses, [...this.#round.answers.keys()], majority)) return { floor: this.#floor, promised: [] }
    const answers = [...this.#round.answers.values()]
    const complete = answers.filter((answer) => this.#isComplete(answer))
    const disks = answers.filter(({ floor }) => floor !== undefined).length + Number(hasPromises)
    const hasAll = answers.length === voters - 1 && disks >= majority
    if (complete.length < voters - majority + 1 && !hasAll) return undefined
    const promised = joinPromises(answers.flatMap((answer) => answer.promised))
    return { floor: Math.max(this.#floor, ...answers.map(({ floor = 0 }) => floor)), promised }
  }

  /** A voter whose seat has changed hands since does not know the promises of the latest holder. */
  #isComplete({ seat, stamp }: Recalled): boolean {
    return stamp !== undefined && stamp === this.#ports.voters.seats.holders[seat]?.stamp
  }
}
