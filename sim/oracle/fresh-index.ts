/** Rebuilds a merged value from the entries of a replica, without affecting the replica's own index or its clock. */

import type { Replica } from '../../src/core/replica.ts'
import { RowNumbers } from '../../src/core/store/table/row-numbers.ts'
import { ValueIndex } from '../../src/core/values/rows/value-index.ts'

/** Indexes the value as of `nowMs`, in Unix ms. The result is valid only until the replica's next step. */
export function freshIndex({ store, values: { families } }: Replica, key: string, nowMs: number): ValueIndex {
  const index = new ValueIndex(key, { store, families, scores: new RowNumbers(Float64Array) }, nowMs)
  index.build(Number.POSITIVE_INFINITY)
  return index
}
