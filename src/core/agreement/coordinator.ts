/**
 * Leads the agreed calls of one key through attempts: it asks the voters for a slice, runs the calls when it has all that
 * a majority has, and lets the voters confirm the last write. All calls that waited before an attempt share it.
 */

import { type Entry, isSameEntry, isSameWrite, valueVersionOf } from '../model/entry.ts'
import type { AgreementMessage, Confirmed, Denial, Grant } from '../protocol/agreement-message.ts'
import type { Now } from '../protocol/step.ts'
import type { AgreementPorts } from './agreement-ports.ts'
import { type Call, KeyCalls } from './key-calls.ts'
import { SLICE, SLICE_MS } from './slices.ts'

/** Reads ask so often without a slice, so that they seldom disturb writers. */
const LOOKS_MAX = 3
/** After an obstacle, a coordinator waits two round trips and this long for further answers and for pushes, ms. */
const PATIENCE_MS = 10
const PAUSE_MS_MIN = 0.1
const PAUSE_MS_MAX = 200
const STUCK =
  'they are starting, slow or busy, or were named again less than 78 s ago. If most of them have lost their disks, name others with `hearsay voters set --again`'
const NO_ANSWERS = { answers: new Map() }

interface Asking {
  readonly kind: 'asking'
  readonly attempt: number
  /** `undefined`: without a slice. */
  readonly begin: number | undefined
  /** The rule `waited`: a later call may follow a write that the answers do not show. */
  readonly calls: readonly Call[]
  readonly sinceMs: number
  readonly answers: Map<string, Grant | Denial>
}

interface Confirming {
  readonly kind: 'confirming'
  readonly attempt: number
  readonly answers: Map<string, Confirmed>
}

export class Coordinator {
  readonly calls: KeyCalls
  /** The present phase ends then, monotonic ms. */
  dueMs = 0
  readonly key: string
  readonly #ports: AgreementPorts
  #phase: Asking | Confirming | { readonly kind: 'pausing' } = { kind: 'pausing' }
  /** Attempts since the last result: all, and those whose patience ran out. */
  #attempts = 0
  #timeouts = 0

  constructor(key: string, ports: AgreementPorts) {
    this.key = key
    this.#ports = ports
    this.calls = new KeyCalls(key, ports)
  }

  /** Whether no call waits, and no voter waits for a word of this coordinator. */
  get isIdle(): boolean {
    return this.calls.waiting.size === 0 && this.#phase.kind !== 'asking'
  }

  /** Why calls are late. */
  get trouble(): string {
    const { node, election } = this.#ports
    const voters = election.seats.holders.map((holder) => holder.node)
    const absent = voters.filter((voter) => voter !== node.options.name && !node.linked.has(voter))
    const cause = absent.length > 0 ? `this node has no link to ${absent.join(', ')}` : STUCK
    return `no majority of the voters ${voters.join(', ')} agreed in time: ${cause}`
  }

  receive(from: string, answer: Grant | Denial | Confirmed): void {
    const phase = this.#phase
    if (phase.kind === 'pausing' || phase.attempt !== answer.attempt || phase.answers.has(from)) return
    if (phase.kind === 'confirming' && answer.kind === 'confirmed') phase.answers.set(from, answer)
    else if (phase.kind === 'asking' && answer.kind !== 'confirmed') phase.answers.set(from, answer)
  }

