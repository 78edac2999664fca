/**
 * Derives the time of a node from the clock of its machine. A timestamp cannot be taken back, so the node ignores a jump
 * of that clock until most clocks confirm it. Invariant: the node's time lies between the course that it had and the
 * machine's clock. `README.md` explains the rules.
 *
 * *Elapsed time* is the monotonic clock plus the suspensions of the machine. *Running time* leaves out the stalls of the
 * process instead, because a peer is not silent while nobody listens.
 */

import { CLOCK_TOLERANCE_MS } from '../../core/model/hybrid-clock.ts'
import type { Clock, Logger } from '../../core/ports.ts'
import type { Heartbeat } from '../../core/protocol/message.ts'
import { type Medians, PeerClocks } from './peer-clocks.ts'

/** The clock of a peer that has been silent for this long does not count for a new jump. */
const SILENT_MS = 10_000
/** How long the node waits for the heartbeats of its peers after a jump, or after its start. */
const WAIT_MS = 4_000
/** A heartbeat that arrives this soon after a jump may have waited in a socket while the machine was paused. */
const QUEUED_MS = 1_000
/** A longer time between two ticks is a stall. */
const TICK_MS_MAX = 500

const IGNORING_TEXT =
  "Most members do not confirm this machine's clock: the node keeps its own time until they do; check NTP"
const FOLLOWING_TEXT = "The node follows this machine's clock again"

/**
 * - `following`: the node's time is the machine's clock.
 * - `starting`: the node admits no clients yet, and uses only the time that its log or its peers have reached.
 * - `waiting`: the clock has jumped at `jumpedMs`, in running time, and the node waits for new heartbeats.
 * - `ignoring`: the peers have contradicted the clock.
 */
type State =
  | { readonly kind: 'following' | 'ignoring' }
  | { readonly kind: 'starting'; readonly hasLoggedTime: boolean }
  | { readonly kind: 'waiting'; readonly jumpedMs: number }

export class JumpFilter {
  readonly #clock: Clock
  readonly #logger: Pick<Logger, 'info' | 'warn'>
  readonly #peerClocks = new PeerClocks()
  #state: State = { kind: 'following' }
  /** The machine's clock minus the node's time. */
  #ignoredMs = 0
  /** The machine's clock minus the elapsed time, at the latest reading. */
  #machineOffsetMs: number
  /** The elapsed time minus the monotonic clock. */
  #sleptMs = 0
  /** The value of `Clock.suspendedMs` at the latest jump. */
  #suspendedMs: number
  #runningMs = 0
  /** The monotonic time of the latest tick. */
  #tickedMs: number
  #hasWarned = false

  constructor(clock: Clock, logger: Pick<Logger, 'info' | 'warn'>) {
    this.#clock = clock
    this.#logger = logger
    this.#suspendedMs = clock.suspendedMs?.() ?? 0
    this.#tickedMs = clock.monoMs()
    this.#machineOffsetMs = clock.wallMs() - this.#tickedMs
  }

  /** The time of the node for one reading of the machine's clocks, in Unix ms. */
  timeAt(machineMs: number, monoMs: number): number {
    const offsetMs = machineMs - monoMs - this.#sleptMs
    const jumpMs = offsetMs - this.#machineOffsetMs
    this.#machineOffsetMs = offsetMs
    if (Math.abs(jumpMs) > CLOCK_TOLERANCE_MS) this.#noteJump(jumpMs)
    return machineMs - this.#ignoredMs
  }

