/** Follows the revisions in the store: how much memory they take, and which of them expires first. */

import type { Entry } from '../model/entry.ts'
import { REVISIONS } from '../model/history-key.ts'
import { HLC_PER_MS } from '../model/hybrid-clock.ts'
import { DeadlineHeap } from '../store/indexes/deadline-heap.ts'
import type { RowObserver, RowState } from '../store/row-observer.ts'
import type { Store } from '../store/store.ts'
import { keyBytesOf } from '../store/table/key-bytes.ts'

/** The memory of an expiring entry with its indexes, without its key and value. */
export const ROW_BYTES = 130
const QUEUED_BYTES = 16
const PREFIX = keyBytesOf(REVISIONS)

export class RevisionRows implements RowObserver {
  /** The number of living revisions and their memory. Read-only for other classes. */
  count = 0
  livingBytes = 0
  /** Includes the deleted and expired ones that await their collection. Read-only for other classes. */
  allBytes = 0
  readonly #store: Store
  readonly #byExpiry = new DeadlineHeap()
  #previousBytes = 0

  constructor(store: Store) {
    this.#store = store
    store.observe(this)
  }

  get memoryBytes(): number {
    return QUEUED_BYTES * this.count
  }

  rowWillChange(row: number): void {
    if (this.allBytes > 0) this.#previousBytes = this.#bytesAt(row)
  }

  rowChanged(row: number, was: RowState, is: RowState): void {
    const { records } = this.#store
    if (!records.keyStartsWith(row, PREFIX)) return
    if (was !== 'empty') this.#account(was, -1, this.#previousBytes)
    if (is !== 'empty') this.#account(is, 1, this.#bytesAt(row))
    if (is === 'living') this.#byExpiry.add(this.#rankOf(row), row)
    else this.#byExpiry.prune(this.count, this.#isQueued)
  }

  /** The oldest revisions that together take `bytes`, with borrowed values. The caller must delete them. */
  takeOldest(bytes: number, countMax: number): readonly Entry[] {
    const rows = new Set<number>()
    let leftBytes = bytes
    while (leftBytes > 0 && rows.size < countMax && this.#byExpiry.size > 0) {
      const rank = this.#byExpiry.peekAt()
      const row = this.#byExpiry.take() ?? 0
      if (!this.#isQueued(row, rank)) continue
      rows.add(row)
      leftBytes -= this.#bytesAt(row)
    }
    return Array.from(rows, (row) => this.#store.records.borrowAt(row))
  }

  readonly #isQueued = (row: number, rank: number): boolean => {
    const { records } = this.#store
    if (this.#store.stateOf(row) !== 'living') return false
    return this.#rankOf(row) === rank && records.keyStartsWith(row, PREFIX)
  }

  /** The counter of the timestamp orders the revisions of one millisecond. */
  #rankOf(row: number): number {
    const { records } = this.#store
    return records.expiryAt(row) + (records.timeAt(row) % HLC_PER_MS) / HLC_PER_MS
  }

  #account(state: RowState, sign: 1 | -1, bytes: number): void {
    this.allBytes += sign * bytes
    if (state !== 'living') return
    this.count += sign
    this.livingBytes += sign * bytes
  }

  #bytesAt(row: number): number {
    const { records } = this.#store
    records.locateKey(row)
    return ROW_BYTES + records.keyEnd - records.keyStart + records.valueLengthAt(row)
  }
}
