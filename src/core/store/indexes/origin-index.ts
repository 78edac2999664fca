/**
 * The held entries by author and time. The index finds the entries that a version vector does not cover, in time
 * proportional to their number and not to the store.
 */

import type { Entry } from '../../model/entry.ts'
import type { OriginId } from '../../model/origin.ts'
import type { VersionVector } from '../../model/version-vector.ts'
import type { EntryRecords } from '../table/entry-records.ts'
import { SortedRows } from './sorted-rows.ts'

/** Approximate size on disk of an entry without its key and value, bytes. */
export const ENTRY_DISK_BYTES = 14

interface Tail {
  readonly count: number
  /** Time of the earliest entry; `Infinity` when there is none. */
  readonly earliest: number
}

export class OriginIndex {
  /** Approximate size of all entries on disk, bytes. */
  bytes = 0
  readonly #records: EntryRecords
  readonly #entriesByOrigin = new Map<OriginId, SortedRows>()
  readonly #timeOf = (row: number): number => this.#records.timeAt(row)

  constructor(records: EntryRecords) {
    this.#records = records
  }

  /** A row has got an entry. `size`: that of `entrySize`. */
  add(row: number, origin: OriginId, time: number, size: number): void {
    let originEntries = this.#entriesByOrigin.get(origin)
    if (originEntries === undefined) {
      originEntries = new SortedRows(this.#timeOf)
      this.#entriesByOrigin.set(origin, originEntries)
    }
    originEntries.put(row, time)
    this.bytes += ENTRY_DISK_BYTES + size
  }

  /** A row is about to lose the entry that `add` was told of. */
  remove(row: number, origin: OriginId, time: number, size: number): void {
    const originEntries = this.#entriesByOrigin.get(origin)
    this.bytes -= ENTRY_DISK_BYTES + size
    originEntries?.remove(row, time)
    if (originEntries?.size === 0) this.#entriesByOrigin.delete(origin)
  }

  /** The number of entries that `seen` does not cover. */
  countNotCoveredBy(seen: Pick<VersionVector, 'get'>): number {
    let count = 0
    for (const [origin, rows] of this.#entriesByOrigin)
      count += rows.size - rows.rankAt(rows.seekAbove(seen.get(origin)))
    return count
  }

  /** These entries, those of one origin by rising time. A reader of many entries needs a `PullSnapshot`. */
  notCoveredBy(seen: Pick<VersionVector, 'get'>): Entry[] {
    const parts = [...this.origins].flatMap((origin) => this.rowsAbove(origin, seen.get(origin)))
    return parts.flatMap((rows) => Array.from(rows, (row) => this.#records.entryAt(row)))
  }

  /** The time of the author's latest entry; −1 if there is none. */
  lastTimeOf(origin: OriginId): number {
    const rows = this.#entriesByOrigin.get(origin)
    return rows === undefined ? -1 : this.#timeOf(rows.last)
  }

  /** Visits the rows of an author's entries above `time`, oldest first, until `visit` returns false. */
  walkAbove(origin: OriginId, time: number, visit: (row: number) => boolean): void {
    const rows = this.#entriesByOrigin.get(origin)
    rows?.walk(rows.seekAbove(time), false, visit)
  }

  /** The origins of all held entries. */
  get origins(): Iterable<OriginId> {
    return this.#entriesByOrigin.keys()
  }

  /** The row of the author's first entry above `time`; −1 if there is none. */
  firstAbove(origin: OriginId, time: number): number {
    let first = -1
    this.walkAbove(origin, time, (row) => {
      first = row
      return false
    })
    return first
  }

  /** The rows of an author's entries above `time`. Later changes leave these arrays as they are. */
  rowsAbove(origin: OriginId, time: number): Uint32Array[] {
    const rows = this.#entriesByOrigin.get(origin)
    return rows?.list(rows.seekAbove(time)) ?? []
  }

  /**
   * Counts the entries by other origins than `author` above `time`, up to `max`, and gives the time of the earliest
   * counted.
   */
  tailAbove(time: number, author: OriginId, max: number): Tail {
    let [count, earliest] = [0, Number.POSITIVE_INFINITY]
    for (const [origin, rows] of this.#entriesByOrigin) {
      const more = origin === author ? 0 : Math.min(max - count, rows.size - rows.rankAt(rows.seekAbove(time)))
      if (more === 0) continue
      count += more
      rows.walk(rows.seekRank(rows.size - more), false, (row) => {
        earliest = Math.min(earliest, this.#timeOf(row))
        return false
      })
    }
    return { count, earliest }
  }
}
