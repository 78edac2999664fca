/**
 * For each row, the time of the oldest value that its key has had since it was added to the store. Early garbage
 * collection uses it to determine which keys an absent member may have. Keys that were never overwritten need no memory
 * here.
 */

import { HLC_PER_MS } from '../model/hybrid-clock.ts'
import { RowNumbers } from './table/row-numbers.ts'

/** Times are rounded down to whole seconds, so that they fit in 32 bits. That spares a few keys more, never fewer. */
const HLC_PER_SECOND = 1_000 * HLC_PER_MS

export class HeldSince {
  /** Seconds since 2020 plus 1, or 0 if the row has had only its current value. */
  readonly #seconds = new RowNumbers(Uint32Array)

  /** An HLC time, or `Infinity` if the row has had only its current value. */
  get(row: number): number {
    const seconds = this.#seconds.get(row)
    return seconds === 0 ? Number.POSITIVE_INFINITY : (seconds - 1) * HLC_PER_SECOND
  }

  /** Records that the key of this row has had a value with this timestamp. */
  note(row: number, time: number): void {
    if (time < this.get(row)) this.#seconds.set(row, Math.floor(time / HLC_PER_SECOND) + 1)
  }

  /** Call this when the key of the row leaves the store. */
  forget(row: number): void {
    this.#seconds.set(row, 0)
  }
}
