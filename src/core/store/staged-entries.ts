/**
 * The entries that a pull or a reconciliation brings, found by key. They are no part of the store before their commit. From then on readers
 * find them here, until the store has merged them in slices. Each entry leaves as it is taken, so a first sync needs
 * little more memory than its data.
 */

import { compareEntries, type Entry } from '../model/entry.ts'
import type { KeySeed } from '../sketch/key-hash.ts'
import { type Cursor, EntryTable } from './table/entry-table.ts'

/** A pull or reconciliation that is not committed yet. */
export interface UnfinishedExchange {
  readonly exchange: number
  readonly entries: StagedEntries
}

export class StagedEntries {
  /** HLC; 0 without any entry. */
  newestTime = 0
  readonly #table: EntryTable
  /** `take` has returned the entries before this cursor. */
  readonly #taken: Cursor = { next: 0 }
  /** Entries that `take` and `takeKey` have returned. */
  takenCount = 0
  #isNew: (entry: Entry) => boolean = () => true

  constructor(seed: KeySeed) {
    this.#table = new EntryTable(seed)
  }

  push(entry: Entry): void {
    const row = this.#table.rowOf(entry.key)
    if (row < 0) this.#table.add(entry)
    // Nodes of earlier versions send two entries of some keys.
    else if (compareEntries(this.#table.records.entryAt(row, entry.key), entry) < 0)
      this.#table.records.replace(row, entry)
    this.newestTime = Math.max(this.newestTime, entry.time)
  }

  /** From now on `get` and `take` leave out all other entries. */
  select(isNew: (entry: Entry) => boolean): void {
    this.#isNew = isNew
  }

  get(key: string): Entry | undefined {
    const entry = this.#table.get(key)
    return entry !== undefined && this.#isNew(entry) ? entry : undefined
  }

  /** The next entries, at most `max`. Fewer mean that these were the last. */
  take(max: number): Entry[] {
    const entries: Entry[] = []
    while (entries.length < max) {
      const entry = this.#table.next(this.#taken)
      if (entry === undefined) break
      this.#table.discard(this.#taken.next - 1, entry.key)
      if (this.#isNew(entry)) entries.push(entry)
    }
    this.takenCount += entries.length
    return entries
  }

  /** The entry of this key, unless `take` has passed it. Later calls do not find it. */
  takeKey(key: string): Entry | undefined {
    const entry = this.get(key)
    if (entry === undefined) return undefined
    this.#table.discard(this.#table.rowOf(key), key)
    this.takenCount++
    return entry
  }

  get memoryBytes(): number {
    return this.#table.memoryBytes
  }

  keys(): Iterable<string> {
    return this.#table.keys()
  }

  /** All entries, whether new or not. */
  [Symbol.iterator](): Iterator<Entry> {
    return this.#table.values()
  }
}
