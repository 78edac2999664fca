/** The authors of the entries of one indexed value, and the latest of these entries. */

import { compareVersions, type EntryHead, type Version } from '../../model/entry.ts'
import type { OriginId } from '../../model/origin.ts'
import type { EntryRecords } from '../../store/table/entry-records.ts'

export class VersionIndex {
  /** Those of all entries, and perhaps of former ones. */
  readonly origins: Set<OriginId>
  /** Invariant: unless `#isNewestGone`, no living row is later. */
  #newest: (Version & { readonly row: number }) | undefined
  #isNewestGone = false

  /** `former`: an index of the same rows, which need not be noted again. */
  constructor(former?: VersionIndex) {
    this.origins = new Set(former?.origins)
    if (former === undefined) return
    this.#newest = former.#newest
    this.#isNewestGone = former.#isNewestGone
  }

  /** `counts`: the row is in use, and its entry is no removal by the upkeep. */
  note(row: number, entry: EntryHead, counts: boolean): void {
    const { time, origin, renews } = entry
    this.origins.add(origin).add(renews?.origin ?? origin)
    if (counts && compareVersions(this.#newest ?? entry, entry) <= 0) {
      this.#newest = { time, origin, row }
      this.#isNewestGone = false
    } else if (this.#newest?.row === row) this.#isNewestGone = true
  }

  /** `livingRows` is called only if the latest entry has gone. Later rows mostly hold later entries. */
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
