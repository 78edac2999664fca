/** Rebuilds a merged value from the entries of a replica, without affecting the replica's own index or its clock. */

import type { Entry } from '../../src/core/model/entry.ts'
import type { Replica } from '../../src/core/replica.ts'
import { RowNumbers } from '../../src/core/store/table/row-numbers.ts'
import { ValueIndex } from '../../src/core/values/rows/value-index.ts'
import type { Value } from '../../src/core/values/value.ts'

/** Indexes the value as of `nowMs`, in Unix ms. The result is valid only until the replica's next step. */
export function freshIndex({ store, values: { families } }: Replica, key: string, nowMs: number): ValueIndex {
  const index = new ValueIndex(key, { store, families, scores: new RowNumbers(Float64Array) }, nowMs)
  index.build(Number.POSITIVE_INFINITY)
  return index
}

/** The entries of the visible fields or members, without shards and without the plain entry. */
export function elementEntriesOf(value: Value): readonly Entry[] {
  const named = [...value.elements()].filter((element) => element !== '')
  return named.flatMap((element) => value.element(element).entry ?? [])
}
