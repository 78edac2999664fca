/**
 * Rate-limits the warnings that untrusted clients can trigger, so that they cannot flood the log. Each subject, such as
 * an address, gets at most one line per minute, and the interval doubles while the same warning keeps recurring. Each
 * line reports how many warnings were suppressed since the previous one. Suppressed warnings are logged at level
 * `debug`.
 */

import type { Clock, Logger } from '../core/ports.ts'

const INTERVAL_MS = 60_000
const INTERVAL_MS_MAX = 86_400_000
/** The maximum number of subjects that are logged per minute. Warnings about further subjects are suppressed. */
export const SUBJECTS_MAX = 100

export class RepeatedWarnings {
  readonly #logger: Logger
  readonly #clock: Clock
  /** The latest line of each subject, from the oldest to the newest. */
  readonly #lines = new Map<
    string,
    { readonly ms: number; readonly text: string; readonly pauseMs: number; unlogged: number }
  >()

  constructor(logger: Logger, clock: Clock) {
    this.#logger = logger
    this.#clock = clock
  }

  warn(subject: string, fields: object, text: string): void {
    const ms = this.#clock.monoMs()
    const line = this.#lines.get(subject)
    const isRepeated = line?.text === text && line.unlogged > 0
    const pauseMs = isRepeated ? line.pauseMs : INTERVAL_MS
    if (line === undefined ? this.#tryFreeSlot(ms) : ms - line.ms >= pauseMs) {
      this.#lines.delete(subject)
      this.#lines.set(subject, {
        ms,
        text,
        pauseMs: Math.min(isRepeated ? 2 * pauseMs : pauseMs, INTERVAL_MS_MAX),
        unlogged: 0,
      })
      this.#logger.warn(line === undefined ? fields : { ...fields, more: line.unlogged }, text)
      return
    }
    if (line !== undefined) line.unlogged++
    this.#logger.debug(fields, text)
  }

  #tryFreeSlot(nowMs: number): boolean {
    const [oldest] = this.#lines
    if (oldest === undefined || this.#lines.size < SUBJECTS_MAX) return true
    return nowMs - oldest[1].ms >= INTERVAL_MS && this.#lines.delete(oldest[0])
  }
}
