/**
 * Estimates cluster time: the Unix time according to the nodes. A device's clock may be wrong by days, and the user may
 * adjust it while a change is unsent. Each timestamp received from a node is a lower bound on cluster time, from which
 * the device extrapolates with its monotonic clock.
 */

import { unixMsFromHlc } from '../core/model/hybrid-clock.ts'
import type { Clock } from '../core/ports.ts'
import type { Change } from './change.ts'

/** A Unix time before all writes. */
const LONG_AGO_MS = 0
/** The largest clock adjustment that is attributed to automatic time synchronization. */
const CORRECTION_MS_MAX = 60_000

export class NodeTime {
  readonly #clock: Clock
  readonly #author: string
  /** Cluster time minus the monotonic clock, or `undefined` until this process has received a timestamp. */
  #aheadOfMonoMs: number | undefined
  /** How far the device's clock was behind cluster time when the latest timestamp arrived. */
  #measuredBehindMs: number | undefined

  /** Only the changes of `author` have monotonic times that are comparable with `clock`. */
  constructor(clock: Clock, author: string) {
    this.#author = author
    this.#clock = clock
  }

  /** Restores the clock offset that an earlier process saved. */
  restore(behindMs: number | undefined): void {
    this.#aheadOfMonoMs = undefined
    this.#measuredBehindMs = behindMs
  }

  /** Updates the estimate with a timestamp that has just arrived from a node. */
  observe(time: number): void {
    const ahead = unixMsFromHlc(time) - this.#clock.monoMs()
    this.#aheadOfMonoMs = Math.max(ahead, this.#aheadOfMonoMs ?? ahead)
    this.#measuredBehindMs = this.#extrapolatedBehindMs(this.#aheadOfMonoMs)
  }

  /**
   * How far the device's clock is behind cluster time, or `undefined` if it has never connected. The monotonic clock
   * may pause while a machine sleeps, which makes the extrapolation too early. The result is therefore the greater of
   * the measured and the extrapolated offset.
   */
  get behindMs(): number | undefined {
    if (this.#aheadOfMonoMs === undefined || this.#measuredBehindMs === undefined) return this.#measuredBehindMs
    return Math.max(this.#measuredBehindMs, this.#extrapolatedBehindMs(this.#aheadOfMonoMs))
  }

  get nowMs(): number {
    return this.#clock.wallMs() + (this.behindMs ?? 0)
  }

  #extrapolatedBehindMs(aheadOfMonoMs: number): number {
    return this.#clock.monoMs() + aheadOfMonoMs - this.#clock.wallMs()
  }

  /**
   * Returns when the change was made, in cluster time. A constant error of the device's clock has no effect. If the
   * clock has been adjusted since, the earlier of two estimates is used. If even that is in the future, the time is
   * unknown, and the change is treated as older than all other writes.
   */
  whenMade({ madeMs, behindMs, author, monoMs }: Change): number {
    const clock = this.#clock
    if (author === this.#author && monoMs !== undefined)
      return this.nowMs - Math.max(clock.monoMs() - monoMs, clock.wallMs() - madeMs)
    const estimate = madeMs + Math.min(this.behindMs ?? 0, behindMs ?? Number.POSITIVE_INFINITY)
    return estimate > this.nowMs + CORRECTION_MS_MAX ? LONG_AGO_MS : estimate
  }
}
