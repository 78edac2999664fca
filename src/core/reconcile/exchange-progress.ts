/**
 * The timers of one pull or reconciliation, on the side of the requester. An exchange retries unanswered requests a few
 * times. While its link is down it is suspended instead, for as long as the responder keeps the snapshot.
 */

import { sendingMsOf } from '../model/change-journal.ts'
import type { ReplicaOptions } from '../protocol/options.ts'

export type ExchangeTimeouts = Pick<ReplicaOptions, 'exchangeTimeoutMs' | 'exchangeRetriesMax' | 'snapshotTimeoutMs'>

/** A peer that waits for a suspended exchange says so at every tick. After a longer pause, its wait begins again. */
const CONTEST_PAUSE_MS_MAX = 1_000

/** Other classes only read the fields. All times are monotonic. */
export class ExchangeProgress {
  readonly beganMs: number
  /** When the timeout last restarted. */
  heardMs: number
  /** Whether the link is down. */
  isSuspended = false
  /** Whether the snapshot is older than the current link. */
  wasSuspended = false
  readonly #timeouts: ExchangeTimeouts
  /** When the latest reply arrived. */
  #advancedMs: number
  /** The work of earlier exchanges with this peer that had to give way. */
  #discardedMs = 0
  #retries = 0
  /** Extends the timeout until the first reply. */
  #sendingMs = 0
  #contestedSinceMs = 0
  #contestedMs = Number.NEGATIVE_INFINITY

  constructor(timeouts: ExchangeTimeouts, nowMs: number) {
    this.#timeouts = timeouts
    this.beganMs = nowMs
    this.heardMs = nowMs
    this.#advancedMs = nowMs
  }

  /** How long this exchange has lasted until its latest reply, together with those that it replaces. */
  get workedMs(): number {
    return this.#discardedMs + this.#advancedMs - this.beganMs
  }

  replaces(discardedMs: number): void {
    this.#discardedMs = discardedMs
  }

  /** A first request with this many origins must not be repeated while a slow line still carries it. */
  allowForRequest(origins: number): void {
    this.#sendingMs = sendingMsOf(origins)
  }

  /** A reply has arrived. */
  advance(nowMs: number): void {
    this.#sendingMs = 0
    this.heardMs = nowMs
    this.#advancedMs = nowMs
    this.#retries = 0
  }

  /** Restarts the timeout while no reply can be expected, for example because it is queued after a long message. */
  postpone(nowMs: number): void {
    this.heardMs = nowMs
  }

  /** Like `postpone`, but the earlier timeouts no longer count either. */
  restartRetries(nowMs: number): void {
    this.heardMs = nowMs
    this.#retries = 0
  }

  suspend(): void {
    this.isSuspended = true
    this.wasSuspended = true
  }

  /** The caller repeats its unanswered requests. */
  resume(nowMs: number): void {
    this.isSuspended = false
    this.heardMs = nowMs
    this.#retries = 0
    this.#contestedMs = Number.NEGATIVE_INFINITY
  }

  /**
   * The rule `giveWay`. Records that another exchange is waiting for this one, and returns whether this one must end.
   * The more work would be wasted, the longer its link is worth waiting for.
   */
  contest(nowMs: number): boolean {
    if (!this.isSuspended) return false
    if (nowMs - this.#contestedMs > CONTEST_PAUSE_MS_MAX) this.#contestedSinceMs = nowMs
    this.#contestedMs = nowMs
    return nowMs - this.#contestedSinceMs >= this.workedMs
  }

  /** What the requester must do now. */
  tick(nowMs: number): 'wait' | 'retry' | 'abandon' {
    const { exchangeTimeoutMs, exchangeRetriesMax, snapshotTimeoutMs } = this.#timeouts
    if (this.isSuspended) return nowMs - this.#advancedMs > snapshotTimeoutMs ? 'abandon' : 'wait'
    if (nowMs - this.heardMs < exchangeTimeoutMs + this.#sendingMs) return 'wait'
    if (this.#retries >= exchangeRetriesMax) return 'abandon'
    this.#retries++
    this.heardMs = nowMs
    return 'retry'
  }
}

/** A pull or reconciliation in which this node is the requester. */
export interface Transfer {
  readonly peer: string
  readonly exchange: number
  readonly progress: ExchangeProgress
  /** The approximate size of the entries that have arrived. */
  readonly receivedBytes: number
}
