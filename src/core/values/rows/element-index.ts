/**
 * Sorts the elements of one map, set or ranking by name, and those of a ranking also by score. An element is
 * represented by the row of its entry, or by the row of a shard if it has no entry, so it needs no object or string on
 * the heap.
 */

import { type CollectionType, elementOf } from '../../model/hidden-key.ts'
import { compareKeys, utf8Length } from '../../model/key.ts'
import { SortedRows } from '../../store/indexes/sorted-rows.ts'
import type { EntryRecords } from '../../store/table/entry-records.ts'
import type { RowNumbers } from '../../store/table/row-numbers.ts'

/** The byte that follows the value's prefix in the key of a shard. */
const SHARD = '+'.charCodeAt(0)

export class ElementIndex {
  readonly type: CollectionType
  readonly byName: SortedRows
  /** Empty unless this is a ranking. */
  readonly byScore: SortedRows
  /** The number of elements that have an entry, rather than only shards. */
  entryCount = 0
  readonly #records: EntryRecords
  readonly #prefixBytes: number
  readonly #scores: RowNumbers | undefined

  /** `prefix` is the common prefix of the value's hidden keys. */
  constructor(type: CollectionType, records: EntryRecords, prefix: string, scores: RowNumbers) {
    this.type = type
    this.#records = records
    this.#prefixBytes = utf8Length(prefix)
    this.#scores = type === 'ranking' ? scores : undefined
    this.byName = new SortedRows(() => 0, this.#compareNames)
    this.byScore = new SortedRows((row) => this.scoreAt(row), this.#compareNames)
  }

  /**
   * Makes the row `next` represent the element that `row` belongs to, or removes the element if `next` is −1.
   * `isLikelyThere` hints that `next` is already indexed. It is then first looked up by its previous score, which may
   * avoid the search by name.
   */
  place(row: number, next: number, score: number, isLikelyThere: boolean): void {
    const isThere = isLikelyThere && next >= 0 && this.byScore.find(next, this.scoreAt(next)) >= 0
    let previous = next
    if (next < 0) previous = this.byName.remove(row)
    else if (!isThere) previous = this.byName.put(next)
    if (previous !== next) this.entryCount += Number(this.#isEntry(next)) - Number(this.#isEntry(previous))
    const scores = this.#scores
    if (scores === undefined || (previous === next && (previous < 0 || scores.get(previous) === score))) return
    if (previous >= 0) this.byScore.remove(previous, scores.get(previous))
    if (next < 0) return
    scores.set(next, score)
    this.byScore.put(next, score)
  }

  scoreAt(row: number): number {
    return this.#scores?.get(row) ?? 0
  }

  nameAt(row: number): string {
    if (!this.#isEntry(row)) return elementOf(this.#records.keyAt(row)).slice(1)
    return this.#records.keyFrom(row, this.#prefixBytes + 1)
  }

  /** Compares the name of the element in a row with `name`. */
  readonly compareWith = (row: number, name: string): number => compareKeys(this.nameAt(row), name)

  /**
   * Whether the row is an element's entry rather than a shard. Callers rely on a side effect: `locateKey` points
   * `#records` at the key of this row.
   */
  #isEntry(row: number): boolean {
    if (row < 0) return false
    this.#records.locateKey(row)
    return this.#records.keyBytes[this.#records.keyStart + this.#prefixBytes] !== SHARD
  }

  readonly #compareNames = (row: number, other: number): number => {
    if (row === other) return 0
    const records = this.#records
    const isEntry = this.#isEntry(row)
    const { keyBytes: a, keyEnd: aEnd } = records
    let i = records.keyStart + this.#prefixBytes + (isEntry ? 1 : 2)
    const isOtherEntry = this.#isEntry(other)
    const { keyBytes: b, keyEnd: bEnd } = records
    let j = records.keyStart + this.#prefixBytes + (isOtherEntry ? 1 : 2)
    for (; i < aEnd && j < bEnd && a[i] === b[j] && a[i] !== 0; j++) i++
    // In the key of a shard, U+0000 U+0001 ends the name, and U+0000 U+0002 stands for U+0000.
    const x = i === aEnd || (!isEntry && a[i] === 0 && a[i + 1] === 1) ? -1 : (a[i] ?? 0)
    const y = j === bEnd || (!isOtherEntry && b[j] === 0 && b[j + 1] === 1) ? -1 : (b[j] ?? 0)
    return x === 0 && y === 0 ? this.compareWith(row, this.nameAt(other)) : x - y
  }
}
