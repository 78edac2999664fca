/**
 * The former heads of rows whose value has only been renewed. A head and the value that is still in its row make up the
 * former entry, so a snapshot needs a few dozen bytes for a touch, however large the value is.
 */

import { invariant } from '../../errors.ts'
import { type Entry, liveEntry } from '../../model/entry.ts'
import { EntryRecords } from './entry-records.ts'
import { NO_BYTES } from './record-reader.ts'
import { RowNumbers } from './row-numbers.ts'

export interface HeldEntry {
  /** Its value is borrowed. */
  readonly entry: Entry
  /** As `Store.heldSince`; `Infinity` for a staged entry. */
  readonly heldSince: number
}

export class SavedHeads {
  readonly #records: EntryRecords
  /** Entries without their keys and values. */
  readonly #heads: EntryRecords
  /** For each row of `#records`, its row in `#heads` plus 1, or 0 if it has none. */
  readonly #headOfRows = new RowNumbers(Uint32Array)
  readonly #heldSinceOfHeads = new RowNumbers(Float64Array)

  constructor(records: EntryRecords) {
    this.#records = records
    this.#heads = new EntryRecords(records.allocateChunk)
  }

  get memoryBytes(): number {
    return this.#heads.liveBytes
  }

  has(row: number): boolean {
    return this.#headOfRows.get(row) > 0
  }

  /** The row must keep the value of this entry until `take`. */
  save(row: number, { entry, heldSince }: HeldEntry): void {
    const { time, origin, prior, expiresAt, renews, isAgreed } = entry
    const head = this.#heads.add(liveEntry('', time, origin, NO_BYTES, prior, expiresAt, renews, isAgreed))
    this.#headOfRows.set(row, head + 1)
    this.#heldSinceOfHeads.set(head, heldSince)
  }

  /** Returns the former entry of a row that has a saved head, and frees that head. */
  take(row: number): HeldEntry {
    const head = this.#headOfRows.get(row) - 1
    const { key, value } = this.#records.borrowAt(row)
    invariant(head >= 0 && value !== undefined, 'a row keeps its value while its head is saved')
    const { time, origin, prior, expiresAt, renews, isAgreed } = this.#heads.headAt(head)
    this.#heads.free(head)
    this.#headOfRows.set(row, 0)
    const entry = liveEntry(key, time, origin, value, prior, expiresAt, renews, isAgreed)
    return { entry, heldSince: this.#heldSinceOfHeads.get(head) }
  }
}
