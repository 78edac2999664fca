/**
 * Tells whether a client makes progress with the memory that it holds. It counts ticks and reads no clock, so a pause of
 * the node is not blamed on its clients.
 */

export const TICK_MS = 100
/** A client is stalled unless it transfers this share of its memory within this time. A trickle is no progress. */
const PROGRESS_SHARE = 1 / 8
export const STALLED_MS = 2_000
/** A client that has transferred nothing at all for this time is dead. */
export const DEAD_MS = 30_000

export class ProgressMeter {
  #slowMs = 0
  #silentMs = 0
  /** The transferred bytes at the latest progress, and at the latest tick. */
  #progressBytes = 0
  #tickBytes = 0

  get isStalled(): boolean {
    return this.#slowMs >= STALLED_MS
  }

  get isDead(): boolean {
    return this.#silentMs >= DEAD_MS
  }

  /** `transferredBytes`: a running total. `owedBytes`: the memory that only the client can free. */
  tick(transferredBytes: number, owedBytes: number): void {
    this.#silentMs = transferredBytes === this.#tickBytes ? this.#silentMs + TICK_MS : 0
    this.#tickBytes = transferredBytes
    this.#slowMs += TICK_MS
    if (Math.abs(transferredBytes - this.#progressBytes) < PROGRESS_SHARE * owedBytes) return
    this.#progressBytes = transferredBytes
    this.reset()
  }

  reset(): void {
    this.#slowMs = 0
    this.#silentMs = 0
  }
}
