/**
 * A radix sort of rows by the bytes of their keys, which yields between steps so that other work can run. It partitions
 * the rows by the first byte after their common prefix, until a partition is small enough for one step. Within a
 * partition it packs the next five bytes of each key and its index into a number, because V8 sorts numbers many times
 * faster than it calls a comparator. Ties are resolved by the remaining bytes.
 */

import type { EntryRecords } from '../table/entry-records.ts'

/** The largest partition that is sorted in one step. */
const PART_ROWS_MAX = 1_024
/** Rows that one step compares with their neighbours. */
const COMPARED_ROWS = 4_096
/** The number of rows per partitioning step. With a million rows, each is likely to cost a cache miss. */
const STEP_ROWS = 2_048
/** For fewer rows, a comparator is as fast as packed numbers. */
const PACKED_MIN = 32
/** This many bytes and an index below `PART_ROWS_MAX` fit into a safe integer. */
const PACKED_BYTES = 5
/** One partition for keys that have no further byte, and one for each byte value. */
const PARTS = 257

/** Compares the keys of two rows by their bytes. */
export function compareRows(records: EntryRecords, a: number, b: number): number {
  records.locateKey(b)
  return compareRowWith(records, a, records.keyBytes, records.keyStart, records.keyEnd)
}

/** Compares the key of a row with the bytes from `start` to `end`. */
export function compareRowWith(
  records: EntryRecords,
  row: number,
  bytes: Uint8Array,
  start = 0,
  end: number = bytes.length,
): number {
  records.locateKey(row)
  const { keyBytes, keyStart, keyEnd } = records
  const shared = Math.min(keyEnd - keyStart, end - start)
  for (let i = 0; i < shared; i++) {
    const difference = (keyBytes[keyStart + i] ?? 0) - (bytes[start + i] ?? 0)
    if (difference !== 0) return difference
  }
  return keyEnd - keyStart - (end - start)
}

/** Sorts `rows` in place; their order is undefined until it finishes. All keys share their first `known` bytes. */
export function* sortSteps(rows: Uint32Array, records: EntryRecords, known = 0): Generator<void, void> {
  if (yield* areSorted(rows, records)) return
  if (rows.length <= PART_ROWS_MAX) {
    sortPart(rows, records, known)
    return
  }
  const depth = yield* sharedBytes(rows, records, known)
  // The rows are copied incrementally, because touching all this new memory in one step would be slow.
  const unsorted = new Uint32Array(rows.length)
  const parts = new Uint16Array(rows.length)
  /** The end of each part, once the sizes are added up. */
  const ends = new Uint32Array(PARTS)
  for (let i = 0; i < rows.length; i++) {
    if (i % STEP_ROWS === STEP_ROWS - 1) yield
    const row = rows[i] ?? 0
    unsorted[i] = row
    records.locateKey(row)
    const at = records.keyStart + depth
    const part = at < records.keyEnd ? 1 + (records.keyBytes[at] ?? 0) : 0
    parts[i] = part
    ends[part] = (ends[part] ?? 0) + 1
  }
  for (let part = 1; part < PARTS; part++) ends[part] = (ends[part] ?? 0) + (ends[part - 1] ?? 0)
  const free = ends.slice()
  for (let i = unsorted.length - 1; i >= 0; i--) {
    if (i % STEP_ROWS === STEP_ROWS - 1) yield
    const part = parts[i] ?? 0
    const to = (free[part] ?? 0) - 1
    free[part] = to
    rows[to] = unsorted[i] ?? 0
  }
  let rested = 0
  for (let part = 0; part < PARTS; part++) {
    const from = ends[part - 1] ?? 0
    const to = ends[part] ?? 0
    if (to - from > 1) yield* sortSteps(rows.subarray(from, to), records, depth + 1)
    if (to - rested < PART_ROWS_MAX) continue
    yield
    rested = to
  }
}

/** Sorted rows cost one pass. Others usually fail this check after a few rows. */
function* areSorted(rows: Uint32Array, records: EntryRecords): Generator<void, boolean> {
  for (let i = 1; i < rows.length; i++) {
    if (compareRows(records, rows[i - 1] ?? 0, rows[i] ?? 0) > 0) return false
    if (i % COMPARED_ROWS === 0) yield
  }
  return true
}

/** Length of the common prefix of all keys, in bytes. */
function* sharedBytes(rows: Uint32Array, records: EntryRecords, known: number): Generator<void, number> {
  let shared = Number.POSITIVE_INFINITY
  for (let i = 0; i < rows.length && shared > known; i++) {
    if (i % STEP_ROWS === STEP_ROWS - 1) yield
    shared = sharedWith(records, rows[0] ?? 0, rows[i] ?? 0, shared)
  }
  return shared
}

function sharedWith(records: EntryRecords, first: number, row: number, most: number): number {
  records.locateKey(first)
  const { keyBytes, keyStart, keyEnd } = records
  records.locateKey(row)
  const end = Math.min(most, keyEnd - keyStart, records.keyEnd - records.keyStart)
  let at = 0
  while (at < end && keyBytes[keyStart + at] === records.keyBytes[records.keyStart + at]) at++
  return at
}

/** Sorts at most `PART_ROWS_MAX` rows. */
function sortPart(rows: Uint32Array, records: EntryRecords, known = 0): void {
  const { length } = rows
  if (length < PACKED_MIN) {
    rows.sort((a, b) => compareRows(records, a, b))
    return
  }
  let depth = Number.POSITIVE_INFINITY
  for (let i = 0; i < length && depth > known; i++) depth = sharedWith(records, rows[0] ?? 0, rows[i] ?? 0, depth)
  const numbers = new Float64Array(length)
  for (let i = 0; i < length; i++) numbers[i] = packedKey(records, rows[i] ?? 0, depth) * PART_ROWS_MAX + i
  numbers.sort()
  const unsorted = rows.slice()
  for (let from = 0, to = 0; from < length; from = to) {
    const base = Math.floor((numbers[from] ?? 0) / PART_ROWS_MAX) * PART_ROWS_MAX
    for (; to < length && (numbers[to] ?? 0) < base + PART_ROWS_MAX; to++)
      rows[to] = unsorted[(numbers[to] ?? 0) - base] ?? 0
    const ties = rows.subarray(from, to)
    // If the numbers separated no keys at all, further bytes would not either.
    if (ties.length === length) rows.sort((a, b) => compareRows(records, a, b))
    else if (ties.length > 1) sortPart(ties, records)
  }
}

/** Packs `PACKED_BYTES` of a key, starting at `depth`, into one number, padded with zeros. */
function packedKey(records: EntryRecords, row: number, depth: number): number {
  records.locateKey(row)
  const { keyBytes, keyStart, keyEnd } = records
  let packed = 0
  for (let at = keyStart + depth; at < keyStart + depth + PACKED_BYTES; at++)
    packed = 256 * packed + (at < keyEnd ? (keyBytes[at] ?? 0) : 0)
  return packed
}
