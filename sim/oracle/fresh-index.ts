/** Reads a merged value from the entries of a replica alone. The replica's own index and its clock stay as they are. */

import type { Replica } from '../../src/core/replica.ts'
import { RowNumbers } from '../../src/core/store/table/row-numbers.ts'
import { ValueIndex } from '../../src/core/values/rows/value-index.ts'

/** The value as of this time, Unix ms. Read it before the next step of the replica. */
export function freshIndex({ store, values: { families } }: Replica, key: string, nowMs: number): ValueIndex {
  const index = new ValueIndex(key, { store, families, scores: new RowNumbers(Float64Array) }, nowMs)
  index.build(Number.POSITIVE_INFINITY)
  return index
}
