/** Tracks the origins and the latest version among the entries of one indexed value. */

import { compareVersions, type EntryHead, type Version } from '../../model/entry.ts'
import type { OriginId } from '../../model/origin.ts'
import type { EntryRecords } from '../../store/table/entry-records.ts'

export class VersionIndex {
  /** The origins of all current entries, and possibly of earlier ones. */
  readonly origins: Set<OriginId>
  /** Invariant: unless `#isNewestGone`, no living row is later. */
  #newest: (Version & { readonly row: number }) | undefined
  #isNewestGone = false

  /** Copies `former`, an index of the same rows, so that they need not be read again. */
  constructor(former?: VersionIndex) {
    this.origins = new Set(former?.origins)
    if (former === undefined) return
    this.#newest = former.#newest
    this.#isNewestGone = former.#isNewestGone
  }

  /** `counts` is false if the row is unused or was removed by the upkeep. It then cannot determine the version. */
  note(row: number, entry: EntryHead, counts: boolean): void {
    const { time, origin, renews } = entry
    this.origins.add(origin).add(renews?.origin ?? origin)
    if (counts && compareVersions(this.#newest ?? entry, entry) <= 0) {
      this.#newest = { time, origin, row }
      this.#isNewestGone = false
    } else if (this.#newest?.row === row) this.#isNewestGone = true
  }

  /** Scans `livingRows` only if the latest entry is gone, and backwards, since higher rows tend to be newer. */
  newest(records: EntryRecords, livingRows: () => readonly (Uint32Array | readonly number[])[]): Version | undefined {
    if (!this.#isNewestGone) return this.#newest
    this.#newest = undefined
    const isLater = (row: number): boolean => records.timeAt(row) >= (this.#newest?.time ?? 0)
    for (const part of livingRows().toReversed())
      for (const row of part.toReversed()) if (isLater(row)) this.note(row, records.headAt(row), true)
    this.#isNewestGone = false
    return this.#newest
  }
}
