/**
 * Detects clients that drain their buffers slowly or not at all. It counts ticks and reads no clock, so a pause of the
 * node is not blamed on its clients.
 */

export const TICK_MS = 100
/** A client is slow unless it transfers this share of its memory within `STALLED_MS`. */
const PROGRESS_SHARE = 1 / 8
/** A client is stalled unless it transfers this many bytes within `STALLED_MS`. */
export const TRICKLE_BYTES = 2_048
export const STALLED_MS = 2_000
/** A client that has transferred nothing at all for this time is dead. */
export const DEAD_MS = 30_000

/** The time since a running total has last advanced by a given distance. */
class Lap {
  ms = 0
  #startBytes = 0

  /** Returns whether the total has advanced by `distanceBytes`, and restarts the measurement if so. */
  tick(totalBytes: number, distanceBytes: number): boolean {
    this.ms += TICK_MS
    if (Math.abs(totalBytes - this.#startBytes) < distanceBytes) return false
    this.#startBytes = totalBytes
    this.ms = 0
    return true
  }
}

export class ProgressMeter {
  readonly #share = new Lap()
  readonly #trickle = new Lap()
  readonly #byte = new Lap()
  #wasLastShareLate = false

  /** A client stays slow until it transfers `PROGRESS_SHARE` of its memory in time. A stalled one is slow too. */
  get isSlow(): boolean {
    return this.#wasLastShareLate || this.#share.ms >= STALLED_MS || this.isStalled
  }

  get isStalled(): boolean {
    return this.#trickle.ms >= STALLED_MS
  }

  get isDead(): boolean {
    return this.#byte.ms >= DEAD_MS
  }

  /** `transferredBytes`: a running total. `owedBytes`: the memory that only the client can free. */
  tick(transferredBytes: number, owedBytes: number): void {
    this.#byte.tick(transferredBytes, 1)
    this.#trickle.tick(transferredBytes, TRICKLE_BYTES)
    const isLate = this.#share.ms >= STALLED_MS
    const isComplete = this.#share.tick(transferredBytes, PROGRESS_SHARE * owedBytes)
    if (isComplete) this.#wasLastShareLate = isLate
  }

  reset(): void {
    this.#share.ms = 0
    this.#trickle.ms = 0
    this.#byte.ms = 0
    this.#wasLastShareLate = false
  }
}
