/** One side of a reconciliation: the summary and the entries of its store, as of the same instant. */

import type { SetHash } from '../model/set-hash.ts'
import type { Cells } from '../sketch/cells.ts'
import type { StoreSnapshot } from './store-snapshot.ts'

export interface ReconcileSnapshot {
  readonly entries: StoreSnapshot
  readonly cells: Cells
  readonly estimator: Uint8Array
  /** The hash of all entries. It must not be modified. */
  readonly sum: SetHash
}
