/**
 * Works out from the history alone what each key would hold without its selected changes. Only the latest changes of a
 * key can be undone, back to the first one that is not selected or not recorded. Earlier reverts do not end that series,
 * so a second run arrives at the same value as the first.
 */

import type { GapReport } from '../core/history/gap-report.ts'
import type { KeyState, Revision } from '../core/history/revision.ts'
import { nameOf } from '../core/model/origin.ts'
import { mayMissLaterChanges } from './gaps.ts'
import { countOf, hasExpired, isSameValue } from './key-states.ts'
import type { ListedRevision } from './revision-list.ts'
import { isSelected, type Selection } from './selection.ts'

/** The effect of the undone changes on a number, apart from the increments between them. */
export interface LostCount {
  readonly amount: number
  /** Whether the key was a counter before or after one of them. */
  readonly wasCounter: boolean
  /** Whether one node accepted all of them. Otherwise two may have taken the same amount. */
  readonly isFromOneNode: boolean
}

export interface Undo {
  /** The latest revision of the key. */
  readonly latest: Pick<ListedRevision, 'key' | 'storedKey' | 'version' | 'after' | 'isAgreed'>
  /** The latest revision is a revert that is not to be undone. */
  readonly isReverted: boolean
  /** A gap follows the latest revision. */
  readonly mayMissChanges: boolean
  /** `undefined` if a change that is not selected has followed the selected ones. */
  readonly target: KeyState | undefined
  /** `undefined` unless all values are numbers, and none has expired. */
  readonly lostCount: LostCount | undefined
}

/** Yields an undo for each key with a selected change. The memory does not depend on the number of revisions. */
export async function* undosOf(
  revisions: AsyncIterable<ListedRevision>,
  selection: Selection,
  report: GapReport,
): AsyncIterableIterator<Undo> {
  let series: Series | undefined
  for await (const revision of revisions) {
    // A later run of the same command must not undo this one.
    const isWanted = isSelected(selection, revision) && !(revision.isRevert && selection.isSliding)
    if (series?.key !== revision.key) {
      if (series?.undo !== undefined) yield series.undo
      series = new Series(revision, isWanted, report)
    }
    series.add(revision, isWanted)
  }
  if (series?.undo !== undefined) yield series.undo
}

/** Follows the revisions of one key, the newest first. */
class Series {
  readonly key: string
  undo: Undo | undefined
  readonly #head: Pick<Undo, 'latest' | 'isReverted' | 'mayMissChanges'>
  readonly #nowMs: number
  /** `selected`: `#newer` is the oldest revision that `undo` includes. */
  #state: 'open' | 'selected' | 'ended' = 'open'
  #newer: Revision | undefined
  #lostCount: LostCount | undefined = { amount: 0, wasCounter: false, isFromOneNode: true }

  constructor(
    { key, storedKey, version, after, isAgreed, isRevert, atMs }: ListedRevision,
    isWanted: boolean,
    report: GapReport,
  ) {
    this.key = key
    this.#head = {
      latest: { key, storedKey, version, after, isAgreed },
      isReverted: isRevert && !isWanted,
      mayMissChanges: mayMissLaterChanges(report, key, atMs),
    }
    this.#nowMs = report.nowMs
  }

  add(revision: Revision, isWanted: boolean): void {
    const lostCount = this.#lostCountWith(revision)
    const wasUnseen = this.#state === 'selected' && revision.version.time > (this.#newer?.replacedTime ?? 0)
    // Without the undone changes, this concurrent write would have won.
    if (wasUnseen && !isWanted) this.undo = { ...this.#head, target: revision.after, lostCount: undefined }
    const isOfOthers = !isWanted && !revision.isRevert
    if (isOfOthers || this.#hasUnrecordedSuccessor(revision, lostCount)) this.#state = 'ended'
    if (this.#state === 'ended') {
      if (isWanted) this.undo ??= { ...this.#head, target: undefined, lostCount: undefined }
      return
    }
    this.#newer = revision
    this.#lostCount = lostCount
    this.#state = isWanted ? 'selected' : 'open'
    if (isWanted) this.undo = { ...this.#head, target: revision.before, lostCount }
  }

  /** An expiry does not count, and neither do increments that the revert can keep. */
  #hasUnrecordedSuccessor({ version, after }: Revision, lostCount: LostCount | undefined): boolean {
    if (this.#newer === undefined || this.#newer.replacedTime <= version.time) return false
    const { before, atMs } = this.#newer
    if (before.kind === 'counter' && lostCount !== undefined) return false
    if (before.kind === 'absent' && hasExpired(after, atMs)) return false
    return !isSameValue(after, before)
  }

  #lostCountWith({ before, after, version }: Revision): LostCount | undefined {
    const known = this.#lostCount
    const amount = countOf(before) - countOf(after)
    if (known === undefined || !Number.isFinite(amount) || hasExpired(after, this.#nowMs)) return undefined
    return {
      amount: known.amount + amount,
      wasCounter: known.wasCounter || before.kind === 'counter' || after.kind === 'counter',
      isFromOneNode: known.isFromOneNode && nameOf(version.origin) === nameOf(this.#head.latest.version.origin),
    }
  }
}
