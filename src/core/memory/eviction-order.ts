/**
 * Orders the live entries of the cache, least recently written first, regardless of how and when they arrived. A merged
 * value is evicted when the last of its rows leaves the queue, so its latest change determines its position.
 */

import { invariant } from '../errors.ts'
import { shownKeyOf } from '../model/hidden-key.ts'
import { isEvictableRow } from '../store/collection-queues.ts'
import { QUEUED_BYTES } from '../store/indexed-bytes.ts'
import { SortedRows } from '../store/indexes/sorted-rows.ts'
import type { RowObserver, RowState } from '../store/row-observer.ts'
import type { Store } from '../store/store.ts'
import { RowSet } from '../store/table/row-set.ts'
import { type Families, type IndexedFamily, NO_ROW, STORED_ROW_BYTES } from '../values/rows/families.ts'
import { Remains } from './remains.ts'

/** The memory of a row in the queue. */
const ORDERED_BYTES = 6
/** The rule `remains`: the latest resets and markers may take this share of the cache. */
const REMAINS_SHARE_MAX = 1 / 16

export class EvictionOrder implements RowObserver {
  /** The approximate memory of the cache's live entries. Other classes only read it. */
  livingBytes = 0
  readonly remains: Remains
  readonly #store: Store
  readonly #families: Families
  readonly #prefixes: readonly string[]
  readonly #living = new RowSet()
  /** The living rows that have left the queue. Most belong to merged values with a later change. */
  readonly #passed = new RowSet()
  readonly #queue = new SortedRows((row) => this.#store.records.timeAt(row))
  /** Caches the newest queued row of each large value, so that dequeuing its older rows needs no repeated search. */
  readonly #lateRows = new WeakMap<IndexedFamily, number>()
  /** Whether the row that is changing was in the queue. */
  #wasQueued = false

  constructor(store: Store, families: Families, prefixes: readonly string[]) {
    this.#store = store
    this.#families = families
    this.#prefixes = prefixes
    this.remains = new Remains(store, families)
    if (prefixes.length > 0) store.observe(this)
  }

  get memoryBytes(): number {
    return ORDERED_BYTES * this.#living.size
  }

  get isEmpty(): boolean {
    return this.#queue.size === 0
  }

  get hasExcessRemains(): boolean {
    return this.remains.bytes > REMAINS_SHARE_MAX * this.livingBytes
  }

  rowWillChange(row: number): void {
    if (!this.#living.delete(row)) return
    this.livingBytes -= this.bytesAt(row)
    invariant(this.livingBytes >= 0, 'a row frees no more of the cache than it has added')
    this.remains.forget(row)
    this.#wasQueued = !this.#passed.delete(row)
    if (this.#wasQueued) this.#queue.remove(row, this.#store.records.timeAt(row))
  }

  rowChanged(row: number, _was: RowState, is: RowState): void {
    const { records } = this.#store
    if (is === 'living' && isEvictableRow(this.#prefixes, records, row)) {
      this.#living.add(row)
      this.livingBytes += this.bytesAt(row)
      this.remains.note(row)
      this.#queue.put(row, records.timeAt(row))
    } else if (this.#wasQueued && this.#passed.size > 0) this.requeue(shownKeyOf(records.keyAt(row)))
    this.#wasQueued = false
  }

  /** Takes the oldest row from the queue. Returns the key of its value, unless the value has a later row. */
  takeOldest(): string | undefined {
    const { records } = this.#store
    const row = this.#queue.first
    invariant(this.#isQueued(row), 'the eviction queue contains only live rows of the cache')
    this.#queue.remove(row, records.timeAt(row))
    this.#passed.add(row)
    const key = shownKeyOf(records.keyAt(row))
    return this.#families.has(key) && this.#hasQueuedRow(key) ? undefined : key
  }

  /** Makes sure that a value has a row in the queue. Without one, it would never be evicted. */
  requeue(key: string): void {
    for (const row of [this.#store.rowOf(key), this.#families.anyLivingRowOf(key)])
      if (row !== NO_ROW && this.#passed.delete(row)) this.#queue.put(row, this.#store.records.timeAt(row))
  }

  /** The approximate memory of a live row. */
  bytesAt(row: number): number {
    return livingBytesAt(this.#store, row)
  }

  #hasQueuedRow(key: string): boolean {
    const { records } = this.#store
    if (this.#isQueued(this.#store.rowOf(key))) return true
    const family = this.#families.indexedOf(key)
    const known = (family && this.#lateRows.get(family)) ?? NO_ROW
    if (this.#isQueued(known) && shownKeyOf(records.keyAt(known)) === key) return true
    let latest = NO_ROW
    for (const rows of [...this.#families.rowsOf(key), family?.markers ?? []])
      for (const row of rows)
        if (this.#isQueued(row) && (latest === NO_ROW || records.timeAt(row) > records.timeAt(latest))) latest = row
    if (family !== undefined) this.#lateRows.set(family, latest)
    return latest !== NO_ROW
  }

  #isQueued(row: number): boolean {
    return row !== NO_ROW && this.#living.has(row) && !this.#passed.has(row)
  }
}

/** The memory of a row with a visible entry. */
export function livingBytesAt({ records }: Store, row: number): number {
  const expiryBytes = records.expiryAt(row) === Number.POSITIVE_INFINITY ? 0 : QUEUED_BYTES
  records.locateKey(row)
  return STORED_ROW_BYTES + expiryBytes + records.keyEnd - records.keyStart + records.valueLengthAt(row)
}
