/**
 * The second step of a voter's recovery, after it has lost its disk, replaced another node, or restarted with a disk
 * that may be an old copy. It announces its new incarnation and collects the promises of the other voters, until these
 * and its own disk are certain to include every promise of the seat.
 */

import type { Promises, Recall, Recalled } from '../../protocol/election-message.ts'
import type { Now } from '../../protocol/step.ts'
import { transferBytesOf } from '../base/bulk-sender.ts'
import type { ElectionPorts } from '../base/election-ports.ts'
import { mergePromises } from '../base/promises.ts'
import { Round } from '../base/round.ts'
import { haveWitnessed, type Witnesses } from './seat-check.ts'

const ASK_EVERY_MS = 1_000
/** The most answers that wait for writes. Beyond that, the oldest is dropped. */
const AWAITING_WRITES_MAX = 64
/** Of large answers, fewer are kept, but at least one for each other voter. */
const AWAITING_BYTES_MAX = 32 * 1024 * 1024

interface OwnDisk {
  /** Whether the disk has any state of this seat. */
  readonly hasPromises: boolean
  /** Set if that state is complete. These voters must store the new incarnation before this node votes. */
  readonly witnesses?: Witnesses | undefined
}

/** The seat that this node takes. */
interface Claim {
  readonly seat: number
  readonly incarnation: number
  /** The least number for a new lease. It exceeds all earlier tokens, even if every disk was rolled back. */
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
  /** The rule `writes` of agreed calls: an answer is accepted only once this node has the writes that it refers to. */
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

  /** The voters that have not sent a complete answer yet. */
  get missing(): readonly string[] {
    return this.#ports.voters.nodesIn(this.#round.missing)
  }

  /** The rule `ends` of agreed calls: the latest end of any timestamp range that the answering voters have granted, HLC. */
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
    const fitting = Math.min(AWAITING_WRITES_MAX, Math.floor(AWAITING_BYTES_MAX / transferBytesOf(answer.promised)))
    const kept = Math.max(fitting, answer.seats.holders.length)
    if (isForThis) this.#awaitingWrites = [...this.#awaitingWrites, answer].slice(-kept)
    this.#acceptCovered()
  }

  #acceptCovered(): void {
    const { versionVector } = this.#ports.node.state.coverage
    const isCovered = ({ agreed }: Recalled): boolean =>
      (agreed?.latestWrites ?? []).every(([origin, time]) => versionVector.covers({ origin, time }))
    for (const answer of this.#awaitingWrites.filter(isCovered)) this.#round.answered(answer.seat, answer)
    this.#awaitingWrites = this.#awaitingWrites.filter((answer) => !isCovered(answer))
  }

  /** The rule `recover`: returns the promises to add to those on disk, or `undefined` while some may still be missing. */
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

  /** An answer may lack promises if its sender was itself recovering, or has been replaced since. */
  #isComplete({ seat, incarnation }: Recalled): boolean {
    return incarnation !== undefined && incarnation === this.#ports.voters.seats.holders[seat]?.incarnation
  }
}
