/**
 * Walks back through the revisions of one key. It undoes selected changes, jumps over an unselected revert together with
 * what that has undone, and stops at any other change. It keeps only the revisions of reverts in memory.
 *
 * If the reach of a revert was not recorded, the walk continues from each place where it may have ended. It therefore
 * follows a set of rewinds, which nearly always has one member.
 */

import type { ListedRevision } from '../client/revision-list.ts'
import type { GapReport } from '../core/history/gap-report.ts'
import type { Revision } from '../core/history/revision.ts'
import { unixMsFromHlc } from '../core/model/hybrid-clock.ts'
import { type Boundary, EarlierRevert } from './earlier-revert.ts'
import { type Increments, incrementsBetween, isUnseenBy, joined, NO_INCREMENTS } from './increments.ts'
import { hasExpired, isSameValue, magnitudeOf } from './key-states.ts'
import { type DeadEnd, isSameResult, type Rewind } from './rewind.ts'
import { isToBeUndone, type Selection } from './selection.ts'

export class KeyWalk {
  /** Whether any revision is of an agreed write. Read-only for other classes. */
  wasAgreed = false
  readonly latest: ListedRevision
  readonly #selection: Selection
  readonly #report: GapReport
  /** The rewind that has undone nothing. */
  readonly #start: Rewind
  /** The rewinds that the next revision may extend. */
  #open: readonly Rewind[]
  /** The rewinds that wait for the end of an earlier revert. */
  readonly #waiting = new Map<EarlierRevert, readonly Rewind[]>()
  /** What the rewinds that have stopped agree on. */
  #result: Rewind | DeadEnd | undefined
  #selected: { readonly oldestTime: number; readonly isNewestUndone: boolean } | undefined
  #newer: Revision | undefined
  /** From the last revision that was added to the latest one. */
  #increments = NO_INCREMENTS
  #wasCounter = false

  constructor(latest: ListedRevision, selection: Selection, report: GapReport) {
    this.latest = latest
    this.#selection = selection
    this.#report = report
    this.#start = { target: latest.after, increments: NO_INCREMENTS, obstacle: 'reverted' }
    this.#open = [this.#start]
  }

  /** Call it for each revision, beginning with the latest. */
  add(revision: ListedRevision): void {
    const newer = this.#newer
    this.#newer = revision
    this.wasAgreed ||= revision.isAgreed
    this.#wasCounter ||= revision.before.kind === 'counter' || revision.after.kind === 'counter'
    if (newer !== undefined) this.#cross(newer, revision)
    this.#increments = joined(this.#increments, roundingOf(revision))

    const isSelected = isToBeUndone(this.#selection, revision)
    if (isSelected) this.#noteSelected(revision)
    const open = this.#open
    this.#open = []
    if (open.length === 0) return
    if (isSelected) this.#open = [this.#rewindBefore(revision)]
    else if (revision.isRevert) this.#waiting.set(new EarlierRevert(revision), open)
    else this.#stop(open)
  }

  /** Returns `undefined` if the key has no selected change. */
  finish(): Rewind | DeadEnd | undefined {
    if (this.#selected === undefined || this.#newer === undefined) return undefined
    const { oldestTime, isNewestUndone } = this.#selected
    this.#resumeAt({ newer: this.#newer, older: undefined, increments: NO_INCREMENTS })
    this.#stop(this.#open)
    for (const [revert, rewinds] of this.#waiting) {
      if (revert.mayHaveEnded) continue
      // Nothing explains this revert, so it may or may not have undone the selected changes before it.
      if (oldestTime < revert.revision.version.time) return UNCLEAR
      this.#stop(rewinds)
    }
    return this.#result === this.#start && !isNewestUndone ? CHANGED : this.#result
  }

  /** Moves from a revision to the one before it. */
  #cross(newer: Revision, older: ListedRevision): void {
    const increments = incrementsBetween(older, newer)
    this.#increments = joined(this.#increments, increments)
    this.#resumeAt({ newer, older, increments })
    if (hasUnrecordedChangeBetween(older, newer)) {
      this.#stop(this.#open)
      this.#open = []
    } else if (isUnseenBy(older, newer)) {
      // Without the undone change, this concurrent write would have won.
      const restored = { target: older.after, increments: this.#increments, undoneFrom: newer.version.time }
      this.#open = this.#open.map((rewind) => (rewind.undoneFrom === newer.version.time ? restored : rewind))
    }
  }

  /** Reopens the rewinds that have waited for a revert which may end here. */
  #resumeAt(boundary: Boundary): void {
    for (const [revert, rewinds] of this.#waiting) {
      const ending = revert.pass(boundary)
      if (ending !== 'no') this.#open = [...new Set([...this.#open, ...rewinds])]
      if (ending === 'yes') this.#waiting.delete(revert)
    }
  }

  /** The rule `inferred`: a key is written only if all rewinds lead to the same value. */
  #stop(rewinds: readonly Rewind[]): void {
    for (const rewind of rewinds) {
      const known = this.#result ?? rewind
      if (known === rewind) this.#result = rewind
      else if (known.target === undefined || !isSameResult(known, rewind)) this.#result = UNCLEAR
      else this.#result = { ...(known === this.#start ? rewind : known), undoneFrom: undefined }
    }
  }

  #noteSelected({ version }: Revision): void {
    const isUndone = (): boolean => [...this.#waiting.keys()].some(({ mayHaveEnded }) => !mayHaveEnded)
    this.#selected = { oldestTime: version.time, isNewestUndone: this.#selected?.isNewestUndone ?? isUndone() }
  }

  #rewindBefore(revision: Revision): Rewind {
    return {
      target: revision.before,
      increments: this.#increments,
      undoneFrom: revision.version.time,
      wasCounter: this.#wasCounter,
      undoesRevert: revision.isRevert,
      obstacle: this.#obstacleBefore(revision),
    }
  }

  /** What speaks against restoring the state before this revision. */
  #obstacleBefore({ isMovedIn, before, replacedTime }: Revision): Rewind['obstacle'] {
    if (isMovedIn) return 'movedIn'
    const { fromMs, by } = this.#selection
    const writtenMs = unixMsFromHlc(replacedTime)
    const isSelectedToo = before.kind === 'plain' && by === undefined && writtenMs >= fromMs
    return isSelectedToo && writtenMs <= this.#report.nowMs - this.#report.keepMs ? 'beyondRetention' : undefined
  }
}

const CHANGED: DeadEnd = { target: undefined, obstacle: 'changed' }
const UNCLEAR: DeadEnd = { target: undefined, obstacle: 'unclear' }

/** The node has computed the result of a counter's revert, so that has a rounding error too. */
function roundingOf({ isRevert, before, after }: Revision): Increments {
  return isRevert ? { ...NO_INCREMENTS, scale: magnitudeOf(before, after) || 0 } : NO_INCREMENTS
}

/** Increments do not count, and neither does the expiry that the older change has set. */
function hasUnrecordedChangeBetween(older: Revision, newer: Revision): boolean {
  const left = older.after
  const found = newer.before
  if (found.kind === 'counter' || isUnseenBy(older, newer)) return false
  if (found.kind === 'absent') return left.kind !== 'absent' && !hasExpired(left, newer.atMs)
  return newer.replacedTime > older.version.time && !isSameValue(left, found)
}
