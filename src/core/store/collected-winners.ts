/**
 * Keeps the collected entries that a running checkpoint must still contain. A value that loses a merge is logged like any
 * other. If the winner were collected before the checkpoint had read it, a replay would store that value unopposed.
 */

import { type Entry, entrySize } from '../model/entry.ts'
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
  readonly #winners: CollectedWinner[] = []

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
    this.#winners.push({ entry, heldSince })
    this.memoryBytes += entrySize(entry)
  }

  take(): CollectedWinner | undefined {
    const winner = this.#winners.pop()
    if (winner !== undefined) this.memoryBytes -= entrySize(winner.entry)
    return winner
  }
}
