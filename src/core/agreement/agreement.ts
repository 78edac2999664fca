/**
 * The entry point for agreed calls, which are linearizable reads and writes of one key. It dispatches calls and
 * messages to the coordinators and to this node's voter. Outgoing messages are batched per peer, and sent after the
 * writes of the same turn. `README.md` explains the protocol.
 */

import { FirstVoters } from '../election/changes/first-voters.ts'
import type { Refusal } from '../errors.ts'
import type { OriginId } from '../model/origin.ts'
import { type Delete, MOVE_AFTER_MS, type Put, WAIT_MS_MAX } from '../model/write-request.ts'
import { AGREEMENT_MESSAGES_MAX, type AgreementBody, type AgreementMessage } from '../protocol/agreement-message.ts'
import { RELEASE } from '../protocol/release.ts'
import type { AgreeInput, Input, Now } from '../protocol/step.ts'
import { detachedValue } from '../store/table/detached-values.ts'
import type { AgreementPorts } from './agreement-ports.ts'
import { Coordinator } from './coordinator.ts'
import { withoutDoubts } from './doubts.ts'
import type { GrantedRanges } from './granted-ranges.ts'
import type { Call } from './key-calls.ts'
import { RangeVoter } from './range-voter.ts'

/** The most calls that may wait for one key. */
const CALLS_MAX = 1_000
/** A coordinator that is due within this time gets a timer, because ticks are too coarse. */
const SOON_MS = 50
const OVERLOADED: Refusal = {
  code: 'ERR_OVERLOADED',
  reason: `${CALLS_MAX} agreed calls are already waiting for this key`,
}
const STOPPING: Refusal = { code: 'ERR_NOT_READY', reason: 'this node is shutting down' }

export interface AgreementParts extends Omit<AgreementPorts, 'send' | 'nextAttempt'> {
  readonly ranges: GrantedRanges
  /** A random number. */
  readonly firstAttempt: number
  /** Appends this node's pending writes and its clock to the log, and pushes the writes to the peers. */
  publish(): void
}

export class Agreement {
  readonly firstVoters: FirstVoters
  readonly #parts: AgreementParts
  readonly #ports: AgreementPorts
  readonly #voter: RangeVoter
  readonly #coordinators = new Map<string, Coordinator>()
  /** The coordinators that have a new call or answer, or are due soon. */
  readonly #active = new Set<Coordinator>()
  /** By receiver, which may be this node. */
  readonly #outbox = new Map<string, AgreementMessage[]>()
  #attempt: number
  /** When the next requested `wake` is due, monotonic ms. */
  #wakeMs = Number.POSITIVE_INFINITY
  /** Whether the host must step `turn` at the end of this turn of the event loop. */
  needsTurn = false

