/**
 * Derives the time of a node from the clock of its machine. A timestamp cannot be taken back, so the node ignores a jump
 * of that clock until most clocks confirm it. Invariant: the node's time lies between the course that it had and the
 * machine's clock. `README.md` explains the rules.
 */

import type { Clock, Logger } from '../../core/ports.ts'
import type { Heartbeat } from '../../core/protocol/message.ts'
import { Witnesses } from './witnesses.ts'

/** A smaller jump is believed. This also covers the age of the heartbeat in a hello. */
export const TOLERANCE_MS = 2_000
/** A peer that has been silent for this long is no witness of a new jump. */
const SILENT_MS = 10_000
/** How long the node waits for the heartbeat of a witness. */
const WAIT_MS = 3_000
/** A heartbeat that arrives this soon after a jump may have waited in a socket while the machine was paused. */
const QUEUED_MS = 1_000

const IGNORING_TEXT =
  "The other members contradict this machine's clock: the node keeps its own time until the clock is corrected; run NTP"
const FOLLOWING_TEXT = "The node follows this machine's clock again"

/**
 * - `following`: the node's time is the machine's clock.
 * - `starting`: the node admits no clients yet, and uses only the time that its log or its peers have reached.
 * - `ignoring`: the clock has jumped at `jumpedMs`, in elapsed time.
 */
type State =
  | { readonly kind: 'following' }
  | { readonly kind: 'starting'; readonly hasLoggedTime: boolean }
  | { readonly kind: 'ignoring'; readonly jumpedMs: number }

export class JumpFilter {
  readonly #clock: Clock
  readonly #logger: Pick<Logger, 'info' | 'warn'>
  readonly #witnesses = new Witnesses()
  #state: State = { kind: 'following' }
  /** The machine's clock minus the node's time. */
  #ignoredMs = 0
  /** The machine's clock minus the elapsed time, at the latest reading. */
  #machineOffsetMs: number
  /** *Elapsed time* is the monotonic clock plus this, so it includes the time in which the machine was suspended. */
  #suspendedMs: number
  #hasWarned = false

  constructor(clock: Clock, logger: Pick<Logger, 'info' | 'warn'>) {
    this.#clock = clock
    this.#logger = logger
    this.#suspendedMs = clock.suspendedMs?.() ?? 0
    this.#machineOffsetMs = clock.wallMs() - clock.monoMs() - this.#suspendedMs
  }

