/**
 * Keeps the collected entries that a running checkpoint must still contain. A value that loses a merge is logged like any
 * other. If the winner were collected before the checkpoint had read it, a replay would store that value unopposed.
 */

import { compareEntries, type Entry, entrySize } from '../model/entry.ts'
import type { EntryRecords } from './table/entry-records.ts'
import type { Cursor } from './table/entry-table.ts'
import { RowSet } from './table/row-set.ts'

export interface CollectedWinner {
  readonly entry: Entry
  /** As `Store.heldSince`, just before the collection. */
  readonly heldSince: number
}

export class CollectedWinners {
  /** The size of the entries that have not been taken. Read-only for other classes. */
  memoryBytes = 0
  readonly #records: EntryRecords
  readonly #cursor: Cursor
  /** The rows in which a value has lost since the checkpoint began. */
  readonly #contested = new RowSet()
  /** By key. */
  readonly #winners = new Map<string, CollectedWinner>()
  /** A new iterator would walk over all deleted slots of the map. This one must never reach the end. */
  readonly #untaken = this.#winners.values()

  /** The checkpoint has read the rows below `cursor`. */
  constructor(records: EntryRecords, cursor: Cursor) {
    this.#records = records
    this.#cursor = cursor
  }

  valueLost(row: number): void {
    this.#contested.add(row)
  }

  willCollect(row: number, heldSince: number): void {
    if (!this.#contested.delete(row) || row < this.#cursor.next) return
    const entry = this.#records.entryAt(row)
    // A winner that is still kept for this key is the greater entry.
    if (this.#winners.has(entry.key)) return
    this.#winners.set(entry.key, { entry, heldSince })
    this.memoryBytes += entrySize(entry)
  }

  /**
   * A later entry of a collected key defeats the same values. It may be collected in turn, and a backup would then end
   * with the older winner.
   */
  willStore(entry: Entry): void {
    const winner = this.#winners.get(entry.key)
    if (winner !== undefined && compareEntries(winner.entry, entry) < 0) this.#remove(winner)
  }

  take(): CollectedWinner | undefined {
    if (this.#winners.size === 0) return undefined
    const winner = this.#untaken.next().value
    if (winner !== undefined) this.#remove(winner)
    return winner
  }

  #remove({ entry }: CollectedWinner): void {
    this.#winners.delete(entry.key)
    this.memoryBytes -= entrySize(entry)
  }
}
