/** The interface through which the store notifies other components of every change, by row number. */

/** `ended`: a tombstone, a removal, or a value whose expiry the store has processed. */
export type RowState = 'empty' | 'living' | 'ended'

export interface RowObserver {
  /** Called while the row still has its previous entry. Not called for a new key. */
  rowWillChange?(row: number): void
  /** A row that has become empty still has its key. */
  rowChanged(row: number, was: RowState, is: RowState): void
  /** The memory that the observer uses for the entries. */
  readonly memoryBytes?: number
  /** The memory of living entries that the observer knows to be garbage. */
  readonly backlogBytes?: number
  /** The part of `backlogBytes` that belongs to cache keys. */
  readonly cacheBacklogBytes?: number
}
