/** Sizes the slices of a background job whose work comes from writes, so that it keeps pace with them at any rate. */

import type { Store } from '../store/store.ts'

/** After a turn with many writes, a slice may be this many times as long as usual. */
const SLICE_FACTOR_MAX = 32

export class SlicePace {
  /** The size of a slice at the highest write rates. */
  readonly longest: number
  readonly #store: Store
  readonly #usual: number
  #writesBefore = 0

  /** `usual` is the number of entries per slice at a low write rate. */
  constructor(store: Store, usual: number) {
    this.#store = store
    this.#usual = usual
    this.longest = SLICE_FACTOR_MAX * usual
  }

  /** The size of the next slice: twice the number of writes since `restart`, within the limits. */
  get entriesMax(): number {
    const written = this.#store.writes - this.#writesBefore
    return Math.min(Math.max(this.#usual, 2 * written), this.longest)
  }

  /** Call it after each slice, and when the job begins. */
  restart(): void {
    this.#writesBefore = this.#store.writes
  }
}
