/** Notices changes that a selection narrowly misses, so that a slip in its flags does not pass for success. */

import type { ListedRevision } from '../../client/revision-list.ts'
import { listWords, moment } from '../../diagnosis/words.ts'
import { isInPeriod, isSelected, type Selection, writerOf } from '../../undo/selection.ts'

/** Further writers are not named. */
const WRITERS_MAX = 10

export class LeftOut {
  /** Whether the selection includes the writes of a revert. Read-only for other classes. */
  hasReverts = false
  readonly #selection: Selection
  readonly #writers = new Set<string>()
  /** Writers such as `backend/job`, if the selection is `backend`. */
  readonly #relatedWriters = new Set<string>()
  #hasSelected = false

  constructor(selection: Selection) {
    this.#selection = selection
  }

  /** Yields all revisions. */
  async *observe(revisions: AsyncIterable<ListedRevision>): AsyncIterableIterator<ListedRevision> {
    for await (const revision of revisions) {
      if (isSelected(this.#selection, revision)) {
        this.#hasSelected = true
        this.hasReverts ||= revision.isRevert
      } else if (isInPeriod(this.#selection, revision)) this.#addWriter(writerOf(revision))
      yield revision
    }
  }

  warning(nowMs: number): string | undefined {
    const { by, fromMs } = this.#selection
    if (this.#relatedWriters.size > 0)
      return `--by ${by} leaves out the changes of related writers, such as ${listWords([...this.#relatedWriters])}`
    if (this.#hasSelected) return undefined
    if (fromMs > nowMs) return `--since is in the future: it means ${moment(fromMs)}, and it is ${moment(nowMs)}`
    if (this.#writers.size === 0) return undefined
    return `--by ${by} matches no change of this period, whose writers include ${listWords([...this.#writers])}`
  }

  #addWriter(writer: string): void {
    const writers = writer.startsWith(`${this.#selection.by}/`) ? this.#relatedWriters : this.#writers
    if (writers.size < WRITERS_MAX) writers.add(writer)
  }
}
