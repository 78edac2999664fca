/**
 * The lease state of one voter. For each lease name it votes for one attempt at a time, and increases the name's number
 * whenever the vote goes to another attempt. A vote is sent only once it is durable.
 */

import { invariant } from '../../errors.ts'
import type {
  AttemptId,
  ElectionChange,
  Held,
  Hold,
  LeaseSnapshot,
  LeaseState,
  ListMode,
  Promised,
  Promises,
  Query,
  Question,
  Release,
  StateUsage,
} from '../../protocol/election-message.ts'
import type { LeaseVote } from '../../protocol/report.ts'
import { type Configuration, decodeConfiguration } from '../base/configuration.ts'
import { isTombstone } from '../base/deleted-state.ts'
import { CONFIGURATION_LEASE, DRAIN_MS, type ElectionPorts, LEASES_MAX, VOTER_MARGIN } from '../base/election-ports.ts'
import { previousReleaseMember, runsPreviousRelease, runsThisRelease } from '../base/previous-release.ts'
import { isNewer } from '../base/promises.ts'
import {
  counted,
  isAboveCeiling,
  isNotable,
  NO_USAGE,
  shortageOf,
  storedBytes,
  storedCount,
} from '../base/state-limits.ts'
import { ReleasedAttempts } from './released-attempts.ts'

const NEVER = Number.NEGATIVE_INFINITY
/** How long a free lease is reserved for the candidate to which it was offered, as a fraction of the lease time. */
const RESERVATION_SHARE = 1 / 20
/** A distant candidate gets this many round trips to answer instead. */
const RESERVATION_ROUND_TRIPS = 2
/** A measured round trip may include a pause, so a reservation lasts at most this fraction of the lease time. */
const RESERVATION_SHARE_MAX = 1 / 3

/** A waiting candidate retries every third of the lease time. It is dropped from the queue after missing two retries. */
const WAITING_SHARE = 2 / 3

/** A candidate's place in the queues. */
interface Place {
  readonly node: string
  readonly candidate: number
  readonly ticket: number
}

interface Waiting extends Place {
  readonly untilMs: number
}

interface Rival {
  readonly attempt: AttemptId | undefined
  /** Monotonic ms. */
  readonly untilMs: number
}

/** The voter's state for one lease name. The first five fields are stored in the log. */
interface Lease {
  number: number
  /** `undefined` if the promise was recovered from other voters, which do not report the attempt. */
  attempt: AttemptId | undefined
  leaseMs: number
  state: LeaseState | undefined
  isFree: boolean
  /** The index of the log record that last changed the fields above. */
  index: number
  /** The node that last received the vote; `undefined` if none has since this voter started. */
  holder: string | undefined
  /** When the vote expires, monotonic ms. */
  untilMs: number
  /** Attempts that split the votes of the previous list, one of which may hold the lease. There is never exactly one. */
  rivals: readonly Rival[]
  readonly queue: Waiting[]
  /** Candidates with a later place wait until the reservation has ended. */
  reservedFor: Place | undefined
  reservedUntilMs: number
}

export class Voter {
  readonly seat: number
  readonly epoch: number
  /** A voter must not handle requests until it has recovered all promises made under its seat. */
  isVoting = false
  #incarnation: number
  readonly #ports: ElectionPorts
  readonly #leases = new Map<string, Lease>()
  /** Counts the states in `#leases`, apart from the configuration. Only `#setState` changes a state. */
  #usage: StateUsage
  readonly #released = new ReleasedAttempts()
  /**
   * The least number for a new lease: when the seat was taken (ms since 2020), or the number of a discarded name if
   * greater.
   */
  #floor: number
  /** The end of the wait for the leases of previous voters after `voters set --again`, monotonic ms. */
  #silentUntilMs = NEVER
  /** Until when a frozen voter still confirms agreed writes, monotonic ms. Taking a snapshot ends this period. */
  #drainUntilMs = NEVER
  /** Caches the decoded configuration, which every agreed call reads. */
  #decoded: { readonly state: LeaseState | undefined; readonly configuration: Configuration | undefined } | undefined

