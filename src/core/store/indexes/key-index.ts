/**
 * Orders the rows of a store by key, for range reads. It works like a small LSM tree. A new row is appended to an
 * unsorted list, which the next range read sorts; `advance` and `prepare` sort a long list in slices. The result is a
 * *sorted run*. A walk merges the sorted runs on the fly, and `advance` merges them permanently when there are many.
 *
 * The row of a dropped key is *retired*: it keeps its key and its position here. The index frees retired rows once
 * there are enough of them, or once walks have had to skip them too often.
 */

import type { KeyRange } from '../../model/key-range.ts'
import type { EntryRecords } from '../table/entry-records.ts'
import { keyBytesOf } from '../table/key-bytes.ts'
import { compareRows, compareRowWith, sortSteps } from './key-sort.ts'

/**
 * `advance` sorts the new rows once there are more than this. A lower limit would merge each row more often, at the cost
 * of writes.
 */
const UNSORTED_ROWS_MAX = 32_768
/** The same limit during a write burst. A range read sorts this many rows in about 0.2 s. */
const BURST_ROWS_MAX = 262_144
/** `prepare` leaves up to this many new rows to the walk, which sorts them synchronously in about 2 ms. */
const WALK_SORTS_MAX = 4_096
/** The number of sorted runs above which they are merged. A walk must search each of them. */
const RUNS_MAX = 16
/** A last run with fewer rows than this is sorted again together with the new rows. */
const SHORT_RUN_ROWS = 512
/** Up to this many retired rows, or skips over them, never cause a cleanup. */
const RETIRED_ROWS_MIN = 1_000
/** When this share of all rows is retired or was skipped, `advance` merges all runs without the retired rows. */
const RETIRED_SHARE = 1 / 4
/** The number of rows that one slice merges or frees. Each is likely to cost a cache miss. */
const STEP_ROWS = 2_048
const PART_ROWS_MAX = 16_384
const PART_ROWS_MIN = 16

export class KeyIndex {
  readonly #records: EntryRecords
  /** Sorted runs, the oldest first. */
  #runs: Uint32Array[] = []
  /** The unsorted new rows, in several arrays, since a single array would be copied whenever it grows. */
  #parts: Uint32Array[] = []
  #unsorted = 0
  /** The number of free slots at the end of the last part. */
  #free = 0
  /** The sort in progress. Its rows are in no run yet. */
  #sorting: Iterator<void, void> | undefined
  #merging: Iterator<void, void> | undefined
  /** Runs before this index may be part of the merge in progress, so they must stay until it is done. */
  #mergingTo = 0
  #retired = 0
  /** Retired rows that walks have skipped since the last cleanup. Each walk skips them again. */
  #skipped = 0

  constructor(records: EntryRecords) {
    this.#records = records
  }

