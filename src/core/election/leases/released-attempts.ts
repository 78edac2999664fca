/**
 * The attempts whose votes were given back for good. Their candidates never ask again, so a further request is a late
 * one, or comes from a node that has missed the release. Ignoring a request is always safe, and so is forgetting an attempt.
 */

import type { AttemptId } from '../../protocol/election-message.ts'

/** A voter remembers at least this many attempts, and at most twice as many. */
const ATTEMPTS_KEPT = 8_192

export class ReleasedAttempts {
  #newer = new Set<AttemptId>()
  #older = new Set<AttemptId>()

  add(attempt: AttemptId): void {
    if (this.#newer.size >= ATTEMPTS_KEPT) {
      this.#older = this.#newer
      this.#newer = new Set()
    }
    this.#newer.add(attempt)
  }

  has(attempt: AttemptId): boolean {
    return this.#newer.has(attempt) || this.#older.has(attempt)
  }
}
