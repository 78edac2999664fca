/**
 * Reports the progress of recovery in `status`, in the error for early requests, and to the logger. It logs one line at
 * the start, at most one per second while reading, and one at the end. Recovering an empty log produces no lines.
 */

import type { Clock, Logger } from '../../core/ports.ts'
import type { StatusReport } from '../../core/protocol/report.ts'

/**
 * Lines are at least `LINE_MS_MIN` apart. One is due after a further `LINE_SHARE_MIN` of the log, or after
 * `LINE_MS_MAX`.
 */
const LINE_MS_MIN = 1_000
const LINE_SHARE_MIN = 0.1
const LINE_MS_MAX = 10_000

export class RecoveryProgress {
  readonly #logger: Logger
  readonly #clock: Pick<Clock, 'monoMs'>
  readonly #startedMs: number
  #bytes = 0
  #bytesAll = 0
  #lineMs = 0
  #lineBytes = 0
  #isOver = false

  constructor(logger: Logger, clock: Pick<Clock, 'monoMs'>) {
    this.#logger = logger
    this.#clock = clock
    this.#startedMs = clock.monoMs()
  }

  /** Recovery has read `bytes` of `bytesAll`. 0 begins a new recovery. */
  readonly progress = (bytes: number, bytesAll: number): void => {
    this.#bytes = Math.min(bytes, bytesAll)
    this.#bytesAll = bytesAll
    const nowMs = this.#clock.monoMs()
    if (bytes === 0 && bytesAll > 0) {
      this.#lineWritten(nowMs)
      this.#logger.info({ bytes: bytesAll }, `Reading the log: ${sizeWords(bytesAll)}`)
    }
    const sinceMs = nowMs - this.#lineMs
    const isMuch = this.#bytes - this.#lineBytes >= bytesAll * LINE_SHARE_MIN
    if (sinceMs < LINE_MS_MIN || (!isMuch && sinceMs < LINE_MS_MAX) || bytes >= bytesAll) return
    this.#lineWritten(nowMs)
    this.#logger.info({ bytes, bytesAll }, `Reading the log: ${this.#percent()} %`)
  }

  /** Recovery is complete. */
  end(entries: number): void {
    this.#isOver = true
    if (this.#bytesAll === 0) return
    const ms = Math.round(this.#clock.monoMs() - this.#startedMs)
    this.#logger.info({ entries, ms, bytes: this.#bytesAll }, 'Finished reading the log')
  }

  /** `undefined` when recovery is complete. */
  get report(): StatusReport['recovery'] {
    return this.#isOver ? undefined : { bytes: this.#bytes, bytesAll: this.#bytesAll }
  }

  /** A suffix for error messages: a colon and the progress, or an empty string. */
  get text(): string {
    return this.#isOver || this.#bytesAll === 0 ? '' : `: ${this.#percent()} % of ${sizeWords(this.#bytesAll)}`
  }

  #lineWritten(nowMs: number): void {
    this.#lineMs = nowMs
    this.#lineBytes = this.#bytes
  }

  #percent(): number {
    return this.#bytesAll === 0 ? 0 : Math.floor((this.#bytes / this.#bytesAll) * 100)
  }
}

function sizeWords(bytes: number): string {
  if (bytes < 1e6) return `${Math.ceil(bytes / 1e3)} kB`
  return bytes < 1e9 ? `${Math.round(bytes / 1e6)} MB` : `${(bytes / 1e9).toFixed(1)} GB`
}