  /** Adds a row. No other row in use may have the same key. */
  add(row: number): void {
    if (this.#free === 0) {
      this.#free = Math.min(PART_ROWS_MAX, Math.max(PART_ROWS_MIN, this.#unsorted))
      this.#parts.push(new Uint32Array(this.#free))
    }
    const part = this.#parts.at(-1)
    if (part !== undefined) part[part.length - this.#free--] = row
    this.#unsorted++
  }

  /** One of the rows has been retired. */
  retired(): void {
    this.#retired++
  }

  /** Does one slice of the work that keeps walks fast. Returns false when there is none. */
  advance(isBurst = false): boolean {
    const isDropDue = this.#merging === undefined && this.#isDropDue
    const unsortedMax = isBurst ? BURST_ROWS_MAX : UNSORTED_ROWS_MAX
    if (this.#sorting !== undefined || this.#unsorted > (isDropDue ? 0 : unsortedMax)) {
      this.#sort()
      // Start the merge now, or each new row would postpone it again.
      if (isDropDue && this.#sorting === undefined) this.#merging = this.#mergeRuns()
    } else if (this.#merging !== undefined || isDropDue || this.#runs.length > RUNS_MAX) this.#merge()
    else return false
    return true
  }

  /** Whether a walk has little to sort first. */
  get isPrepared(): boolean {
    return this.#sorting === undefined && this.#unsorted <= WALK_SORTS_MAX
  }

  /** Does one slice of the sorting that a walk would otherwise do synchronously. Returns false when little is left. */
  prepare(): boolean {
    if (this.isPrepared) return false
    this.#sort()
    return true
  }

  /** Visits the rows in use whose keys are in `range`, in order or in reverse, until `visit` returns false. */
  walk(range: KeyRange, reverse: boolean, visit: (row: number) => boolean): void {
    while (this.#sorting !== undefined || this.#unsorted > 0) this.#sort()
    const { gt, gte, lt, lte } = range
    const first = keyBytesOf(gt ?? gte ?? '')
    const last = keyBytesOf(lt ?? lte ?? '')
    const hasEnd = lt !== undefined || lte !== undefined
    const rests = this.#runs.map((rows): Rest => {
      const from = this.#slotOf(rows, first, gt !== undefined)
      const to = hasEnd ? Math.max(from, this.#slotOf(rows, last, lt === undefined)) : rows.length
      return reverse ? { rows, at: to - 1, end: from - 1, by: -1 } : { rows, at: from, end: to, by: 1 }
    })
    const walk = new MergeIterator(rests, this.#records)
    for (let row = walk.next(); row >= 0; row = walk.next()) {
      if (this.#retired > 0 && !this.#records.isUsed(row)) this.#skipped++
      else if (!visit(row)) return
    }
  }

  /** Whether retired rows cost walks more than dropping them would. */
  get #isDropDue(): boolean {
    const gone = Math.max(this.#retired, this.#skipped)
    if (gone <= RETIRED_ROWS_MIN) return false
    return gone > RETIRED_SHARE * this.#runs.reduce((sum, { length }) => sum + length, this.#unsorted)
  }

  #sort(): void {
    this.#sorting ??= this.#sortNew()
    if (this.#sorting.next().done === true) this.#sorting = undefined
  }

  *#sortNew(): Generator<void, void> {
    const last = this.#runs.at(-1)
    // Without this, reads between single puts would leave one run per row.
    const joined =
      last !== undefined && last.length < SHORT_RUN_ROWS && this.#runs.length > this.#mergingTo
        ? last
        : new Uint32Array(0)
    if (joined === last) this.#runs.pop()
    const parts = this.#parts
    const rows = new Uint32Array(joined.length + this.#unsorted)
    const open = parts.pop()
    if (open !== undefined) parts.push(open.subarray(0, open.length - this.#free))
    this.#parts = []
    this.#unsorted = 0
    this.#free = 0
    rows.set(joined)
    let at = joined.length
    for (const part of parts) {
      rows.set(part, at)
      at += part.length
      if (part.length === PART_ROWS_MAX) yield
    }
    yield* sortSteps(rows, this.#records)
    this.#runs.push(rows)
  }

  #merge(): void {
    this.#merging ??= this.#mergeRuns()
    if (this.#merging.next().done === true) this.#merging = undefined
  }

  /** Merges the runs into one, except long ones at the beginning. When it drops retired rows, it merges all runs. */
  *#mergeRuns(): Generator<void, void> {
    const drops = this.#isDropDue
    const to = this.#runs.length
    const from = drops ? 0 : firstToMerge(this.#runs)
    this.#mergingTo = to
    const rests = this.#runs.slice(from).map((rows): Rest => ({ rows, at: 0, end: rows.length, by: 1 }))
    const merged = new Uint32Array(rests.reduce((sum, { end }) => sum + end, 0))
    const walk = new MergeIterator(rests, this.#records)
    let length = 0
    /** The runs need the keys of these rows until the merge is done. */
    const dropped: number[] = []
    let step = 0
    for (let row = walk.next(); row >= 0; row = walk.next()) {
      if (drops && !this.#records.isUsed(row)) dropped.push(row)
      else merged[length++] = row
      if (++step % STEP_ROWS === 0) yield
    }
    this.#runs.splice(from, to - from, drops ? merged.slice(0, length) : merged)
    this.#mergingTo = 0
    if (!drops) return
    this.#retired -= dropped.length
    this.#skipped = 0
    for (const [at, row] of dropped.entries()) {
      this.#records.free(row)
      if (at % STEP_ROWS === STEP_ROWS - 1) yield
    }
  }

  /** The index of the first row whose key is at least `key`, or greater than `key` if `after` is set. */
  #slotOf(rows: Uint32Array, key: Uint8Array, after: boolean): number {
    let low = 0
    let high = key.length === 0 ? 0 : rows.length
    while (low < high) {
      const middle = (low + high) >>> 1
      const order = compareRowWith(this.#records, rows[middle] ?? 0, key)
      if (order < 0 || (after && order === 0)) low = middle + 1
      else high = middle
    }
    return low
  }
}

/** Index of the first run with fewer than twice the rows of all later runs together. */
function firstToMerge(runs: readonly Uint32Array[]): number {
  let first = runs.length - 1
  let behind = 0
  for (let at = first; at >= 0; at--) {
    const length = runs[at]?.length ?? 0
    if (length < 2 * behind) first = at
    behind += length
  }
  return first
}

/** The unread part of one run: from `at` on, up to `end` (exclusive), in steps of `by`. */
interface Rest {
  readonly rows: Uint32Array
  at: number
  readonly end: number
  readonly by: 1 | -1
}

/**
 * Merges sorted runs into one sequence. A row costs one comparison while one run is much longer than the others, and
 * otherwise a binary search among the runs.
 */
class MergeIterator {
  /** The runs with unread rows, ordered by their next key. */
  readonly #rests: Rest[]
  readonly #records: EntryRecords

  constructor(rests: readonly Rest[], records: EntryRecords) {
    this.#records = records
    this.#rests = rests.filter(({ at, end }) => at !== end).sort((a, b) => this.#compare(a, b))
  }

  /** The next row; −1 at the end. */
  next(): number {
    const rests = this.#rests
    const [first] = rests
    if (first === undefined) return -1
    const row = first.rows[first.at] ?? 0
    first.at += first.by
    if (first.at === first.end) rests.shift()
    else if (rests.length > 1) this.#sink(first)
    return row
  }

  /** Moves the first sorted run after those whose next key is earlier. */
  #sink(first: Rest): void {
    const rests = this.#rests
    let to = 0
    for (let end = rests.length, middle = 1; middle > to; middle = (to + end) >>> 1)
      if (this.#compare(rests[middle] ?? first, first) < 0) to = middle
      else end = middle
    for (let at = 0; at < to; at++) rests[at] = rests[at + 1] ?? first
    rests[to] = first
  }

  #compare(a: Rest, b: Rest): number {
    return a.by * compareRows(this.#records, a.rows[a.at] ?? 0, b.rows[b.at] ?? 0)
  }
}
