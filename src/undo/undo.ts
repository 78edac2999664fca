/**
 * Works out from the history alone what each key would hold without its selected changes. Only the latest changes of a
 * key can be undone, back to the first one that is not selected or not recorded. An earlier revert and the changes that
 * it has undone cancel out, so a second run arrives at the same value as the first.
 */

import type { GapReport } from '../core/history/gap-report.ts'
import type { KeyState, Revision } from '../core/history/revision.ts'
import { unixMsFromHlc } from '../core/model/hybrid-clock.ts'
import { nameOf } from '../core/model/origin.ts'
import { EarlierRevert } from './earlier-revert.ts'
import { mayMissLaterChanges } from './gaps.ts'
import { countOf, hasExpired, isSameValue } from './key-states.ts'
import type { ListedRevision } from './revision-list.ts'
import { isToBeUndone, type Selection } from './selection.ts'

/** The effect of the undone changes on a number, apart from the increments between them. */
export interface LostCount {
  readonly amount: number
  /** Whether the key was a counter before or after one of them. */
  readonly wasCounter: boolean
  /** Whether one node accepted all of them. Otherwise two may have taken the same amount. */
  readonly isFromOneNode: boolean
  /** Whether each began with the value that the previous one had left, so that no increment lies between them. */
  readonly isUnbroken: boolean
  /** Whether a value was so large that `amount` may be wrong by whole numbers. */
  readonly isTooLarge: boolean
}

export type Obstacle = 'reverted' | 'movedIn' | 'beyondRetention'

export interface Undo {
  /** The latest revision of the key. */
  readonly latest: Pick<ListedRevision, 'key' | 'storedKey' | 'version' | 'after' | 'isAgreed'>
  /** Why the history forbids a write, unless the key has the old value already. */
  readonly obstacle?: Obstacle | undefined
  /** The target is a value that an earlier revert has removed. */
  readonly undoesRevert?: boolean
  /** Any revision of the key is of an agreed write. The holder of a lock may have renewed it with a plain one. */
  readonly wasAgreed?: boolean
  /** A gap follows the latest revision. */
  readonly mayMissChanges: boolean
  /** `undefined` if a change that is not selected has followed the selected ones. */
  readonly target: KeyState | undefined
  /** `undefined` unless all values are numbers, and none has expired. */
  readonly lostCount: LostCount | undefined
}

const NO_COUNT: LostCount = { amount: 0, wasCounter: false, isFromOneNode: true, isUnbroken: true, isTooLarge: false }

/** Yields an undo for each key with a selected change. The memory does not depend on the number of revisions. */
export async function* undosOf(
  revisions: AsyncIterable<ListedRevision>,
  selection: Selection,
  report: GapReport,
): AsyncIterableIterator<Undo> {
  let series: Series | undefined
  for await (const revision of revisions) {
    if (series?.key !== revision.key) {
      if (series?.undo !== undefined) yield { ...series.undo, wasAgreed: series.wasAgreed }
      series = new Series(revision, selection, report)
    }
    series.add(revision)
  }
  if (series?.undo !== undefined) yield { ...series.undo, wasAgreed: series.wasAgreed }
}

/** Follows the revisions of one key, the newest first. */
class Series {
  readonly key: string
  undo: Undo | undefined
  wasAgreed = false
  readonly #head: Pick<Undo, 'latest' | 'mayMissChanges'>
  readonly #selection: Selection
  readonly #report: GapReport
  /** `selected`: `#newer` is the oldest revision that `undo` includes. `cancelled`: `#revert` has undone the next one. */
  #state: 'open' | 'selected' | 'cancelled' | 'ended' = 'open'
  #newer: Revision | undefined
  #lostCount: LostCount | undefined = NO_COUNT
  /** The last revert that the series has passed without undoing it, and the undo of the changes that followed that. */
  #revert: EarlierRevert | undefined
  #undoSinceRevert: Undo | undefined

