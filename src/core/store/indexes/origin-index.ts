/**
 * Indexes the stored entries by origin and time. It finds the entries that a version vector does not cover, in time
 * proportional to their number rather than to the size of the store.
 */

import { type Entry, encodedSize } from '../../model/entry.ts'
import type { OriginId } from '../../model/origin.ts'
import type { VersionVector } from '../../model/version-vector.ts'
import type { EntryRecords } from '../table/entry-records.ts'
import { SortedRows } from './sorted-rows.ts'

/** The approximate size of an entry on disk, excluding its key and value. */
export const ENTRY_DISK_BYTES = 14

/** The size of more entries than this is extrapolated from as many. */
const SAMPLED_ENTRIES = 64

interface Tail {
  readonly count: number
  /** Time of the earliest entry; `Infinity` when there is none. */
  readonly earliest: number
}

export class OriginIndex {
  /** The approximate size of all entries on disk. */
  bytes = 0
  readonly #records: EntryRecords
  readonly #entriesByOrigin = new Map<OriginId, SortedRows>()
  /** The origins with an entry that `originsAheadOf` has not yet found covered. */
  readonly #maybeAhead = new Set<OriginId>()
  readonly #timeOf = (row: number): number => this.#records.timeAt(row)

  constructor(records: EntryRecords) {
    this.#records = records
  }

  /** Indexes the new entry of a row. `size` is its `entrySize`. */
  add(row: number, origin: OriginId, time: number, size: number): void {
    let originEntries = this.#entriesByOrigin.get(origin)
    if (originEntries === undefined) {
      originEntries = new SortedRows(this.#timeOf)
      this.#entriesByOrigin.set(origin, originEntries)
    }
    originEntries.put(row, time)
    this.#maybeAhead.add(origin)
    this.bytes += ENTRY_DISK_BYTES + size
  }

  /** Call this before the entry of a row changes, with the arguments that were passed to `add`. */
  remove(row: number, origin: OriginId, time: number, size: number): void {
    const originEntries = this.#entriesByOrigin.get(origin)
    this.bytes -= ENTRY_DISK_BYTES + size
    originEntries?.remove(row, time)
    if (originEntries?.size !== 0) return
    this.#entriesByOrigin.delete(origin)
    this.#maybeAhead.delete(origin)
  }

  /** The origins with an entry after this node's `latestWrites`. Those only rise, so an ended run is checked once. */
  originsAheadOf(latestWrites: Pick<VersionVector, 'get'>): Iterable<OriginId> {
    for (const origin of this.#maybeAhead)
      if (this.lastTimeOf(origin) <= latestWrites.get(origin)) this.#maybeAhead.delete(origin)
    return this.#maybeAhead
  }

  /** The number of entries that `seen` does not cover. */
  countNotCoveredBy(seen: Pick<VersionVector, 'get'>): number {
    let count = 0
    for (const [origin, rows] of this.#entriesByOrigin)
      count += rows.size - rows.rankAt(rows.seekAbove(seen.get(origin)))
    return count
  }

  /** The approximate size in a frame of an author's entries above `time`. */
  estimateBytesAbove(origin: OriginId, time: number): number {
    const rows = this.#entriesByOrigin.get(origin)
    if (rows === undefined || this.#timeOf(rows.last) <= time) return 0
    const first = rows.rankAt(rows.seekAbove(time))
    const count = rows.size - first
    const sampleCount = Math.min(count, SAMPLED_ENTRIES)
    let bytes = 0
    for (let sample = 0; sample < sampleCount; sample++) {
      rows.walk(rows.seekRank(first + Math.floor((sample * count) / sampleCount)), false, (row) => {
        bytes += encodedSize(this.#records.borrowAt(row))
        return false
      })
    }
    return Math.round((bytes * count) / sampleCount)
  }

  /**
   * The entries that `seen` does not cover, oldest first for each origin, with borrowed values. Use a `PullSnapshot` if
   * they may be many.
   */
  notCoveredBy(seen: Pick<VersionVector, 'get'>): Entry[] {
    const parts = [...this.origins].flatMap((origin) => this.rowsAbove(origin, seen.get(origin)))
    return parts.flatMap((rows) => Array.from(rows, (row) => this.#records.borrowAt(row)))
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

  /** Visits the rows of an author's entries up to `time`, newest first, until `visit` returns false. */
  walkDownFrom(origin: OriginId, time: number, visit: (row: number) => boolean): void {
    const rows = this.#entriesByOrigin.get(origin)
    const count = rows?.rankAt(rows.seekAbove(time)) ?? 0
    if (count > 0) rows?.walk(rows.seekRank(count - 1), true, visit)
  }

  /** The origins of all stored entries. */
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

  /** The rows of an origin's entries after `time`. Later changes do not modify the returned arrays. */
  rowsAbove(origin: OriginId, time: number): Uint32Array[] {
    const rows = this.#entriesByOrigin.get(origin)
    return rows?.list(rows.seekAbove(time)) ?? []
  }

  /**
   * Counts up to `max` entries after `time` from origins other than `author`, and returns the earliest counted time.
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
