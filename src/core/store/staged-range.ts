/**
 * Finds the keys of a range in a staging table, which is not sorted. Rows are compared by their bytes, so a key outside the
 * range costs neither a string nor an object.
 */

import { hiddenRange, shownKeyOf } from '../model/hidden-key.ts'
import type { KeyRange } from '../model/key-range.ts'
import { compareRowWith } from './indexes/key-sort.ts'
import type { EntryRecords } from './table/entry-records.ts'
import { keyBytesOf } from './table/key-bytes.ts'

/** The keys as readers know them: a merged value counts by its own key. Some keys outside the range may be among them. */
export function shownKeysIn(records: EntryRecords, range: KeyRange): readonly string[] {
  const plain = boundsOf(range)
  const hidden = boundsOf(hiddenRange(range))
  const keys: string[] = []
  for (let row = 0; row < records.rowsEnd; row++) {
    if (!records.isUsed(row)) continue
    if (isWithin(records, row, plain) || isWithin(records, row, hidden)) keys.push(shownKeyOf(records.keyAt(row)))
  }
  return keys
}

/** Both bounds are inclusive. */
interface Bounds {
  readonly first: Uint8Array
  readonly last: Uint8Array | undefined
}

function boundsOf({ gt = '', gte = gt, lt, lte = lt }: KeyRange): Bounds {
  return { first: keyBytesOf(gte), last: lte === undefined ? undefined : keyBytesOf(lte) }
}

function isWithin(records: EntryRecords, row: number, { first, last }: Bounds): boolean {
  if (compareRowWith(records, row, first) < 0) return false
  return last === undefined || compareRowWith(records, row, last) <= 0
}
