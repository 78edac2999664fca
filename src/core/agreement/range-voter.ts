/**
 * A voter of agreed calls: it grants ranges, and confirms writes. Invariant: an answer leaves only when the disk has the
 * entry that it names, and a clock from which a later start can tell the end of its range.
 */

import { type Version, valueVersionOf } from '../model/entry.ts'
import type { AgreementMessage, Ask, Confirm } from '../protocol/agreement-message.ts'
import type { Now } from '../protocol/step.ts'
import { CLOCK_UNLOGGED_MAX } from '../state/replica-state.ts'
import type { AgreementPorts } from './agreement-ports.ts'
import { type GrantedRanges, RANGE_LENGTH, RANGE_MS } from './granted-ranges.ts'

/** Ranges end at most so far behind the clock on their voter's disk, HLC. The rule `clock`. */
export const RANGE_UNLOGGED_MAX: number = CLOCK_UNLOGGED_MAX + RANGE_LENGTH
/** A coordinator asks a node that does not vote again within this time, ms. */
const NOT_VOTING_MS = 20
/** Questions that wait for a write, and answers that wait for the disk. Beyond that, coordinators get no answer. */
const WAITING_MAX = 20_000

interface Answer {
  readonly to: string
  readonly message: AgreementMessage
}

export class RangeVoter {
  readonly #ports: AgreementPorts
  readonly #ranges: GrantedRanges
  readonly #stableTime: () => number | undefined
  /** Questions whose write has not arrived. */
  #awaitingWrites: { readonly from: string; readonly confirm: Confirm; readonly sinceMs: number }[] = []
  /** Answers of this turn that wait for the disk. */
  #unlogged: Answer[] = []
  /** Those of earlier turns, with the index of the log record that they wait for. */
  readonly #unsynced: (Answer & { readonly index: number })[] = []

  constructor(ports: AgreementPorts, ranges: GrantedRanges, stableTime: () => number | undefined) {
    this.#ports = ports
    this.#ranges = ranges
    this.#stableTime = stableTime
  }

  get isWaiting(): boolean {
    return this.needsTurn || this.#unsynced.length > 0
  }

  /** Whether `look` or `logged` may have work. */
  get needsTurn(): boolean {
    return this.#awaitingWrites.length > 0 || this.awaitsLog
  }

  /** Whether `logged` has answers to take. */
  get awaitsLog(): boolean {
    return this.#unlogged.length > 0
  }

