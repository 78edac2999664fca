/**
 * Groups the hidden keys of a staging table by their merged value. After a commit, a read of one value then needs to
 * merge only that value instead of the whole exchange. Values whose keys have the same hash share a list, which is
 * harmless: some entries are merged earlier than necessary.
 */

import { isHiddenKey, ownerOf } from '../model/hidden-key.ts'
import { hashOf, type KeySeed, sketchKeyOf } from '../sketch/key-hash.ts'
import type { EntryRecords } from './table/entry-records.ts'
import { RowHashTable } from './table/row-hash-table.ts'
import { RowNumbers } from './table/row-numbers.ts'

export class StagedFamilies {
  readonly #seed: KeySeed
  readonly #records: EntryRecords
  /** The latest row of each list, by the hash of the value's key. */
  readonly #heads = new RowHashTable()
  /** For each listed row: the row before it, and the length of the list up to it. */
  readonly #previousRows = new RowNumbers(Uint32Array)
  readonly #lengths = new RowNumbers(Uint32Array)
  #listCount = 0

  constructor(seed: KeySeed, records: EntryRecords) {
    this.#seed = seed
    this.#records = records
  }

  get isEmpty(): boolean {
    return this.#listCount === 0
  }

  /** Call this for each new row of the table. */
  add(key: string, row: number): void {
    if (!isHiddenKey(key)) return
    const hash = this.#hashOf(ownerOf(key))
    const head = this.#heads.rowAt(hash, 0)
    if (head < 0) {
      this.#heads.add(hash, row)
      this.#listCount++
      this.#lengths.set(row, 1)
      return
    }
    this.#heads.replace(hash, head, row)
    this.#previousRows.set(row, head)
    this.#lengths.set(row, this.#lengths.get(head) + 1)
  }

  /** An upper bound of the value's entries in the table: rows stay listed after the table has discarded them. */
  countOf(owner: string): number {
    const head = this.#heads.rowAt(this.#hashOf(owner), 0)
    return head < 0 ? 0 : this.#lengths.get(head)
  }

  /** Whether the table still has an entry of the value. If not, the list is dropped, so that it is searched only once. */
  hasRowsOf(owner: string): boolean {
    let row = this.#heads.rowAt(this.#hashOf(owner), 0)
    for (let left = row < 0 ? 0 : this.#lengths.get(row); left > 0; left--) {
      if (this.#records.isUsed(row)) return true
      row = this.#previousRows.get(row)
    }
    this.take(owner, Number.POSITIVE_INFINITY)
    return false
  }

  /** The size of the value's entries that are still in the table. The count stops once it exceeds `bytesMax`. */
  bytesOf(owner: string, bytesMax: number): number {
    let row = this.#heads.rowAt(this.#hashOf(owner), 0)
    let bytes = 0
    for (let left = row < 0 ? 0 : this.#lengths.get(row); left > 0 && bytes <= bytesMax; left--) {
      if (this.#records.isUsed(row)) bytes += this.#records.valueLengthAt(row)
      row = this.#previousRows.get(row)
    }
    return bytes
  }

  /** Removes up to `max` rows from the value's list, and returns the keys of those that the table still has. */
  take(owner: string, max: number): string[] {
    const hash = this.#hashOf(owner)
    const head = this.#heads.rowAt(hash, 0)
    if (head < 0) return []
    const length = this.#lengths.get(head)
    const keys: string[] = []
    let row = head
    for (let left = Math.min(max, length); left > 0; left--) {
      if (this.#records.isUsed(row)) keys.push(this.#records.keyAt(row))
      row = this.#previousRows.get(row)
    }
    if (length > max) this.#heads.replace(hash, head, row)
    else {
      this.#heads.remove(hash, head)
      this.#listCount--
    }
    return keys.reverse()
  }

  #hashOf(owner: string): number {
    return sketchKeyOf(hashOf(owner, this.#seed))
  }
}