  constructor(parts: AgreementParts) {
    this.#parts = parts
    this.#attempt = parts.firstAttempt
    const send = (to: string, message: AgreementMessage): void => {
      const queued = this.#outbox.get(to)
      if (queued === undefined) this.#outbox.set(to, [message])
      else queued.push(message)
    }
    this.#ports = { ...parts, send, nextAttempt: () => ++this.#attempt }
    this.#voter = new RangeVoter(this.#ports, parts.ranges, () => parts.node.stableTime())
    this.firstVoters = new FirstVoters(this.#ports)
  }

  call(input: AgreeInput, now: Now): void {
    const { key, op, withinMs } = input
    const coordinator = this.#coordinators.get(key) ?? new Coordinator(key, this.#ports)
    const isOverloaded = coordinator.calls.waiting.size >= CALLS_MAX
    const refusal = isOverloaded
      ? OVERLOADED
      : (this.#ports.refusalOf(key, now) ??
        this.#ports.writes.refusalOfReverts(input.changes) ??
        this.#ports.memory.refusalOf(input.changes))
    if (refusal !== undefined) {
      this.#parts.node.effects.refuse(op, refusal.code, refusal.reason)
      return
    }
    coordinator.calls.waiting.add({
      ...input,
      changes: input.changes.map(detachedChange),
      arrivedMs: now.monoMs,
      untilMs: now.monoMs + Math.min(withinMs, WAIT_MS_MAX),
    })
    this.#coordinators.set(key, coordinator)
    this.#active.add(coordinator)
  }

  receive(from: string, run: OriginId, { clock, seats, messages }: AgreementBody, now: Now): void {
    this.#parts.node.state.clock.observe(clock, now.wallMs)
    this.#parts.election.learn(seats, now)
    // The rule `lone`: a late query of an ended run must not count as one of its successor.
    const isCurrent = this.#parts.node.membership.members.isCurrent(run)
    for (const message of messages) if (isCurrent || message.kind !== 'membersQuery') this.#handle(from, message, now)
  }

  /**
   * Rejects the waiting calls at shutdown. With `mayFinish`, calls that have written continue, since a retry would be
   * unsafe.
   */
  stop(mayFinish: boolean): void {
    this.firstVoters.stop()
    for (const { calls } of this.#coordinators.values()) {
      const ended = [...calls.waiting].filter((call) => !(mayFinish && calls.hasWritten(call)))
      calls.refuse(ended, STOPPING)
    }
  }

  /** Runs after each step of the replica. The calls and answers of one turn are processed together at its end. */
  settle(input: Input, now: Now): void {
    if (input.kind === 'tick') {
      this.firstVoters.tick(now)
      this.#voter.shortenImplausibleRanges(now)
    }
    const hasWork = this.#coordinators.size > 0 || this.#outbox.size > 0 || this.#voter.isWaiting
    if (!this.needsTurn && !hasWork) return
    if (input.kind === 'durable') this.#voter.durable(input.index)
    if (input.kind === 'turn' || input.kind === 'wake' || input.kind === 'tick') this.#proceed(input.kind, now)
    else if (this.#active.size > 0 || this.#outbox.size > 0 || this.#voter.needsTurn) this.needsTurn = true
  }

  #proceed(cause: 'turn' | 'wake' | 'tick', now: Now): void {
    this.needsTurn = false
    this.#voter.retryRequests(now)
    if (cause === 'tick') this.#tick(now)
    const { options } = this.#parts.node
    if (this.#coordinators.size > 0) this.#dialVoters(now)
    do {
      const own = this.#outbox.get(options.name) ?? []
      this.#outbox.delete(options.name)
      for (const message of own) this.#handle(options.name, message, now)
      this.#advance(now)
      if (this.#outbox.has(options.name) || !this.#voter.awaitsLog) continue
      this.#parts.publish()
      this.#voter.logged()
    } while (this.#outbox.has(options.name))
    this.#scheduleWake(now)
    this.#flush()
  }

  /** In a large cluster only some members are linked. */
  #dialVoters(now: Now): void {
    const { node, election } = this.#parts
    if (!election.hasVoters) this.firstVoters.ask(now)
    for (const { node: voter } of election.seats.holders)
      if (voter !== node.options.name && !node.reaches(voter)) node.effects.dial(voter)
  }

  #handle(from: string, message: AgreementMessage, now: Now): void {
    switch (message.kind) {
      case 'ask':
        this.#voter.ask(from, message, now)
        break
      case 'confirm':
        this.#voter.confirm(from, message, now)
        break
      case 'release':
        this.#parts.ranges.finish(message.key, message.attempt, 0)
        break
      case 'grant':
      case 'denial':
      case 'confirmed': {
        const coordinator = this.#coordinators.get(message.key)
        coordinator?.receive(from, message)
        if (coordinator !== undefined) this.#active.add(coordinator)
        break
      }
      case 'membersQuery':
        this.firstVoters.answer(from, message.attempt, now)
        break
      case 'members':
      case 'unnominated':
        this.firstVoters.answered(from, message, now)
        break
    }
  }

  #advance(now: Now): void {
    for (const coordinator of this.#active) {
      coordinator.advance(now)
      if (coordinator.isIdle) this.#coordinators.delete(coordinator.key)
      const isSoon = coordinator.dueMs > now.monoMs && coordinator.dueMs < now.monoMs + SOON_MS
      if (coordinator.isIdle || !isSoon) this.#active.delete(coordinator)
    }
  }

  #scheduleWake({ monoMs }: Now): void {
    // A timer may be a millisecond early.
    if (monoMs >= this.#wakeMs - 1) this.#wakeMs = Number.POSITIVE_INFINITY
    const former = this.#wakeMs
    for (const { dueMs } of this.#active) this.#wakeMs = Math.min(this.#wakeMs, dueMs)
    if (this.#wakeMs < former) this.#parts.node.effects.add({ kind: 'wake', afterMs: Math.ceil(this.#wakeMs - monoMs) })
  }

  #tick(now: Now): void {
    this.#voter.tick(now)
    const { election } = this.#parts
    const lacksQuorum = this.#coordinators.size > 0 && election.quorumReport(now)?.exists === false
    const isStuck = lacksQuorum || election.isDiskFull
    for (const coordinator of this.#coordinators.values()) {
      this.#active.add(coordinator)
      const { calls } = coordinator
      // A call that has written cannot safely be retried on another node.
      const isMovable = (call: Call): boolean => call.canMove === true && !calls.hasWritten(call)
      const mustMove = (call: Call): boolean =>
        isStuck && now.monoMs - call.arrivedMs >= MOVE_AFTER_MS && isMovable(call)
      const late = [...calls.waiting].filter((call) => now.monoMs >= call.untilMs || mustMove(call))
      if (late.length === 0) continue
      if (election.hasVoters) calls.refuse(late, { code: 'ERR_NO_MAJORITY', reason: election.timeoutReason(now) })
      else calls.refuse(late, this.firstVoters.refusal(now))
    }
  }

  #flush(): void {
    const { node, election, publish } = this.#parts
    if (this.#outbox.size > 0) publish()
    for (const [to, queued] of this.#outbox) {
      const all = this.#knowsDoubts(to) ? queued : queued.map(withoutDoubts)
      for (let at = 0; at < all.length && node.reaches(to); at += AGREEMENT_MESSAGES_MAX) {
        const messages = all.slice(at, at + AGREEMENT_MESSAGES_MAX)
        node.effects.send([to], { kind: 'agreement', clock: node.state.clock.last, seats: election.seats, messages })
      }
    }
    this.#outbox.clear()
  }

  /** A run that this node has not met yet may be a downgrade. */
  #knowsDoubts(name: string): boolean {
    const { metMembers, membership } = this.#parts.node
    const member = membership.members.get(name)
    return member !== undefined && metMembers.isCurrent(member) && (metMembers.releaseOf(name) ?? 0) >= RELEASE
  }
}

function detachedChange(change: Put | Delete): Put | Delete {
  return change.kind === 'put' ? { ...change, value: detachedValue(change.value) } : change
}
