/**
 * Measures the values outside the cache that expire, and counts those that were touched. During a partition the rule
 * `spare` keeps one more copy of them, so `hearsay doctor` needs both figures to tell whether the limit has room for it.
 */

import { isHiddenKey, isShardKey } from '../model/hidden-key.ts'
import { isEvictableRow } from '../store/collection-queues.ts'
import type { RowObserver, RowState } from '../store/row-observer.ts'
import type { Store } from '../store/store.ts'
import { RowSet } from '../store/table/row-set.ts'
import { livingBytesAt } from './eviction-order.ts'

export class ExpiringData implements RowObserver {
  /** The memory of the visible entries with an expiry. Read-only for other classes. */
  bytes = 0
  readonly #store: Store
  readonly #evictPrefixes: readonly string[]
  readonly #expiringRows = new RowSet()
  readonly #touchedRows = new RowSet()

  constructor(store: Store, evictPrefixes: readonly string[]) {
    this.#store = store
    this.#evictPrefixes = evictPrefixes
    store.observe(this)
  }

  /** The number of visible entries whose latest write is a touch. */
  get touchedCount(): number {
    return this.#touchedRows.size
  }

  rowWillChange(row: number): void {
    this.#touchedRows.delete(row)
    if (this.#expiringRows.delete(row)) this.bytes -= livingBytesAt(this.#store, row)
  }

  rowChanged(row: number, _was: RowState, is: RowState): void {
    if (is !== 'living') return
    const { records } = this.#store
    const expires = records.expiryAt(row) !== Number.POSITIVE_INFINITY
    const isTouched = this.#isTouched(row)
    if ((!expires && !isTouched) || isEvictableRow(this.#evictPrefixes, records, row)) return
    if (isTouched) this.#touchedRows.add(row)
    if (!expires) return
    this.#expiringRows.add(row)
    this.bytes += livingBytesAt(this.#store, row)
  }

  /** Nodes themselves touch the shards of a counter, to align the expiries that concurrent increments have set. */
  #isTouched(row: number): boolean {
    const { records, touchedCount } = this.#store
    if (touchedCount === 0 || records.headAt(row).renews === undefined) return false
    const key = records.keyAt(row)
    return !isHiddenKey(key) || !isShardKey(key)
  }
}
