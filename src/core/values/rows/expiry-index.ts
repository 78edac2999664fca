/**
 * The expiries of the internal entries of one indexed value. It is usually empty for a large value, which uses a
 * marker.
 */

import { type Expiry, NEVER_MS, NO_EXPIRY, winningExpiry } from '../expiry-order.ts'

export class ExpiryIndex {
  /** The visible rows that have an expiry or were touched by a client. */
  readonly #byRow = new Map<number, Expiry>()
  /** Invariant: no row expires before this time, Unix ms. */
  #earliestMs = NEVER_MS
  /** The cached winning expiry, or `undefined` if it must be recomputed. */
  #winner: Expiry | undefined = NO_EXPIRY

  get size(): number {
    return this.#byRow.size
  }

  get rows(): Iterable<number> {
    return this.#byRow.keys()
  }

  get winner(): Expiry {
    this.#winner ??= [...this.#byRow.values()].reduce(winningExpiry, NO_EXPIRY)
    return this.#winner
  }

  set(row: number, expiry: Expiry): void {
    const former = this.#byRow.get(row)
    if (expiry === NO_EXPIRY) this.#byRow.delete(row)
    else this.#byRow.set(row, expiry)
    this.#earliestMs = Math.min(this.#earliestMs, expiry.expiresAt ?? NEVER_MS)
    const winner = this.#winner
    if (winner === undefined) return
    const hasWinnerGone = former !== undefined && isSame(former, winner) && !isSame(expiry, winner)
    this.#winner = hasWinnerGone ? undefined : winningExpiry(winner, expiry)
  }

  /** Returns the rows that have expired by `nowMs` (Unix ms). The caller must call `set` for each of them. */
  takeExpired(nowMs: number): readonly number[] {
    const expired: number[] = []
    if (nowMs < this.#earliestMs) return expired
    this.#earliestMs = NEVER_MS
    for (const [row, { expiresAt = NEVER_MS }] of this.#byRow) {
      if (expiresAt <= nowMs) expired.push(row)
      else this.#earliestMs = Math.min(this.#earliestMs, expiresAt)
    }
    return expired
  }

  areAllNear(endMs: number, distanceMs: number): boolean {
    return [...this.#byRow.values()].every(({ expiresAt = NEVER_MS }) => Math.abs(endMs - expiresAt) <= distanceMs)
  }
}

function isSame(a: Expiry, b: Expiry): boolean {
  return a.askedAt === b.askedAt && a.expiresAt === b.expiresAt
}
