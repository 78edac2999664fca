/** What a reconciliation knows of one side: the summary of its store at one instant, and the entries of that instant. */

import type { SetHash } from '../model/set-hash.ts'
import type { Cells } from '../sketch/cells.ts'
import type { StoreSnapshot } from './store-snapshot.ts'

export interface ReconcileSnapshot {
  readonly entries: StoreSnapshot
  readonly cells: Cells
  readonly estimator: Uint8Array
  /** The hash of all entries. Nobody changes it. */
  readonly sum: SetHash
}
