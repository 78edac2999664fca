/** Finds the oldest change that an earlier revert has undone. */

import type { ListedRevision } from '../client/revision-list.ts'
import type { KeyState, Revision } from '../core/history/revision.ts'
import { type Increments, joined, NO_INCREMENTS } from './increments.ts'
import { countOf, isNegligible, isSameExpiry, isSameValue, magnitudeOf } from './key-states.ts'

/** The place between two neighbouring revisions of a key. */
export interface Boundary {
  readonly newer: Revision
  /** `undefined` at the start of the history. */
  readonly older: ListedRevision | undefined
  readonly increments: Increments
}

/** `possibly` means that the revert may also have gone further back. */
export type Ending = 'no' | 'possibly' | 'yes'

export class EarlierRevert {
  /** Whether it may have ended at a boundary that was passed. Read-only for other classes. */
  mayHaveEnded = false
  readonly revision: Revision
  /** Between the revert and the last boundary. */
  #increments = NO_INCREMENTS

  constructor(revision: Revision) {
    this.revision = revision
  }

  /** Call it for each boundary before the revert, the newest first. Returns whether the revert has ended there. */
  pass(boundary: Boundary): Ending {
    const { undoneFrom } = this.revision
    const ending = undoneFrom === undefined ? this.#inferredEnding(boundary) : recordedEnding(undoneFrom, boundary)
    this.#increments = joined(this.#increments, boundary.increments)
    this.mayHaveEnded ||= ending !== 'no'
    return ending
  }

  /** The rule `inferred`: without a record, the revert may have ended at any state that explains its result. */
  #inferredEnding({ newer, older }: Boundary): Ending {
    if (newer === this.revision) return 'no'
    const mayHaveRestoredLostWrite = older?.isLost === true && this.#isExplainedBy(older.after)
    return mayHaveRestoredLostWrite || this.#isExplainedBy(newer.before) ? 'possibly' : 'no'
  }

  #isExplainedBy(state: KeyState): boolean {
    const { before, after } = this.revision
    const { sum, scale } = this.#increments
    if (after.kind !== 'counter') return isSameValue(state, after) && isSameExpiry(state, after)
    if (Number.isNaN(sum)) return isSameValue(state, after)
    const magnitude = scale + (magnitudeOf(before, after) || 0) + Math.abs(countOf(state))
    return isNegligible(countOf(state) + sum - countOf(after), magnitude)
  }
}

/** The rule `recorded`: a revert has undone everything from the time in its revision on. */
function recordedEnding(undoneFrom: number, { older }: Boundary): Ending {
  return older === undefined || older.version.time < undoneFrom ? 'yes' : 'no'
}
