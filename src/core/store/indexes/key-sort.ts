/**
 * Sorts rows by the bytes of their keys, and yields between steps so that other work can run. In a large store each
 * read of a key is a cache miss. The sort therefore packs the six bytes after the common prefix into one number per row,
 * and partitions the rows by these numbers. It reads the keys again only where the numbers are equal.
 *
 * The pivot lies halfway between the least and the greatest number, so no input makes the sort quadratic.
 */

import type { EntryRecords } from '../table/entry-records.ts'

/** One step reads this many keys, or does as much other work: about 1 ms. */
const STEP_ROWS = 4_096
/** The cost of visiting the number of a row, relative to reading its key. */
const NUMBER_COST = 1 / 16
/** A part with up to this many rows is sorted by insertion. */
const INSERTION_ROWS_MAX = 24
/** The digit 0 stands for the end of a key, and the others for the values of a byte. */
const RADIX = 257
/** This many digits fit into a safe integer. */
const PACKED_BYTES = 6

/** The rows from `from` up to `to`. If two of them have equal numbers, their keys share the first `depth` bytes. */
interface Part {
  readonly from: number
  readonly to: number
  readonly depth: number
}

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

/** Sorts `rows` in place; their order is undefined until it finishes. */
export function* sortSteps(rows: Uint32Array, records: EntryRecords): Generator<void, void> {
  if (yield* areSorted(rows, records)) return
  yield* new KeySort(rows, records).steps()
}

/** Sorted rows cost one pass. Others usually fail this check after a few rows. */
function* areSorted(rows: Uint32Array, records: EntryRecords): Generator<void, boolean> {
  for (let i = 1; i < rows.length; i++) {
    if (compareRows(records, rows[i - 1] ?? 0, rows[i] ?? 0) > 0) return false
    if (i % STEP_ROWS === 0) yield
  }
  return true
}

class KeySort {
  readonly #rows: Uint32Array
  /** `#numbers[i]` belongs to `#rows[i]`. */
  readonly #numbers: Float64Array
  readonly #records: EntryRecords
  readonly #unsorted: Part[]
  /** The work since the latest yield, in reads of a key. */
  #cost = 0

  constructor(rows: Uint32Array, records: EntryRecords) {
    this.#rows = rows
    this.#numbers = new Float64Array(rows.length)
    this.#records = records
    this.#unsorted = [{ from: 0, to: rows.length, depth: 0 }]
  }

  *steps(): Generator<void, void> {
    for (let part = this.#unsorted.pop(); part !== undefined; part = this.#unsorted.pop()) {
      if (part.to - part.from > INSERTION_ROWS_MAX) yield* this.#divide(part)
      else this.#sortByInsertion(part)
    }
  }

  *#divide(part: Part): Generator<void, void> {
    const bounds = { least: Number.POSITIVE_INFINITY, greatest: Number.NEGATIVE_INFINITY }
    yield* this.#inSteps(part, NUMBER_COST, (from, to) => this.#widen(bounds, from, to))
    if (bounds.least === bounds.greatest) {
      // Retired rows can have the same key.
      const haveKeysEnded = part.depth > 0 && bounds.least % RADIX === 0
      if (!haveKeysEnded) yield* this.#packNextBytes(part)
      return
    }
    const pivot = (bounds.least + bounds.greatest) / 2
    let middle = part.from
    yield* this.#inSteps(part, NUMBER_COST, (from, to) => {
      middle = this.#partition(pivot, middle, from, to)
    })
    const { from, to, depth } = part
    this.#unsorted.push({ from: middle, to, depth }, { from, to: middle, depth })
  }

  *#packNextBytes(part: Part): Generator<void, void> {
    const rows = this.#rows
    const records = this.#records
    const first = rows[part.from] ?? 0
    let shared = Number.POSITIVE_INFINITY
    yield* this.#inSteps(part, 1, (from, to) => {
      for (let i = from; i < to && shared > part.depth; i++)
        shared = sharedBytes(records, first, rows[i] ?? 0, part.depth, shared)
    })
    yield* this.#inSteps(part, 1, (from, to) => {
      for (let i = from; i < to; i++) this.#numbers[i] = packedKey(records, rows[i] ?? 0, shared)
    })
    this.#unsorted.push({ from: part.from, to: part.to, depth: shared + PACKED_BYTES })
  }

  /** Visits a part piece by piece, and yields whenever the work of one step is done. */
  *#inSteps(part: Part, rowCost: number, visit: (from: number, to: number) => void): Generator<void, void> {
    for (let from = part.from; from < part.to; from += STEP_ROWS) {
      const to = Math.min(part.to, from + STEP_ROWS)
      visit(from, to)
      this.#cost += rowCost * (to - from)
      if (this.#cost < STEP_ROWS) continue
      this.#cost = 0
      yield
    }
  }

  #widen(bounds: { least: number; greatest: number }, from: number, to: number): void {
    const numbers = this.#numbers
    for (let i = from; i < to; i++) {
      const number = numbers[i] ?? 0
      if (number < bounds.least) bounds.least = number
      if (number > bounds.greatest) bounds.greatest = number
    }
  }

  /** Appends the rows whose numbers are below the pivot to those that end at `middle`, and returns their new end. */
  #partition(pivot: number, middle: number, from: number, to: number): number {
    const numbers = this.#numbers
    for (let i = from; i < to; i++) {
      const isBelow = (numbers[i] ?? 0) < pivot
      // Swapping two of the other rows is harmless, and cheaper than a branch that the processor cannot predict.
      this.#swap(i, middle)
      middle += Number(isBelow)
    }
    return middle
  }

  #sortByInsertion({ from, to }: Part): void {
    for (let next = from + 1; next < to; next++)
      for (let i = next; i > from && this.#compare(i - 1, i) > 0; i--) this.#swap(i - 1, i)
    this.#cost += to - from
  }

  #compare(i: number, j: number): number {
    const difference = (this.#numbers[i] ?? 0) - (this.#numbers[j] ?? 0)
    return difference === 0 ? compareRows(this.#records, this.#rows[i] ?? 0, this.#rows[j] ?? 0) : difference
  }

  #swap(i: number, j: number): void {
    const rows = this.#rows
    const numbers = this.#numbers
    const row = rows[i] ?? 0
    const number = numbers[i] ?? 0
    rows[i] = rows[j] ?? 0
    numbers[i] = numbers[j] ?? 0
    rows[j] = row
    numbers[j] = number
  }
}

/** The length of the common prefix of two keys, which is at least `known`, capped at `most`. */
function sharedBytes(records: EntryRecords, first: number, row: number, known: number, most: number): number {
  records.locateKey(first)
  const { keyBytes, keyStart, keyEnd } = records
  records.locateKey(row)
  const end = Math.min(most, keyEnd - keyStart, records.keyEnd - records.keyStart)
  let at = known
  while (at < end && keyBytes[keyStart + at] === records.keyBytes[records.keyStart + at]) at++
  return at
}

/** Packs `PACKED_BYTES` of a key, starting at `depth`, into one number. */
function packedKey(records: EntryRecords, row: number, depth: number): number {
  records.locateKey(row)
  const { keyBytes, keyStart, keyEnd } = records
  let packed = 0
  for (let at = keyStart + depth; at < keyStart + depth + PACKED_BYTES; at++)
    packed = RADIX * packed + (at < keyEnd ? 1 + (keyBytes[at] ?? 0) : 0)
  return packed
}
