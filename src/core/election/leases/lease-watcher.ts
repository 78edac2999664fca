/**
 * Polls the voters for the holder of a lease, without competing for it. The result is only informational: by the time
 * it arrives, another node may hold the lease.
 */

import type { Held, Question, TokenAnswer } from '../../protocol/election-message.ts'
import type { LeaseEvent, Now } from '../../protocol/step.ts'
import type { ElectionPorts } from '../base/election-ports.ts'
import type { VoterCall } from '../base/voter-call.ts'

const POLL_MS = 1_000

interface Answer {
  readonly incarnation: number
  readonly number: number
  readonly holder: string | undefined
  readonly untilMs: number
}

export class LeaseWatcher implements VoterCall {
  readonly #ports: ElectionPorts
  readonly #id: number
  readonly #name: string
  readonly #emit: (event: LeaseEvent) => void
  #dueMs = Number.NEGATIVE_INFINITY
  /** By seat. */
  readonly #answers: (Answer | undefined)[] = []
  #reported: string | undefined
  /** The holder according to the latest answers. `token` is set once its node has reported it. */
  #leader:
    | { readonly node: string; readonly number: number; readonly askedMs: number; token: number | undefined }
    | undefined

  constructor(ports: ElectionPorts, id: number, name: string, emit: (event: LeaseEvent) => void, now: Now) {
    this.#ports = ports
    this.#id = id
    this.#name = name
    this.#emit = emit
    this.tick(now)
  }

  tick({ monoMs }: Now): void {
    if (monoMs < this.#dueMs) return
    this.#dueMs = monoMs + POLL_MS
    const query = { kind: 'query', ...this.#question(monoMs) } as const
    for (const { node } of this.#ports.voters.seats.holders) this.#ports.send(node, query)
    // A lease can expire even if no voter answers.
    this.#reportLeader(monoMs)
  }

  listChanged(now: Now): void {
    this.#answers.length = 0
    this.#dueMs = now.monoMs
  }

  held(_from: string, { seat, incarnation, number, holder, freeInMs, isVote }: Held, { monoMs }: Now): void {
    // A late answer to a candidate in an earlier run of this node, which had the same call id.
    if (isVote) return
    this.#answers[seat] = { incarnation, number, holder, untilMs: monoMs + freeInMs }
    this.#reportLeader(monoMs)
  }

  receiveToken(from: string, { token }: TokenAnswer, { monoMs }: Now): void {
    if (this.#leader?.node === from) this.#leader.token = token
    this.#reportLeader(monoMs)
  }

  #question(monoMs: number): Question {
    return { name: this.#name, candidate: this.#id, attempt: 0, sentMs: Math.floor(monoMs) }
  }

  #reportLeader(monoMs: number): void {
    const { seats, quorumSize } = this.#ports.voters
    const valid = this.#answers.filter(
      (answer, at): answer is Answer => answer !== undefined && answer.incarnation === seats.holders[at]?.incarnation,
    )
    if (valid.length < quorumSize) return
    const taken = valid.filter(({ untilMs }) => monoMs < untilMs)
    const votes = taken.map((answer) => taken.filter((other) => other.holder === answer.holder))
    const leading = votes.find(({ length }) => length >= quorumSize)
    const holder = leading?.[0]?.holder
    // The lease is taken, but voters that have just started do not know the holder.
    if (holder === undefined && taken.length >= quorumSize) return
    const number = Math.max(0, ...(leading ?? []).map((answer) => answer.number))
    const token = holder === undefined ? undefined : this.#tokenAt(holder, number, monoMs)
    if ((holder !== undefined && token === undefined) || this.#reported === `${holder} ${token}`) return
    this.#reported = `${holder} ${token}`
    this.#emit({ kind: 'leader', holder, token })
  }

  /** Asks the holder's node for its token, and returns `undefined` while the answer is pending. */
  #tokenAt(node: string, number: number, monoMs: number): number | undefined {
    if (this.#leader?.node !== node || this.#leader.number !== number) {
      this.#leader = { node, number, askedMs: monoMs, token: undefined }
      this.#ports.send(node, { kind: 'tokenQuery', ...this.#question(monoMs) })
    }
    const { token, askedMs } = this.#leader
    // The holder's node may be out of reach, so fall back to the voters' number.
    return token ?? (monoMs < askedMs + POLL_MS ? undefined : number)
  }
}