  constructor(
    { key, storedKey, version, after, isAgreed, atMs }: ListedRevision,
    selection: Selection,
    report: GapReport,
  ) {
    this.key = key
    this.#head = {
      latest: { key, storedKey, version, after, isAgreed },
      mayMissChanges: mayMissLaterChanges(report, key, atMs),
    }
    this.#selection = selection
    this.#report = report
  }

  add(revision: ListedRevision): void {
    const isWanted = isToBeUndone(this.#selection, revision)
    const mayStartRevert = this.#revert?.pass(revision) === true
    this.#lostCount = this.#lostCountWith(revision)
    if (this.#state === 'cancelled') this.#addCancelled(isWanted, mayStartRevert)
    else if (this.#state !== 'ended') this.#addEffective(revision, isWanted)
    if (this.#state === 'ended') this.#addBeyondEnd(isWanted, mayStartRevert)
    this.#newer = revision
    this.wasAgreed ||= revision.isAgreed
  }

  /** The rule `cancelled`. */
  #addCancelled(isWanted: boolean, isOldest: boolean): void {
    if (isWanted)
      this.undo ??= { ...this.#head, target: this.#head.latest.after, lostCount: NO_COUNT, obstacle: 'reverted' }
    if (isOldest) this.#state = 'open'
  }

  #addEffective(revision: Revision, isWanted: boolean): void {
    const lostCount = this.#lostCount
    const wasUnseen = this.#state === 'selected' && revision.version.time > (this.#newer?.replacedTime ?? 0)
    // Without the undone changes, this concurrent write would have won.
    if (wasUnseen && !isWanted) this.undo = { ...this.#head, target: revision.after, lostCount: undefined }
    const isOfOthers = !isWanted && !revision.isRevert
    if (isOfOthers || this.#hasUnrecordedSuccessor(revision, lostCount)) this.#state = 'ended'
    else if (isWanted) {
      const { before: target, isRevert: undoesRevert } = revision
      this.#state = 'selected'
      this.undo = { ...this.#head, target, lostCount, undoesRevert, obstacle: this.#obstacleBefore(revision) }
    } else {
      this.#state = 'cancelled'
      this.#revert = new EarlierRevert(revision)
      this.#undoSinceRevert = this.undo
    }
  }

  #addBeyondEnd(isWanted: boolean, mayStartRevert: boolean): void {
    // The earlier revert may have reached this far, and then the target is a value that it has removed.
    if (mayStartRevert && this.undo !== undefined)
      this.undo = this.#undoSinceRevert ?? { ...this.undo, obstacle: 'reverted' }
    if (isWanted) this.undo ??= { ...this.#head, target: undefined, lostCount: undefined }
  }

  /** What speaks against restoring the state before this revision. */
  #obstacleBefore({ isMovedIn, before, replacedTime }: Revision): Obstacle | undefined {
    if (isMovedIn) return 'movedIn'
    const { fromMs, by } = this.#selection
    const writtenMs = unixMsFromHlc(replacedTime)
    const isSelectedToo = before.kind === 'plain' && by === undefined && writtenMs >= fromMs
    return isSelectedToo && writtenMs <= this.#report.nowMs - this.#report.keepMs ? 'beyondRetention' : undefined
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
    if (known === undefined || !Number.isFinite(amount) || hasExpired(after, this.#report.nowMs)) return undefined
    const sum = known.amount + amount
    return {
      amount: sum,
      wasCounter: known.wasCounter || before.kind === 'counter' || after.kind === 'counter',
      isFromOneNode: known.isFromOneNode && nameOf(version.origin) === nameOf(this.#head.latest.version.origin),
      isUnbroken: known.isUnbroken && isSameValue(after, this.#newer?.before ?? after),
      isTooLarge: known.isTooLarge || Math.max(Math.abs(amount), Math.abs(sum)) > Number.MAX_SAFE_INTEGER,
    }
  }
}
