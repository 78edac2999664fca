/** A rewind is the result of going back over some revisions of a key: an old state, and the increments since. */

import type { KeyState } from '../core/history/revision.ts'
import { decimalSum } from '../core/values/sums.ts'
import type { Increments } from './increments.ts'
import { countOf, isNegligible, isSameExpiry, isSameValue } from './key-states.ts'

export interface Rewind {
  /** The state before the oldest change that is undone. */
  readonly target: KeyState
  /** From the target to the latest revision. */
  readonly increments: Increments
  /** The time of that change, if it is certain. */
  readonly undoneFrom?: number | undefined
  /** Whether the key was a counter at any revision from the target on. */
  readonly wasCounter?: boolean
  /** The target is a value that an earlier revert has removed. */
  readonly undoesRevert?: boolean
  /** Why the history forbids a write, unless the key has the right value already. */
  readonly obstacle?: 'reverted' | 'movedIn' | 'beyondRetention' | undefined
}

/** Why the selected changes cannot be undone, whatever the key holds. */
export interface DeadEnd {
  readonly target: undefined
  readonly undoesRevert?: false
  readonly obstacle: 'changed' | 'unclear'
}

/** Whether both give the key the same value and expiry. */
export function isSameResult(one: Rewind, other: Rewind): boolean {
  if (!isSameExpiry(one.target, other.target)) return false
  if (!one.increments.exist && !other.increments.exist) return isSameValue(one.target, other.target)
  if (isAbsent(one) || isAbsent(other)) return false
  const difference = totalOf(one) - totalOf(other)
  return isNegligible(difference, one.increments.scale + other.increments.scale + Math.abs(totalOf(one)))
}

/** `NaN` if the old value is not a number, or the increments are unknown. */
export function totalOf({ target, increments }: Rewind): number {
  return decimalSum([countOf(target), increments.sum])
}

/** Whether the key should not exist. */
export function isAbsent({ target, increments }: Rewind): boolean {
  return target.kind === 'absent' && !increments.exist
}
