/** The voters that have refused the current attempt of a candidate, and what follows from their answers. */

import type { Held } from '../../protocol/election-message.ts'
import type { LeaseEvent } from '../../protocol/step.ts'
import type { ElectionPorts } from '../base/election-ports.ts'

export type Waiting = Extract<LeaseEvent, { readonly kind: 'waiting' }>

/** The votes for the attempt, by seat. */
type Votes = readonly unknown[]

interface Refusal {
  /** Until when this voter keeps its vote for another candidate, monotonic ms. */
  readonly untilMs: number
  /** The node that last had the vote, if the voter knows it. */
  readonly holder: string | undefined
  /** The voter has no room for the name. */
  readonly isFull: boolean
}

export class Refusals {
  readonly #ports: ElectionPorts
  readonly #bySeat = new Map<number, Refusal>()

  constructor(ports: ElectionPorts) {
    this.#ports = ports
  }

  add({ seat, freeInMs, holder }: Held, nowMs: number): void {
    this.#bySeat.set(seat, { untilMs: nowMs + freeInMs, holder, isFull: freeInMs === 0 })
  }

  delete(seat: number): void {
    this.#bySeat.delete(seat)
  }

  clear(): void {
    this.#bySeat.clear()
  }

  /** Whether too few voters have room for the name. */
  get isFull(): boolean {
    return this.#blockQuorum(({ isFull }) => isFull)
  }

  /**
   * Whether other candidates will still have too many votes at this monotonic time. Once a quorum has answered, voters
   * without a link are not awaited: the others may have split their votes, and nobody can win until they are released.
   */
  outlast(monoMs: number, votes: Votes): boolean {
    const { voters, node, self } = this.#ports
    const hasQuorumAnswered = this.#hasQuorumAnswered(votes)
    const mayVote = voters.seats.holders.filter((holder, seat) => {
      const refusal = this.#bySeat.get(seat)
      if (refusal !== undefined) return refusal.untilMs <= monoMs
      return !hasQuorumAnswered || votes[seat] !== undefined || holder.node === self || node.reaches(holder.node)
    })
    return mayVote.length < voters.quorumSize
  }

  /** What to tell the caller. The answers of a minority prove nothing about the lease. */
  waiting(votes: Votes): Waiting {
    const busy = [...this.#bySeat.values()].filter(({ isFull }) => !isFull)
    const isKept = busy.length > 0 && this.#hasQuorumAnswered(votes)
    // After a split vote, the voters name different nodes, and this candidate may still win.
    const taken = busy.find((one) => this.#blockQuorum(({ isFull, holder }) => !isFull && holder === one.holder))
    const named = taken ?? busy.find(({ holder }) => holder !== undefined)
    return { kind: 'waiting', holder: isKept ? named?.holder : undefined, isKept, isTaken: taken !== undefined }
  }

  #hasQuorumAnswered(votes: Votes): boolean {
    const voteCount = votes.filter((vote, seat) => vote !== undefined && !this.#bySeat.has(seat)).length
    return this.#bySeat.size + voteCount >= this.#ports.voters.quorumSize
  }

  #blockQuorum(counts: (refusal: Refusal) => boolean): boolean {
    const { seats, quorumSize } = this.#ports.voters
    return [...this.#bySeat.values()].filter(counts).length > seats.holders.length - quorumSize
  }
}
