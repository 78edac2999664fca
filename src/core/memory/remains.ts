/**
 * The resets and markers in the cache, oldest first. Deleting a merged value leaves them behind as live entries, so
 * eviction by age alone would keep them longer than the values that are still visible.
 */

import { SortedRows } from '../store/indexes/sorted-rows.ts'
import type { Store } from '../store/store.ts'
import { RowSet } from '../store/table/row-set.ts'
import type { Families } from '../values/rows/families.ts'

export class Remains {
  /** The approximate memory of the rows. Other classes only read it. */
  bytes = 0
  readonly #store: Store
  readonly #families: Families
  readonly #rows = new RowSet()
  readonly #queue = new SortedRows((row) => this.#store.records.timeAt(row))

  constructor(store: Store, families: Families) {
    this.#store = store
    this.#families = families
  }

  /** Adds a live row if it contains a reset or a marker. */
  note(row: number): void {
    if (!this.#families.isResetOrMarker(row)) return
    this.#rows.add(row)
    this.#queue.put(row, this.#store.records.timeAt(row))
    this.bytes += this.#families.bytesKeptBy(row)
  }

  /** Call it before the row changes. */
  forget(row: number): void {
    if (!this.#rows.delete(row)) return
    this.#queue.remove(row, this.#store.records.timeAt(row))
    this.bytes -= this.#families.bytesKeptBy(row)
  }

  takeOldest(): number {
    const row = this.#queue.first
    this.forget(row)
    return row
  }
}
