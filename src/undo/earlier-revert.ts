/** A revision does not say which changes its revert has undone, so this infers it from the values. */

import type { KeyState, Revision } from '../core/history/revision.ts'
import { countOf, isNegligible, isSameExpiry, isSameValue, magnitudeOf } from './key-states.ts'
import type { ListedRevision } from './revision-list.ts'

export class EarlierRevert {
  readonly #restored: KeyState
  /** What the revert has added to a counter, less what the passed revisions had taken. `NaN` for other values. */
  #unexplained: number
  /** The largest number in that sum, which determines its rounding error. */
  #scale: number
  /** The revert may have restored the value of a lost write, which no revision has replaced. */
  #hasPassedLostWrite = false

  constructor({ before, after }: Revision) {
    const isCounter = before.kind === 'counter' || after.kind === 'counter'
    this.#restored = after
    this.#scale = magnitudeOf(before, after)
    this.#unexplained = isCounter ? countOf(after) - countOf(before) : Number.NaN
  }

  /** Call it for each older revision, the newest first. Returns whether the revert has restored the state before it. */
  pass({ before, after, isLost }: ListedRevision): boolean {
    this.#hasPassedLostWrite ||= isLost
    if (this.#hasPassedLostWrite) return false
    this.#unexplained -= countOf(before) - countOf(after)
    this.#scale = Math.max(this.#scale, magnitudeOf(before, after))
    if (Number.isFinite(this.#unexplained)) return isNegligible(this.#unexplained, this.#scale)
    return isSameValue(before, this.#restored) && isSameExpiry(before, this.#restored)
  }
}
