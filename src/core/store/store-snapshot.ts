/**
 * The entries of a store at one instant, while writes continue. The snapshot copies the former entry of each key that
 * changes, so its memory follows the changes, and is at most that of the store at that instant.
 */

import { type Entry, withoutValue } from '../model/entry.ts'
import type { KeySeed } from '../sketch/key-hash.ts'
import { type Cursor, EntryTable } from './table/entry-table.ts'
import { RowSet } from './table/row-set.ts'

export interface SnapshotOptions {
  /** Whether the reader needs only the version of this entry. */
  omitsValue(entry: Entry): boolean
  /** Set for a reader that only calls `next`, and needs no rows below this one. Visited entries are then not copied. */
  readonly onlyFromRow?: number
}

/** The entries under one key hash. */
export interface SnapshotEntries {
  readonly entries: Entry[]
  /** These have an empty value in place of their own. */
  readonly omitted: Entry[]
}

export class StoreSnapshot {
  /** The number of entries at the instant. */
  readonly size: number
  readonly #held: EntryTable
  readonly #options: SnapshotOptions
  /** Rows of the store that have changed since the instant. */
  readonly #changed = new RowSet()
  /** The entries that these rows had. */
  readonly #copies: EntryTable
  /** Rows of `#copies` without their values, and those that `next` had returned before they were copied. */
  readonly #omittedCopies = new RowSet()
  readonly #visitedCopies = new RowSet()
  readonly #rowsEnd: number
  readonly #rowCursor: Cursor
  #nextCopy = 0

  constructor(seed: KeySeed, held: EntryTable, options: SnapshotOptions) {
    this.size = held.size
    this.#held = held
    this.#options = options
    this.#copies = new EntryTable(seed)
    this.#rowsEnd = held.records.rowsEnd
    this.#rowCursor = { next: options.onlyFromRow ?? 0 }
  }

  get memoryBytes(): number {
    return this.#copies.memoryBytes
  }

  /** The store is about to replace or remove `former`, or has just given the row to a new key. */
  note(row: number, former: Entry | undefined): void {
    if (this.#changed.has(row)) return
    this.#changed.add(row)
    const isVisited = row < this.#rowCursor.next
    if (former === undefined || (isVisited && this.#options.onlyFromRow !== undefined)) return
    const isOmitted = this.#options.omitsValue(former)
    const copy = this.#copies.add(isOmitted ? withoutValue(former) : former)
    if (isOmitted) this.#omittedCopies.add(copy)
    if (isVisited) this.#visitedCopies.add(copy)
  }

  /** The entries with this sketch key. */
  entriesOf(k: number): SnapshotEntries {
    const found: SnapshotEntries = { entries: [], omitted: [] }
    for (const row of this.#held.rowsOf(k)) {
      if (this.#changed.has(row)) continue
      const entry = this.#held.records.entryAt(row)
      if (this.#options.omitsValue(entry)) found.omitted.push(withoutValue(entry))
      else found.entries.push(entry)
    }
    for (const copy of this.#copies.rowsOf(k)) {
      const list = this.#omittedCopies.has(copy) ? found.omitted : found.entries
      list.push(this.#copies.records.entryAt(copy))
    }
    return found
  }

  /** Returns each entry once, in any order, and then `undefined`. */
  next(): Entry | undefined {
    const { records } = this.#held
    while (this.#rowCursor.next < this.#rowsEnd) {
      const row = this.#rowCursor.next++
      if (!this.#changed.has(row) && records.isUsed(row)) return records.entryAt(row)
    }
    while (this.#nextCopy < this.#copies.size) {
      const copy = this.#nextCopy++
      if (!this.#visitedCopies.has(copy)) return this.#copies.records.entryAt(copy)
    }
    return undefined
  }
}
