/**
 * What this node and its peers tell each other about themselves: whether they can vote, whether they stop, and which list
 * they know. It is used to choose voters and to report on them, and never to count a vote. A node in the usual state sends
 * only changes, and reminders to peers that may have missed the list. So an idle cluster stays silent.
 */

import type { Departure, Standing, VoteState } from '../../protocol/election-message.ts'
import type { Now } from '../../protocol/step.ts'
import { type ElectionPorts, TOGETHER_MS } from '../base/election-ports.ts'
import { NO_SEATS } from '../base/voter-list.ts'
import type { OwnSeat } from '../recovery/own-seat.ts'
import { KnownMode } from './known-mode.ts'

/** A node repeats an unusual standing this often, ms. */
const REPEAT_MS = 500
/** Without a repetition, a peer is in the usual state again after this time, ms. */
const VALID_MS = 4 * REPEAT_MS
/** A peer that has not shown that it knows the present list is told again this often, ms. */
const REMIND_MS = 2_000

type Condition = Pick<Standing, 'vote' | 'departure'>

const USUAL: Condition = { vote: 'ready', departure: 'staying' }

export class Standings {
  departure: Departure = 'staying'
  /** When `departure` last changed, monotonic ms. */
  departedMs = 0
  hasDiskFailed = false
  readonly mode: KnownMode
  readonly #ports: ElectionPorts
  readonly #ownSeat: OwnSeat
  /** The latest standing of each linked peer. */
  readonly #peers = new Map<string, { readonly standing: Standing; readonly untilMs: number }>()
  /** The latest epoch that each linked peer has named. */
  readonly #epochs = new Map<string, number>()
  /** Linked peers that may not know the present list → when they are told again, monotonic ms. */
  readonly #reminders = new Map<string, number>()
  /** What the peers have last been told. */
  #lastSent: Standing | undefined
  #repeatDueMs = 0

  constructor(ports: ElectionPorts, ownSeat: OwnSeat) {
    this.#ports = ports
    this.#ownSeat = ownSeat
    this.mode = new KnownMode(ports)
  }

  /** A node of an older version tells nothing, and counts as ready. */
  of(name: string, now: Now): Condition {
    if (name === this.#ports.self) return { vote: this.#ownVote(now), departure: this.departure }
    const heard = this.#peers.get(name)
    return heard !== undefined && now.monoMs < heard.untilMs ? heard.standing : USUAL
  }

  /** Whether this member has stopped since, or just before, this node began to stop. */
  hasStoppedAlongside(name: string): boolean {
    const member = this.#ports.node.membership.members.get(name)
    return member?.status === 'left' && member.statusChangedMs >= this.departedMs - TOGETHER_MS
  }

  /** Whether the peer has shown that it knows the present list. */
  knowsList(peer: string): boolean {
    return this.#epochs.get(peer) === this.#ports.voters.seats.epoch
  }

  /** The peer has named the list of this epoch. */
  heardList(from: string, epoch: number): void {
    this.#epochs.set(from, Math.max(epoch, this.#epochs.get(from) ?? 0))
  }

  heard(from: string, standing: Standing, now: Now): void {
    this.#peers.set(from, { standing, untilMs: now.monoMs + VALID_MS })
    this.heardList(from, standing.seats.epoch)
    // A node that stops waits until it hears that the next voters know their list.
    const isAnswerDue = standing.departure !== 'staying' && this.departure === 'staying'
    if (isAnswerDue) this.#ports.send(from, this.#own(now))
  }

  linked(peer: string, now: Now): void {
    this.#forget(peer)
    if (this.#ports.voters.state !== 'none') this.#ports.send(peer, this.#own(now))
  }

  /** Tells the peers of a change, or repeats an unusual standing. */
  broadcast(now: Now): void {
    const { node, voters, send } = this.#ports
    if (voters.state === 'none') return
    const own = this.#own(now)
    const isUsual = own.vote === USUAL.vote && own.departure === USUAL.departure
    const isRepetitionDue = !isUsual && now.monoMs >= this.#repeatDueMs
    if (!isRepetitionDue && !hasChanged(own, this.#lastSent)) return
    this.#lastSent = own
    this.#repeatDueMs = now.monoMs + REPEAT_MS
    for (const peer of node.linked) send(peer, own)
  }

  tick(now: Now): void {
    const { node, voters } = this.#ports
    for (const peer of [...this.#epochs.keys(), ...this.#reminders.keys()])
      if (!node.linked.has(peer)) this.#forget(peer)
    if (voters.state !== 'none') for (const peer of node.linked) this.#remind(peer, now)
  }

  /** The rule `remind`. The question makes the peer answer even if only its former answer was lost. */
  #remind(peer: string, now: Now): void {
    const { featureSupport, send } = this.#ports
    if (this.knowsList(peer) || featureSupport.lacks(peer, 'reconfigure')) {
      this.#reminders.delete(peer)
      return
    }
    const dueMs = this.#reminders.get(peer)
    if (dueMs !== undefined && now.monoMs < dueMs) return
    this.#reminders.set(peer, now.monoMs + REMIND_MS)
    if (dueMs === undefined) return
    send(peer, this.#own(now))
    send(peer, { kind: 'seats', seats: NO_SEATS })
  }

  #forget(peer: string): void {
    this.#peers.delete(peer)
    this.#epochs.delete(peer)
    this.#reminders.delete(peer)
  }

  #own(now: Now): Standing {
    const ownMode = this.#ownSeat.voter?.mode
    if (ownMode !== undefined) this.mode.learn(ownMode)
    const { seats } = this.#ports.voters
    return { kind: 'standing', vote: this.#ownVote(now), departure: this.departure, mode: this.mode.latest, seats }
  }

  #ownVote({ monoMs }: Now): VoteState {
    if (this.hasDiskFailed) return 'failed'
    if (this.#ownSeat.awaited !== undefined) return 'recovering'
    return this.#ownSeat.voter?.isSilent(monoMs) === true ? 'silent' : 'ready'
  }
}

function hasChanged(standing: Standing, lastSent: Standing | undefined): boolean {
  if (lastSent === undefined || standing.seats.epoch !== lastSent.seats.epoch) return true
  if (standing.vote !== lastSent.vote || standing.departure !== lastSent.departure) return true
  return standing.mode.epoch !== lastSent.mode.epoch || standing.mode.isAutomatic !== lastSent.mode.isAutomatic
}
