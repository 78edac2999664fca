/**
 * Deleting, replacing or touching a small map, set or ranking rewrites each of its elements, and the history copies
 * the value that a write replaces. A short request can thus need far more memory than it is charged, until the turn ends.
 * Sessions therefore take turns at such writes.
 */

import type { Timers } from '../core/ports.ts'

/** After rewrites of this size, the next write waits for another turn. */
export const REWRITE_SLICE_BYTES: number = 4 * 2 ** 20

export class RewritePacer {
  readonly #timers: Pick<Timers, 'afterTurn'>
  /** In the order of arrival. */
  readonly #waiting = new Set<() => void>()
  #bytesSincePause = 0

  constructor(timers: Pick<Timers, 'afterTurn'>) {
    this.#timers = timers
  }

  get isPaused(): boolean {
    return this.#bytesSincePause >= REWRITE_SLICE_BYTES
  }

  /** Call this after the write, so that the host ends its turn before the pause ends. */
  add(bytes: number): void {
    if (this.isPaused) return
    this.#bytesSincePause += bytes
    if (this.isPaused) this.#timers.afterTurn(() => this.#resume())
  }

  /** During a pause: calls back once, when it is this session's turn. */
  wait(resume: () => void): void {
    this.#waiting.add(resume)
  }

  /** Makes a write when it is its turn. `bytesOf` is called just before, because the value may change meanwhile. */
  inTurn<T>(bytesOf: () => number, write: () => Promise<T>): Promise<T> {
    const start = async (): Promise<T> => {
      const bytes = bytesOf()
      const written = write()
      this.add(bytes)
      return written
    }
    return this.isPaused ? new Promise((resolve) => this.wait(() => resolve(start()))) : start()
  }

  #resume(): void {
    this.#bytesSincePause = 0
    for (const resume of this.#waiting) {
      if (this.isPaused) return
      this.#waiting.delete(resume)
      resume()
    }
  }
}
