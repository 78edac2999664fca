/** Tracks the scans and backups that only the current node can continue, because it keeps their snapshots. */

import type { Clock } from '../../core/ports.ts'

/** A reader that has not continued for this long may be gone, and the node has dropped its snapshot. */
const IDLE_MS = 35_000

export class UnfinishedReads {
  /** Called when the last read has finished, before its reader can begin another one. */
  onAllFinished: (() => void) | undefined
  readonly #clock: Clock
  /** Reader → when it last continued, monotonic ms. The oldest comes first. */
  readonly #continuedMs = new Map<object, number>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get exist(): boolean {
    this.#dropIdle()
    return this.#continuedMs.size > 0
  }

  /** Call this once the reader has a snapshot, and before each further request. */
  continued(reader: object): void {
    this.#continuedMs.delete(reader)
    this.#dropIdle()
    this.#continuedMs.set(reader, this.#clock.monoMs())
  }

  finished(reader: object): void {
    this.#continuedMs.delete(reader)
    if (!this.exist) this.onAllFinished?.()
  }

  #dropIdle(): void {
    for (const [reader, continuedMs] of this.#continuedMs) {
      if (this.#clock.monoMs() - continuedMs < IDLE_MS) return
      this.#continuedMs.delete(reader)
    }
  }
}
