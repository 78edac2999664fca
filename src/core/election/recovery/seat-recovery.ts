/**
 * A node that takes a seat whose former promises it may not know. It has lost its disk, replaces another node, or returns
 * with a disk that may have gone back in time. It draws an incarnation and asks the other voters, until their answers and its own
 * disk must hold everything that the seat has promised. `README.md` in this folder has the rules.
 */

import type { Promises, Recall, Recalled } from '../../protocol/election-message.ts'
import type { Now } from '../../protocol/step.ts'
import type { ElectionPorts } from '../base/election-ports.ts'
import { mergePromises } from '../base/promises.ts'
import { Round } from '../base/round.ts'
import { haveWitnessed, type Witnesses } from './seat-check.ts'

/** The node repeats unanswered questions after this time, ms. */
const ASK_EVERY_MS = 1_000
/** Answers whose writes this node still lacks. With more, the oldest is dropped. */
const AWAITING_WRITES_MAX = 64

/** The disk of this node, as far as it matters for the seat. */
interface OwnDisk {
  /** It holds promises of this seat. */
  readonly hasPromises: boolean
  /** It holds all of them if these voters learn of the incarnation before the node votes. */
  readonly witnesses?: Witnesses | undefined
}

/** The seat that this node takes. */
interface Claim {
  readonly seat: number
  readonly incarnation: number
  /** New leases get at least this number, which is above all former ones even if every disk has gone back in time. */
  readonly floor: number
}

export class SeatRecovery {
  readonly epoch: number
  readonly seat: number
  readonly incarnation: number
  readonly #ports: ElectionPorts
  readonly #floor: number
  readonly #disk: OwnDisk
  readonly #round: Round<Recalled, number>
  /** The rule `writes` of agreed calls: these answers count when this node has the writes that they name. */
  #awaitingWrites: readonly Recalled[] = []

  constructor(ports: ElectionPorts, { seat, incarnation, floor }: Claim, disk: OwnDisk) {
    this.#ports = ports
    this.epoch = ports.voters.seats.epoch
    this.seat = seat
    this.incarnation = incarnation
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

  /** No range of these voters ends later, HLC. The rule `ends` of agreed calls. */
  get latestEnd(): number {
    return Math.max(0, ...Array.from(this.#round.answers.values(), ({ agreed }) => agreed?.latestEnd ?? 0))
  }

  tick(now: Now): void {
    this.#acceptCovered()
    this.#round.askIfDue(now)
  }

  ask(node: string): void {
    this.#ports.send(node, this.#request)
  }

  get #request(): Recall {
    return { kind: 'recall', seat: this.seat, incarnation: this.incarnation }
  }

  recalled(answer: Recalled): void {
    const isForThis = answer.forIncarnation === this.incarnation && answer.seats.epoch === this.epoch
    if (isForThis) this.#awaitingWrites = [...this.#awaitingWrites, answer].slice(-AWAITING_WRITES_MAX)
    this.#acceptCovered()
  }

  #acceptCovered(): void {
    const { versionVector } = this.#ports.node.state.coverage
    const isCovered = ({ agreed }: Recalled): boolean =>
      (agreed?.latestWrites ?? []).every(([origin, time]) => versionVector.covers({ origin, time }))
    for (const answer of this.#awaitingWrites.filter(isCovered)) this.#round.answered(answer.seat, answer)
    this.#awaitingWrites = this.#awaitingWrites.filter((answer) => !isCovered(answer))
  }

  /** Returns all possible promises of the seat beyond those on this disk, or `undefined` while some may be missing. */
  promises(): Promises | undefined {
    const { seats, quorumSize } = this.#ports.voters
    const voters = seats.holders.length
    const { hasPromises, witnesses } = this.#disk
    if (haveWitnessed(witnesses, [...this.#round.answers.keys()], quorumSize))
      return { floor: this.#floor, promised: [] }
    const answers = [...this.#round.answers.values()]
    const complete = answers.filter((answer) => this.#isComplete(answer))
    const disks = answers.filter(({ floor }) => floor !== undefined).length + Number(hasPromises)
    const hasAll = answers.length === voters - 1 && disks >= quorumSize
    if (complete.length < voters - quorumSize + 1 && !hasAll) return undefined
    const promised = mergePromises(answers.flatMap((answer) => answer.promised))
    return { floor: Math.max(this.#floor, ...answers.map(({ floor = 0 }) => floor)), promised }
  }

  /** A voter whose seat has changed hands since does not know the promises of the latest holder. */
  #isComplete({ seat, incarnation }: Recalled): boolean {
    return incarnation !== undefined && incarnation === this.#ports.voters.seats.holders[seat]?.incarnation
  }
}