  /** How far the machine's clock is ahead of the node's time; `undefined` unless the node ignores a jump. */
  get ignoredMs(): number | undefined {
    const { kind } = this.#state
    return kind === 'waiting' || kind === 'ignoring' ? Math.round(this.#ignoredMs) : undefined
  }

  /** How far the node's time is behind if the latest jump was really a pause of the machine. */
  get possiblePauseMs(): number {
    const state = this.#state
    const isUndecided = state.kind === 'waiting' && this.#peerClocks.isAnySilentSince(state.jumpedMs + QUEUED_MS)
    return isUndecided ? Math.max(0, Math.ceil(this.#ignoredMs)) : 0
  }

  /** The rule `start`. `loggedMs`: how far its clock had come in the log, or `undefined` if the node was never a member. */
  start(loggedMs: number | undefined): void {
    this.#readClocks()
    this.#state = { kind: 'starting', hasLoggedTime: loggedMs !== undefined }
    this.#ignoredMs = loggedMs === undefined ? 0 : Math.max(0, this.#clock.wallMs() - loggedMs)
    if (this.#isDateReplaced) this.followMachine()
  }

  /** Whether a peer has contradicted the clock of a starting node, and other members may still decide. */
  awaitsPeers(memberCount: number): boolean {
    const { size } = this.#peerClocks
    const haveSomeAnswered = size > 0 && size < memberCount
    const isUndecided = this.#state.kind === 'starting' && haveSomeAnswered && !this.#isOutvoted
    return isUndecided && this.#runningMs < WAIT_MS
  }

  /** The rule `tie`. Called before the node admits its first client. */
  finishStart(): void {
    this.#readClocks()
    if (this.#state.kind !== 'starting') return
    if (this.#isOutvoted) this.#state = { kind: 'ignoring' }
    else this.followMachine()
    this.#judge()
  }

  get #isOutvoted(): boolean {
    const { high } = this.#reached
    return high < this.#machineOffsetMs - CLOCK_TOLERANCE_MS
  }

  /** Called with the heartbeat of each hello and message, also in an envelope, before the replica receives it. */
  heard(peer: string, heartbeat: Heartbeat): void {
    if (!this.#peerClocks.isNews(peer, heartbeat)) return
    const monoMs = this.#readClocks()
    const lacksTime = this.#state.kind === 'starting' && !this.#state.hasLoggedTime && this.#peerClocks.size === 0
    this.#peerClocks.add(peer, heartbeat, monoMs + this.#sleptMs, this.#runningMs)
    // Without a log, no time is certain to have been reached, so the first peer may also set the time back.
    if (lacksTime) this.#ignoredMs = this.#unconfirmedAheadMs()
    this.#judge()
  }

  tick(isMember: (peer: string) => boolean): void {
    const monoMs = this.#readClocks()
    this.#runningMs += Math.min(monoMs - this.#tickedMs, TICK_MS_MAX)
    this.#tickedMs = monoMs
    this.#peerClocks.dropUnless(isMember)
    const state = this.#state
    // The rule `peers`.
    if (state.kind === 'waiting' && this.#runningMs - state.jumpedMs >= WAIT_MS) {
      this.#peerClocks.dropSilentSince(state.jumpedMs + QUEUED_MS)
      this.#state = { kind: 'ignoring' }
    }
    this.#judge()
  }

  followMachine(): void {
    this.#state = { kind: 'following' }
    this.#ignoredMs = 0
    if (this.#hasWarned) this.#logger.info({}, FOLLOWING_TEXT)
    this.#hasWarned = false
  }

  /** Notices a jump, and returns the monotonic time. */
  #readClocks(): number {
    const monoMs = this.#clock.monoMs()
    this.timeAt(this.#clock.wallMs(), monoMs)
    return monoMs
  }

  /** The rules `jump` and `explained`. */
  #noteJump(jumpMs: number): void {
    const formerSuspendedMs = this.#suspendedMs
    this.#suspendedMs = this.#clock.suspendedMs?.() ?? 0
    const isSuspension = jumpMs > 0 && this.#suspendedMs - formerSuspendedMs >= jumpMs - CLOCK_TOLERANCE_MS
    if (isSuspension) {
      this.#sleptMs += jumpMs
      this.#machineOffsetMs -= jumpMs
    } else if (this.#isDateReplaced) this.followMachine()
    else this.#ignore(jumpMs)
  }

  get #isDateReplaced(): boolean {
    return this.#clock.isDateReplaced?.() === true
  }

  #ignore(jumpMs: number): void {
    this.#ignoredMs += jumpMs
    if (this.#state.kind === 'following') {
      this.#peerClocks.dropSilentSince(this.#runningMs - SILENT_MS)
      this.#state = { kind: 'waiting', jumpedMs: this.#runningMs }
    }
    this.#judge()
  }

  /** The rule `confirm`. Without the clocks of peers, the machine's own is the majority. */
  #judge(): void {
    const { kind } = this.#state
    if (kind === 'following' || (kind === 'starting' && this.#peerClocks.size === 0)) return
    if (this.#ignoredMs > 0) this.#ignoredMs = Math.min(this.#ignoredMs, this.#unconfirmedAheadMs())
    else this.#ignoredMs = -Math.min(-this.#ignoredMs, this.#unconfirmedBehindMs())
    if (Math.abs(this.#ignoredMs) <= CLOCK_TOLERANCE_MS) this.followMachine()
    else if (kind !== 'starting') this.#warn()
  }

  get #reached(): Medians {
    return this.#peerClocks.reached(this.#machineOffsetMs, this.#clock.monoMs() + this.#sleptMs)
  }

  /** How far the machine's clock is ahead of the time that most nodes have reached. */
  #unconfirmedAheadMs(): number {
    const { low } = this.#reached
    return Math.max(0, this.#machineOffsetMs - low)
  }

  /** How far it is behind most machines. Their heartbeats may be a little old, which must not drag the time back. */
  #unconfirmedBehindMs(): number {
    const { high } = this.#peerClocks.machines(this.#machineOffsetMs)
    return Math.max(0, high + QUEUED_MS - this.#machineOffsetMs)
  }

  #warn(): void {
    if (this.#hasWarned) return
    this.#hasWarned = true
    this.#logger.warn({ clockIgnoredMs: this.ignoredMs }, IGNORING_TEXT)
  }
}