  /** Goes on as far as the answers, the entries of this node and the time allow. */
  advance(now: Now): void {
    this.calls.failEarly(now)
    if (this.#phase.kind === 'asking') this.#judgeGrants(this.#phase, now)
    else if (this.#phase.kind === 'confirming') this.#judgeConfirmations(this.#phase, now)
    if (this.#phase.kind === 'pausing' && now.monoMs >= this.dueMs && !this.isIdle) this.#ask(now)
  }

  #ask(now: Now): void {
    const { node, election } = this.#ports
    if (this.#awaited(NO_ANSWERS) < election.majority) return
    const needsSlice = this.calls.needSlice || this.#attempts++ >= LOOKS_MAX
    const begin = needsSlice ? node.state.clock.now(now.wallMs) : undefined
    const attempt = this.#ports.nextAttempt()
    const calls = [...this.calls.waiting]
    this.#phase = { kind: 'asking', attempt, begin, calls, sinceMs: now.monoMs, answers: new Map() }
    this.dueMs = now.monoMs + SLICE_MS
    this.#tellVoters({ kind: 'ask', key: this.key, attempt, begin })
  }

  #judgeGrants(phase: Asking, now: Now): void {
    const { node, election, antiEntropy } = this.#ports
    const { versionVector } = node.state.coverage
    const grants = [...phase.answers].filter(
      (one): one is [string, Grant] => one[1].kind === 'grant' && election.counts(one[0], one[1].stamp),
    )
    const lacking = grants.filter(([, grant]) => this.#lacksWritesOf(grant, now))
    const isLate = now.monoMs >= this.dueMs
    const awaited = isLate ? 0 : this.#awaited(phase)
    const isReady = grants.length - lacking.length >= election.majority && node.run.isActive
    const isBlocked = lacking.some(([, { held }]) => held === undefined || versionVector.covers(held))
    if (isReady && !isBlocked && !node.state.store.isApplying) {
      const covered = grants.flatMap((one) => (lacking.includes(one) ? [] : one[1]))
      if (this.#decide(phase, covered, awaited > 0, now)) return
    } else if (isLate || grants.length + awaited < election.majority) {
      if (isLate) this.#timeouts++
      if (isLate && node.run.isActive)
        for (const [voter, grant] of lacking) antiEntropy.pullFrom(voter, now, () => this.#lacksWritesOf(grant, now))
      this.#retry(phase, now)
      return
    }
    if (phase.answers.size === grants.length && grants.length < election.majority) return
    const patienceMs = (PATIENCE_MS + 2 * this.#ports.roundTripMs()) * 2 ** Math.min(this.#timeouts, 8)
    this.dueMs = Math.min(this.dueMs, now.monoMs + patienceMs)
  }

  /**
   * The rule `cover`: the voter has a write that this node lacks. The rule `collected`: it has collected the delete of a
   * value that this node still shows.
   */
  #lacksWritesOf({ held, floor }: Grant, now: Now): boolean {
    const { state } = this.#ports.node
    if (held !== undefined) return !state.coverage.versionVector.covers(held)
    const own = state.store.held(this.key)
    return own?.kind === 'live' && valueVersionOf(own).time <= floor && !state.noticeExpired(own, now)
  }

  /** Runs the calls. Returns false if a further answer may spare a write, and `mayWait`. */
  #decide(phase: Asking, grants: readonly Grant[], mayWait: boolean, now: Now): boolean {
    const { node, election } = this.#ports
    const { state } = node
    const { key } = this
    const held = state.store.held(key)
    const refusal = this.#ports.refusalOf(key, now)
    if (refusal !== undefined) this.calls.refuse(phase.calls, refusal)
    const end = phase.begin === undefined ? 0 : phase.begin + SLICE
    this.calls.run(phase.calls, end, now)
    if (isSameEntry(held, state.store.held(key))) {
      // The rule `expiry`.
      const isValid = held === undefined || !state.noticeExpired(held, now)
      // The rule `same`. The rule `open`.
      const agreeing = grants.filter((grant) => isSameWrite(grant.held, held) && !grant.isOpen)
      const isAwaited = phase.calls.some((call) => this.calls.waiting.has(call))
      if (!isAwaited || (isValid && agreeing.length >= election.majority)) {
        this.#release(phase)
        this.#commit()
        return true
      }
      if (mayWait && isValid) return false
      if (!this.calls.rewrite(end, now)) {
        this.#retry(phase, now)
        return true
      }
    }
    const { time, origin } = state.store.held(key) as Entry
    this.#phase = { kind: 'confirming', attempt: phase.attempt, answers: new Map() }
    this.dueMs = now.monoMs + SLICE_MS
    this.#tellVoters({ kind: 'confirm', key, attempt: phase.attempt, version: { time, origin } })
    return true
  }

  #judgeConfirmations(phase: Confirming, now: Now): void {
    const { election } = this.#ports
    const { length } = [...phase.answers].filter(([voter, { stamp }]) => election.counts(voter, stamp))
    if (length >= election.majority) this.#commit()
    // The next attempt finds out whether the write still stands.
    else if (now.monoMs >= this.dueMs || length + this.#awaited(phase) < election.majority) this.#pause(0)
  }

  #commit(): void {
    this.calls.commit()
    this.#attempts = 0
    this.#timeouts = 0
    this.#pause(0)
  }

  /** Gives the slice back. A random pause lets one of several rivals come first. */
  #retry(phase: Asking, { monoMs }: Now): void {
    this.#release(phase)
    const waitsMs = [...phase.answers.values()].map((answer) => (answer.kind === 'denial' ? answer.waitMs : 0))
    const pauseMs = 2 * (1 + monoMs - phase.sinceMs) + Math.max(0, ...waitsMs)
    this.#pause(monoMs + PAUSE_MS_MIN + this.#ports.node.options.rng() * Math.min(pauseMs, PAUSE_MS_MAX))
  }

  #release({ attempt, begin }: Asking): void {
    if (begin !== undefined) this.#tellVoters({ kind: 'release', key: this.key, attempt })
  }

  #pause(untilMs: number): void {
    this.#phase = { kind: 'pausing' }
    this.dueMs = untilMs
  }

  /** The number of voters that have not answered, and can. */
  #awaited({ answers }: { readonly answers: ReadonlyMap<string, unknown> }): number {
    const { node, election } = this.#ports
    const canAnswer = (voter: string): boolean => voter === node.options.name || node.linked.has(voter)
    return election.seats.holders.filter(({ node: voter }) => !answers.has(voter) && canAnswer(voter)).length
  }

  #tellVoters(message: AgreementMessage): void {
    for (const { node } of this.#ports.election.seats.holders) this.#ports.send(node, message)
  }
}