  /** The time of the node for one reading of the machine's clocks, in Unix ms. */
  timeAt(machineMs: number, monoMs: number): number {
    const formerOffsetMs = this.#machineOffsetMs
    this.#machineOffsetMs = machineMs - monoMs - this.#suspendedMs
    if (Math.abs(this.#machineOffsetMs - formerOffsetMs) > TOLERANCE_MS) this.#noteJump(formerOffsetMs, monoMs)
    return machineMs - this.#ignoredMs
  }

  /** How far the machine's clock is ahead of the node's time; `undefined` unless the node ignores a jump. */
  get ignoredMs(): number | undefined {
    return this.#state.kind === 'ignoring' ? Math.round(this.#ignoredMs) : undefined
  }

  /** How far the node's time is behind if the latest jump was really a pause of the machine. */
  get possiblePauseMs(): number {
    if (this.#state.kind !== 'ignoring' || this.#ignoredMs < 0) return 0
    return this.#witnesses.isAnyHeardAfter(this.#state.jumpedMs + QUEUED_MS) ? 0 : Math.ceil(this.#ignoredMs)
  }

  /** The rule `start`. `loggedMs` is the latest time in the log, or `undefined` if the node has never been a member. */
  start(loggedMs: number | undefined): void {
    this.#readClocks()
    this.#state = { kind: 'starting', hasLoggedTime: loggedMs !== undefined }
    this.#ignoredMs = loggedMs === undefined ? 0 : Math.max(0, this.#clock.wallMs() - loggedMs)
    if (this.#isDateReplaced) this.followMachine()
  }

  /** The rule `tie`. Called before the node admits its first client. */
  finishStart(): void {
    if (this.#state.kind !== 'starting') return
    const elapsedMs = this.#readClocks()
    const { high } = this.#witnesses.medians('reachedOffsetMs', this.#machineOffsetMs)
    const isOutvoted = high < this.#machineOffsetMs - TOLERANCE_MS
    if (!isOutvoted) {
      this.followMachine()
      return
    }
    // All witnesses have spoken since the machine got this time.
    this.#state = { kind: 'ignoring', jumpedMs: Number.NEGATIVE_INFINITY }
    this.#judge(elapsedMs)
  }

  /** Called with the heartbeat of each hello and message, before the replica receives it. */
  heard(peer: string, heartbeat: Heartbeat): void {
    if (!this.#witnesses.isNews(peer, heartbeat)) return
    const elapsedMs = this.#readClocks()
    // Without a log, no time is certain to have been reached, so the first witness may also set the time back.
    const lacksTime = this.#state.kind === 'starting' && !this.#state.hasLoggedTime && this.#witnesses.size === 0
    if (lacksTime) this.#ignoredMs = Number.POSITIVE_INFINITY
    this.#witnesses.add(peer, heartbeat, elapsedMs)
    this.#judge(elapsedMs)
  }

  tick(isMember: (peer: string) => boolean): void {
    const elapsedMs = this.#readClocks()
    this.#witnesses.retain((_, peer) => isMember(peer))
    this.#judge(elapsedMs)
  }

  followMachine(): void {
    this.#state = { kind: 'following' }
    this.#ignoredMs = 0
    if (this.#hasWarned) this.#logger.info({}, FOLLOWING_TEXT)
    this.#hasWarned = false
  }

  /** Returns the elapsed time. */
  #readClocks(): number {
    const monoMs = this.#clock.monoMs()
    this.timeAt(this.#clock.wallMs(), monoMs)
    return monoMs + this.#suspendedMs
  }

  /** The rules `jump` and `explained`. */
  #noteJump(formerOffsetMs: number, monoMs: number): void {
    const suspendedMs = this.#clock.suspendedMs?.() ?? 0
    this.#machineOffsetMs -= suspendedMs - this.#suspendedMs
    this.#suspendedMs = suspendedMs
    const jumpMs = this.#machineOffsetMs - formerOffsetMs
    if (Math.abs(jumpMs) <= TOLERANCE_MS) return
    if (this.#isDateReplaced) {
      this.followMachine()
      return
    }
    this.#ignoredMs += jumpMs
    const elapsedMs = monoMs + suspendedMs
    if (this.#state.kind !== 'starting') this.#state = { kind: 'ignoring', jumpedMs: elapsedMs }
    this.#witnesses.retain(({ heardMs }) => elapsedMs - heardMs < SILENT_MS)
    this.#judge(elapsedMs)
  }

  get #isDateReplaced(): boolean {
    return this.#clock.isDateReplaced?.() === true
  }

  #judge(elapsedMs: number): void {
    const state = this.#state
    if (state.kind === 'following') return
    if (state.kind === 'starting' && this.#witnesses.size === 0) return
    if (state.kind === 'ignoring') this.#dropSilentWitnesses(state.jumpedMs, elapsedMs)
    this.#ignoredMs = this.#ignoredMs > 0 ? this.#unconfirmedAheadMs() : this.#unconfirmedBehindMs()
    if (Math.abs(this.#ignoredMs) <= TOLERANCE_MS) this.followMachine()
    else if (state.kind === 'ignoring') this.#warn()
  }

  /** The rule `witnesses`. */
  #dropSilentWitnesses(jumpedMs: number, elapsedMs: number): void {
    if (elapsedMs - jumpedMs < WAIT_MS) return
    this.#witnesses.retain(({ heardMs }) => heardMs > jumpedMs + QUEUED_MS)
  }

  /** The rule `ahead`. */
  #unconfirmedAheadMs(): number {
    const { low } = this.#witnesses.medians('reachedOffsetMs', this.#machineOffsetMs)
    return Math.min(this.#ignoredMs, Math.max(0, this.#machineOffsetMs - low))
  }

  /** The rule `back`. */
  #unconfirmedBehindMs(): number {
    const { high } = this.#witnesses.medians('machineOffsetMs', this.#machineOffsetMs)
    const isConfirmed = high - this.#machineOffsetMs < -this.#ignoredMs / 2
    return isConfirmed ? 0 : this.#ignoredMs
  }

  #warn(): void {
    if (this.#hasWarned) return
    this.#hasWarned = true
    this.#logger.warn({ clockIgnoredMs: this.ignoredMs }, IGNORING_TEXT)
  }
}
