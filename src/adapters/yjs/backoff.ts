/** The pauses between the retries of a failed step. */

const PAUSE_MS_MIN = 250
const PAUSE_MS_MAX = 10_000

export class Backoff {
  #failures = 0

  /** Counts a failure, and returns a pause that doubles each time. It is random, so that editors do not retry together. */
  failed(): number {
    const longestMs = Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN * 2 ** this.#failures)
    this.#failures++
    return longestMs * (0.75 + Math.random() / 4)
  }

  succeeded(): void {
    this.#failures = 0
  }
}