  constructor(ports: ElectionPorts, seat: number, incarnation: number, floor: number) {
    this.#ports = ports
    this.seat = seat
    this.epoch = ports.voters.seats.epoch
    this.#incarnation = incarnation
    this.#floor = floor
    this.#usage = { ...NO_USAGE, countMax: ports.node.options.savedStatesMax }
  }

  get incarnation(): number {
    return this.#incarnation
  }

  get floor(): number {
    return this.#floor
  }

  get usage(): StateUsage {
    return previousReleaseMember(this.#ports) === undefined ? this.#usage : { ...this.#usage, countMax: LEASES_MAX }
  }

  get deletedCount(): number {
    return this.#usage.deletedCount
  }

  /** The names that count against `leaseNamesMax`. */
  namesInUse(nowMs: number): string[] {
    const names: string[] = []
    for (const [name, lease] of this.#leases)
      if (lease.state === undefined && isInUse(lease, nowMs) && name !== CONFIGURATION_LEASE) names.push(name)
    return names
  }

  /** This voter's copy, which may be stale. */
  stateOf(name: string): LeaseState | undefined {
    return this.#leases.get(name)?.state
  }

  /** This voter's copy, which may be stale. */
  get configuration(): Configuration | undefined {
    const state = this.#leases.get(CONFIGURATION_LEASE)?.state
    if (this.#decoded === undefined || this.#decoded.state !== state)
      this.#decoded = { state, configuration: decodeConfiguration(state?.value) }
    return this.#decoded.configuration
  }

  /** The number under which the configuration was saved. */
  get configurationNumber(): number {
    return this.#leases.get(CONFIGURATION_LEASE)?.state?.number ?? 0
  }

  /** `undefined` without a configuration, and after a decision, when the configuration describes the next list. */
  get mode(): ListMode | undefined {
    const { configuration, epoch } = this
    if (configuration === undefined || configuration.phase.kind === 'decided') return undefined
    return { epoch, number: this.configurationNumber, isAutomatic: configuration.isAutomatic }
  }

  /** A frozen voter votes only on the lease `hearsay/voters`. */
  get isFrozen(): boolean {
    return (this.configuration?.phase.kind ?? 'open') !== 'open'
  }

  isDraining(nowMs: number): boolean {
    return nowMs < this.#drainUntilMs
  }

  replay(change: ElectionChange): void {
    if (change.kind === 'vote') {
      const { name, number, attempt, leaseMs } = change
      Object.assign(this.#leaseOf(name), { number, attempt, leaseMs, isFree: false })
    } else if (change.kind === 'state') this.#setState(change.name, change.state)
    else if (change.kind === 'free') {
      const lease = this.#leases.get(change.name)
      if (lease !== undefined && lease.attempt === change.attempt) lease.isFree = true
    } else if (change.kind === 'forget') {
      this.#setState(change.name, undefined)
      this.#leases.delete(change.name)
      this.#floor = change.floor
    } else if (change.kind === 'resumed') {
      this.#incarnation = change.incarnation
      this.#floor = change.floor
    }
  }

  /** Adopts a promise that was made before this voter was created. */
  promise({ name, number, leaseMs, state }: Promised): void {
    const lease = this.#leaseOf(name)
    Object.assign(lease, { number: Math.max(lease.number, number, this.#floor), leaseMs, isFree: false })
    this.#setState(name, state)
  }

  /**
   * Continues under a new incarnation, and adopts the promises that the other voters report, since this disk may be an
   * old copy. Returns the change to log.
   */
  resume(incarnation: number, { floor, promised }: Promises): ElectionChange {
    for (const { name, number, leaseMs, state } of promised) {
      const lease = this.#leaseOf(name)
      if (number > lease.number) {
        const vote = { number, attempt: undefined, leaseMs: Math.max(lease.leaseMs, leaseMs) }
        Object.assign(lease, { ...vote, isFree: false })
        this.#ports.append({ kind: 'vote', name, ...vote })
      }
      if (state === undefined || !isNewer(state, lease.state)) continue
      this.#setState(name, state)
      this.#ports.append({ kind: 'state', name, state })
    }
    this.#incarnation = incarnation
    this.#floor = Math.max(this.#floor, floor)
    return { kind: 'resumed', incarnation, floor: this.#floor }
  }

  /**
   * Starts voting after `silentMs`, during which leases of previous voters may still be held. The rule `margin`:
   * renewals are not logged, so the voter assumes that it has just renewed every lease.
   */
  start(nowMs: number, silentMs = 0): void {
    this.isVoting = true
    this.#silentUntilMs = nowMs + silentMs
    for (const lease of this.#leases.values()) {
      lease.rivals = []
      if (!lease.isFree) lease.untilMs = nowMs + lease.leaseMs * VOTER_MARGIN
    }
  }

  /**
   * Takes over the votes of the previous list. Call it instead of `start`, after `promise` for each lease. Frozen
   * voters renew nothing, so each vote keeps its remaining time, measured from `arrivedMs`, when the snapshot arrived.
   */
  continueVotes(leases: readonly LeaseSnapshot[], arrivedMs: number): void {
    for (const { name, live } of leases) {
      const lease = this.#leaseOf(name)
      const rivals = live.map(({ attempt, leftMs }) => ({ attempt, untilMs: arrivedMs + leftMs }))
      this.#assignVote(rivals, name, lease)
      lease.isFree = live.length === 0
      if (lease.isFree) this.#ports.append({ kind: 'free', name, attempt: undefined })
    }
  }

  /** If only one attempt can hold the lease, it gets the vote. While there are several, none does. */
  #assignVote(rivals: readonly Rival[], name: string, lease: Lease): void {
    lease.untilMs = Math.max(NEVER, ...rivals.map(({ untilMs }) => untilMs))
    lease.rivals = rivals.length > 1 ? rivals : []
    const attempt = rivals.length === 1 ? rivals[0]?.attempt : undefined
    if (attempt === undefined) return
    lease.attempt = attempt
    lease.index = this.#ports.append({ kind: 'vote', name, number: lease.number, attempt, leaseMs: lease.leaseMs })
  }

  /** Returns the promises for the next list, without the configuration, and stops confirming agreed writes. */
  snapshot(nowMs: number): LeaseSnapshot[] {
    invariant(this.isVoting && this.isFrozen, 'only a frozen voter that knows all its promises gives a snapshot')
    this.#drainUntilMs = NEVER
    const leases = [...this.#leases].filter(([name]) => name !== CONFIGURATION_LEASE)
    return leases.map(([name, { number, leaseMs, state, attempt, rivals, untilMs }]) => {
      const votes = rivals.length > 0 ? rivals : [{ attempt, untilMs }]
      const live = votes
        .filter((vote) => nowMs < vote.untilMs)
        .map((vote) => ({ attempt: vote.attempt, leftMs: Math.ceil(vote.untilMs - nowMs) }))
      return { name, number, leaseMs, state, live }
    })
  }

  /** The promises that a recovering voter needs. */
  promises(): Promised[] {
    return Array.from(this.#leases, ([name, { number, leaseMs, state }]) => ({ name, number, leaseMs, state }))
  }

  /** At most `max` unexpired votes. */
  votes(nowMs: number, max: number): LeaseVote[] {
    const votes: LeaseVote[] = []
    for (const [name, { number, holder, untilMs }] of this.#leases) {
      if (votes.length === max) break
      if (holder !== undefined && nowMs < untilMs)
        votes.push({ name, holder, number, endsInMs: Math.ceil(untilMs - nowMs) })
    }
    return votes
  }

  /** The changes that recreate the current state, for a checkpoint. */
  *changes(): Iterable<ElectionChange> {
    const { seats } = this.#ports.voters
    yield { kind: 'seat', seat: this.seat, incarnation: this.incarnation, seats, floor: this.#floor, promised: [] }
    for (const [name, { number, attempt, leaseMs, state, isFree }] of this.#leases) {
      yield { kind: 'vote', name, number, attempt, leaseMs }
      if (state !== undefined) yield { kind: 'state', name, state }
      if (isFree) yield { kind: 'free', name, attempt }
    }
  }

  query(from: string, query: Query, nowMs: number): void {
    if (query.name !== CONFIGURATION_LEASE) this.#reportHolder(from, query, nowMs)
    else this.#refuse(from, query, { ...newLease(this.#floor), untilMs: this.#unknownHoldersUntilMs() }, nowMs)
  }

  hold(from: string, hold: Hold, nowMs: number): void {
    const { name, candidate, attempt, number, leaseMs, state } = hold
    // The rule `spent`.
    if (this.#released.has(attempt)) return
    if (this.isSilent(nowMs)) {
      this.#reportHolder(from, hold, nowMs)
      return
    }
    if (!this.#leases.has(name) && this.#hasAllNames) this.#forgetIdle(nowMs)
    if (name !== CONFIGURATION_LEASE && !this.#hasRoomFor(from, hold)) {
      this.#refuse(from, hold, newLease(this.#floor), nowMs)
      return
    }
    const lease = this.#leaseOf(name)
    if (lease.attempt !== attempt) {
      // The rule `exclusive`.
      const isHeld = nowMs < lease.untilMs
      const place = { node: from, candidate, ticket: hold.ticket }
      // On a slow line, the answer to an offer arrives after the next offer. It must still win, or nobody ever would.
      const isReserved = nowMs < lease.reservedUntilMs && precedes(lease.reservedFor, place)
      if (isHeld || isReserved) {
        enqueue(lease, { ...place, untilMs: nowMs + leaseMs * WAITING_SHARE })
        this.#refuse(from, hold, { ...lease, untilMs: isHeld ? lease.untilMs : lease.reservedUntilMs }, nowMs)
        return
      }
      // The floor keeps tokens increasing even if the disks of all voters were rolled back together.
      const least = number > 0 ? number : this.#floor
      Object.assign(lease, { number: Math.max(lease.number + 1, least), attempt, leaseMs, isFree: false, rivals: [] })
      lease.index = this.#ports.append({ kind: 'vote', name, number: lease.number, attempt, leaseMs })
    } else if (number > lease.number) {
      lease.number = number
      lease.index = this.#ports.append({ kind: 'vote', name, number, attempt, leaseMs })
    }
    if (state !== undefined && this.#accepts(name, lease, state)) this.#saveState(name, lease, state, nowMs)
    lease.holder = from
    lease.untilMs = nowMs + leaseMs * VOTER_MARGIN
    lease.reservedUntilMs = NEVER
    leaveQueue(lease, from, candidate)
    // The rule `durable`.
    this.#ports.sendAfter(lease.index, from, this.#answer(from, lease, hold, true, 0))
  }

  /** The rule `names`: a name with saved state does not count. */
  get #hasAllNames(): boolean {
    const names = this.#leases.size - Number(this.#leases.has(CONFIGURATION_LEASE))
    return names - storedCount(this.#usage) >= this.#ports.node.options.leaseNamesMax
  }

  #hasRoomFor(from: string, { name, attempt }: Hold): boolean {
    const lease = this.#leases.get(name)
    if (lease === undefined && this.#hasAllNames) return false
    if (lease?.attempt === attempt || !runsPreviousRelease(this.#ports, from)) return true
    // That node saves without asking for room, and does not know tombstones.
    return lease?.state === undefined ? shortageOf(this.usage, 'new') === undefined : !isTombstone(lease.state.value)
  }

  #accepts(name: string, lease: Lease, state: LeaseState): boolean {
    if (!isNewer(state, lease.state)) return false
    if (name === CONFIGURATION_LEASE) return true
    // The rule `late`: the tombstone that outranked this state may have been swept.
    if (lease.state === undefined && state.number < lease.number) return false
    if (lease.state !== undefined && isTombstone(state.value)) return true
    // The rule `room`.
    const usage = this.#usageWith(name, state)
    return !isAboveCeiling(usage) || storedBytes(usage) <= storedBytes(this.#usage)
  }

  #usageWith(name: string, state: LeaseState | undefined): StateUsage {
    return counted(counted(this.#usage, name, this.#leases.get(name)?.state, -1), name, state, 1)
  }

  #setState(name: string, state: LeaseState | undefined): void {
    if (name !== CONFIGURATION_LEASE) this.#usage = this.#usageWith(name, state)
    this.#leaseOf(name).state = state
  }

  #saveState(name: string, lease: Lease, state: LeaseState, nowMs: number): void {
    const wasFrozen = this.isFrozen
    this.#setState(name, state)
    lease.index = this.#ports.append({ kind: 'state', name, state })
    // The rule `drain`.
    if (this.isFrozen && !wasFrozen) this.#drainUntilMs = nowMs + DRAIN_MS
  }

  release(from: string, { name, candidate, attempt, ticket }: Release, nowMs: number): void {
    const lease = this.#leases.get(name)
    if (lease === undefined) return
    if (ticket === undefined) {
      if (lease.attempt === attempt) this.#released.add(attempt)
      leaveQueue(lease, from, candidate)
      // The rule `resign`.
      if (lease.reservedFor?.node === from && lease.reservedFor.candidate === candidate) lease.reservedUntilMs = NEVER
    }
    const others = lease.rivals.filter((rival) => rival.attempt !== attempt)
    if (others.length < lease.rivals.length) this.#assignVote(others, name, lease)
    if (lease.attempt === attempt && nowMs < lease.untilMs) {
      lease.untilMs = NEVER
      lease.isFree = true
      // Nothing waits for this record. If it is lost, the vote merely expires one lease time after the restart.
      this.#ports.append({ kind: 'free', name, attempt })
      if (ticket !== undefined)
        enqueue(lease, { node: from, candidate, ticket, untilMs: nowMs + lease.leaseMs * WAITING_SHARE })
    }
    this.#offer(name, lease, nowMs)
  }

  /** Offers each free lease to the next candidate. */
  tick(nowMs: number): void {
    for (const [name, lease] of this.#leases) if (lease.queue.length > 0) this.#offer(name, lease, nowMs)
  }

  /** Whether this voter is still waiting for the leases of previous voters to expire. */
  isSilent(nowMs: number): boolean {
    return nowMs < this.#silentUntilMs
  }

  /** How much longer it is silent, or 0. */
  silenceMs(nowMs: number): number {
    return Math.max(0, this.#silentUntilMs - nowMs)
  }

  /** When the last vote expires that this voter has inherited without knowing its holder. */
  #unknownHoldersUntilMs(): number {
    let untilMs = this.#silentUntilMs
    for (const [name, lease] of this.#leases)
      if (lease.attempt === undefined && !lease.isFree && name !== CONFIGURATION_LEASE)
        untilMs = Math.max(untilMs, lease.untilMs)
    return untilMs
  }

  /** Offers a free lease to the candidate that has waited longest, and reserves it briefly. */
  #offer(name: string, lease: Lease, nowMs: number): void {
    if (nowMs < lease.untilMs || nowMs < lease.reservedUntilMs) return
    const gone = lease.queue.filter(({ untilMs }) => nowMs >= untilMs)
    for (const { node, candidate } of gone) leaveQueue(lease, node, candidate)
    const first = lease.queue.reduce<Waiting | undefined>(earlier, undefined)
    if (first === undefined) return
    leaveQueue(lease, first.node, first.candidate)
    lease.reservedFor = first
    lease.reservedUntilMs = nowMs + this.#reservationMs(first.node, lease)
    this.#ports.send(first.node, { kind: 'free', name, candidate: first.candidate, seat: this.seat })
  }

  /** If it ended before the answer, a nearer candidate would take the vote back, and the votes could stay split forever. */
  #reservationMs(node: string, { leaseMs }: Lease): number {
    const answerMs = RESERVATION_ROUND_TRIPS * (this.#ports.roundTripOf(node) ?? 0)
    return Math.min(Math.max(answerMs, leaseMs * RESERVATION_SHARE), leaseMs * RESERVATION_SHARE_MAX)
  }

  /** Discards the names that have no saved state and are no longer in use. */
  #forgetIdle(nowMs: number): void {
    for (const [name, lease] of this.#leases) {
      if (lease.state !== undefined || isInUse(lease, nowMs)) continue
      this.#leases.delete(name)
      this.#floor = Math.max(this.#floor, lease.number)
      this.#ports.append({ kind: 'forget', name, floor: this.#floor })
    }
  }

  #leaseOf(name: string): Lease {
    return this.#leases.getOrInsertComputed(name, () => newLease(this.#floor))
  }

  #reportHolder(from: string, question: Question, nowMs: number): void {
    const lease = this.#leases.get(question.name) ?? newLease(this.#floor)
    const untilMs = Math.max(lease.untilMs, this.#silentUntilMs)
    this.#refuse(from, question, { ...lease, state: undefined, untilMs }, nowMs)
  }

  #refuse(to: string, question: Question, lease: Lease, nowMs: number): void {
    const freeInMs = Math.max(0, Math.ceil(lease.untilMs - nowMs))
    this.#ports.send(to, this.#answer(to, lease, question, false, freeInMs))
  }

  #answer(to: string, { number, state, holder }: Lease, question: Question, isVote: boolean, freeInMs: number): Held {
    const { name, candidate, attempt, sentMs } = question
    const { seat, incarnation } = this
    const seats = this.#ports.voters.seats
    const usage = isNotable(this.#usage) && runsThisRelease(this.#ports, to) ? this.usage : undefined
    return {
      kind: 'held',
      name,
      candidate,
      attempt,
      sentMs,
      isVote,
      number,
      freeInMs,
      holder,
      state,
      seat,
      incarnation,
      seats,
      ...(usage && { usage }),
    }
  }
}

function newLease(number: number): Lease {
  const promised = { number, attempt: undefined, leaseMs: 0, state: undefined, isFree: true, index: 0 }
  return {
    ...promised,
    holder: undefined,
    untilMs: NEVER,
    rivals: [],
    queue: [],
    reservedFor: undefined,
    reservedUntilMs: NEVER,
  }
}

function isInUse({ untilMs, leaseMs, reservedUntilMs }: Lease, nowMs: number): boolean {
  return nowMs < untilMs + leaseMs || nowMs < reservedUntilMs
}

/** Tickets are timestamps, and may be equal. All voters must use the same order, or their votes would stay split. */
function precedes(one: Place | undefined, other: Place): boolean {
  if (one === undefined) return false
  if (one.ticket !== other.ticket) return one.ticket < other.ticket
  return one.node === other.node ? one.candidate < other.candidate : one.node < other.node
}

function earlier(one: Waiting | undefined, other: Waiting): Waiting {
  return one === undefined || precedes(other, one) ? other : one
}

function enqueue(lease: Lease, waiting: Waiting): void {
  leaveQueue(lease, waiting.node, waiting.candidate)
  lease.queue.push(waiting)
}

function leaveQueue({ queue }: Lease, node: string, candidate: number): void {
  const at = queue.findIndex((waiting) => waiting.node === node && waiting.candidate === candidate)
  if (at >= 0) queue.splice(at, 1)
}
