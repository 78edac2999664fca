/** How other parts follow the store. They learn of each change from one place, by the number of its row. */

/** `ended`: a tombstone, a removal, or a value whose expiry the store has processed. */
export type RowState = 'empty' | 'living' | 'ended'

export interface RowObserver {
  /** The row still holds the entry that is about to change. There is no such call for a new key. */
  rowWillChange?(row: number): void
  /** A row that has become empty still has its key. */
  rowChanged(row: number, was: RowState, is: RowState): void
  /** The memory that the observer needs for the entries, bytes. */
  readonly memoryBytes?: number
  /** The memory of living entries that the observer knows to be garbage, bytes. */
  readonly backlogBytes?: number
  /** The part of that which belongs to the cache. */
  readonly cacheBacklogBytes?: number
}
