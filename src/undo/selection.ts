/** Which changes an operator has selected. */

import type { GapReport } from '../core/history/gap-report.ts'
import type { Revision } from '../core/history/revision.ts'
import { nameOf } from '../core/model/origin.ts'

export interface Selection {
  /** In Unix ms, and infinite without the flag. */
  readonly fromMs: number
  readonly toMs: number
  readonly by: string | undefined
  /** Whether the same command would select another period later. */
  readonly isSliding: boolean
}

/** What a command covers. `report` is from the time at which it began. */
export interface Scope {
  readonly prefix: string
  readonly selection: Selection
  readonly report: GapReport
}

export function writerOf({ by, version }: Revision): string {
  return by ?? nameOf(version.origin)
}

export function isInPeriod({ fromMs, toMs }: Selection, { atMs }: Revision): boolean {
  return atMs >= fromMs && atMs <= toMs
}

export function isSelected(selection: Selection, revision: Revision): boolean {
  const { by } = selection
  return isInPeriod(selection, revision) && (by === undefined || by === writerOf(revision))
}

/** A sliding period skips reverts, because a later run of the same command must not undo this one. */
export function isToBeUndone(selection: Selection, revision: Revision): boolean {
  return isSelected(selection, revision) && !(revision.isRevert && selection.isSliding)
}
