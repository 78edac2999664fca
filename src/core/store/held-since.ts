/**
 * For each row, the time of the oldest value that its key has had since it last had no entry. Early garbage collection
 * needs it to tell which keys an absent member may know. Keys that were never overwritten take no memory here.
 */

import { HLC_PER_MS } from '../model/hybrid-clock.ts'
import { RowNumbers } from './table/row-numbers.ts'

/** Times are rounded down to whole seconds, so that they fit in 32 bits. That spares a few keys more, never fewer. */
const HLC_PER_SECOND = 1_000 * HLC_PER_MS

export class HeldSince {
  /** Seconds since 2020 plus 1; 0 while the row has had only its present value. */
  readonly #seconds = new RowNumbers(Uint32Array)

  /** HLC; `Infinity` while the row has had only its present value. */
  get(row: number): number {
    const seconds = this.#seconds.get(row)
    return seconds === 0 ? Number.POSITIVE_INFINITY : (seconds - 1) * HLC_PER_SECOND
  }

  /** The key of this row has had a value of this time. */
  note(row: number, time: number): void {
    if (time < this.get(row)) this.#seconds.set(row, Math.floor(time / HLC_PER_SECOND) + 1)
  }

  /** The row has lost its key. */
  forget(row: number): void {
    this.#seconds.set(row, 0)
  }
}