  ask(from: string, { key, attempt, begin }: Ask, now: Now): void {
    const { store, clock, floor } = this.#ports.node.state
    const incarnation = this.#timestamp(now)
    const limit = clock.limit(now.wallMs)
    if (incarnation === undefined || !this.#ports.election.mayGrant || (begin ?? 0) > limit) {
      this.#ports.send(from, { kind: 'denial', key, attempt, waitMs: NOT_VOTING_MS })
      return
    }
    clock.observe(begin ?? 0, now.wallMs)
    if (this.#ranges.latestEnd > limit + RANGE_UNLOGGED_MAX) this.#ranges.limit(this.#latestPlausibleEnd(now))
    const held = store.held(key)
    const openUntil = this.#ranges.openUntil(key)
    // A late write beats a touch of an older value, whatever the time of that touch.
    const isOpen = openUntil > (held ? valueVersionOf(held).time : 0) && openUntil > (this.#stableTime() ?? 0)
    if (begin === undefined || this.#ranges.grant(key, attempt, begin)) {
      this.#answer(from, { kind: 'grant', key, attempt, incarnation, held, floor, isOpen }, held, begin)
      return
    }
    const { end, sinceMs, untilMs } = this.#ranges.obstacle(key, clock.now(now.wallMs), now.monoMs)
    // A hybrid clock that has followed a faster one stands still.
    if (now.monoMs >= untilMs) clock.observe(end, now.wallMs)
    this.#ports.send(from, { kind: 'denial', key, attempt, waitMs: Math.floor(now.monoMs - sinceMs) })
  }

  /** The latest end of a range that the machine clocks of a majority allow. A voter without a link may have any clock. */
  #latestPlausibleEnd(now: Now): number {
    const { node, election } = this.#ports
    const wallsMs = election.seats.holders.map(({ node: voter }) => {
      if (voter === node.options.name) return now.wallMs
      return (
        (node.linked.has(voter) && node.membership.members.get(voter)?.heartbeat.wallMs) || Number.POSITIVE_INFINITY
      )
    })
    const wallMs = wallsMs.sort((one, other) => one - other)[election.quorumSize - 1] ?? now.wallMs
    return node.state.clock.limit(wallMs) + RANGE_UNLOGGED_MAX
  }

  confirm(from: string, confirm: Confirm, now: Now, sinceMs: number = now.monoMs): void {
    const { key, attempt, version } = confirm
    if (!this.#ports.node.state.coverage.versionVector.covers(version)) {
      if (this.#awaitingWrites.length < WAITING_MAX) this.#awaitingWrites.push({ from, confirm, sinceMs })
      return
    }
    const isConfirmed = this.#ranges.isLatest(key, attempt, version.time) && this.#ports.election.mayConfirm(now.monoMs)
    const incarnation = isConfirmed ? this.#timestamp(now) : undefined
    this.#ranges.finish(key, attempt, version.time)
    this.#answer(from, { kind: 'confirmed', key, attempt, incarnation }, version)
  }

  /** Writes of other nodes may have arrived. */
  retryConfirmations(now: Now): void {
    for (const { from, confirm, sinceMs } of this.#awaitingWrites.splice(0)) this.confirm(from, confirm, now, sinceMs)
  }

  /** Pulls the writes whose pushes seem to be lost. */
  tick(now: Now): void {
    const { node, antiEntropy } = this.#ports
    this.#awaitingWrites = this.#awaitingWrites.filter(({ sinceMs }) => now.monoMs < sinceMs + RANGE_MS)
    for (const [from, { version }] of new Map(this.#awaitingWrites.map(({ from, confirm }) => [from, confirm])))
      if (node.run.isActive && node.linked.has(from))
        antiEntropy.pullFrom(from, now, () => !node.state.coverage.versionVector.covers(version))
  }

  /** The log has all that the answers of this turn name. They leave when the disk has it too. */
  logged(): void {
    const { pendingRecords, effects } = this.#ports.node
    for (const answer of this.#unlogged.slice(0, WAITING_MAX - this.#unsynced.length))
      this.#unsynced.push({ ...answer, index: pendingRecords.appended })
    this.#unlogged = []
    if (pendingRecords.isSynced) this.durable(pendingRecords.appended)
    else effects.add({ kind: 'sync' })
  }

  /** The disk holds the log up to this index. */
  durable(index: number): void {
    const count = this.#unsynced.findLastIndex((answer) => answer.index <= index) + 1
    for (const { to, message } of this.#unsynced.splice(0, count)) this.#ports.send(to, message)
  }

  /** The rule `disk`. */
  #answer(to: string, message: AgreementMessage, write: Version | undefined, begin = 0): void {
    const { pendingRecords, run, options, membership } = this.#ports.node
    const durable = pendingRecords.coverage.versionVector
    const hasClock = durable.get(run.origin) >= begin - CLOCK_UNLOGGED_MAX
    // A voter that finds no member in its log knows that only its own process had ranges.
    const hasMember = to === options.name || durable.has(membership.members.get(to)?.heartbeat.origin ?? '')
    const hasWrite = write === undefined || durable.covers(write)
    if (hasClock && hasMember && hasWrite) this.#ports.send(to, message)
    else this.#unlogged.push({ to, message })
  }

  /** `undefined`: this node does not vote. */
  #timestamp(now: Now): number | undefined {
    return this.#ports.node.run.isActive ? this.#ports.election.votingIncarnation(now.monoMs) : undefined
  }
}
