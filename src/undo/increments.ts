/** Increments have no revisions. This file works them out from the revisions around them, so that a revert keeps them. */

import type { KeyState, Revision } from '../core/history/revision.ts'
import { nameOf } from '../core/model/origin.ts'
import { decimalSum } from '../core/values/sums.ts'
import { amountBetween, hasBase, hasExpired, isSameValue, magnitudeOf } from './key-states.ts'

/** What was added to a key between some of its revisions. */
export interface Increments {
  /** Increments that sum to 0 still create a counter. */
  readonly exist: boolean
  /** `NaN` if the revisions do not show it. */
  readonly sum: number
  /** The sum of the magnitudes from which `sum` was computed, which bounds its rounding error. */
  readonly scale: number
  /** Whether the revisions around them are from one node. Otherwise both may have cancelled the same increments. */
  readonly isFromOneNode: boolean
}

export const NO_INCREMENTS: Increments = { exist: false, sum: 0, scale: 0, isFromOneNode: true }

/** The rule `between`: the increments are the difference between what one change has left and what the next has found. */
export function incrementsBetween(older: Revision, newer: Revision): Increments {
  if (isUnseenBy(older, newer)) return incrementsBeside(older, newer)
  const left = older.after
  const found = newer.before
  const isFromOneNode = nameOf(older.version.origin) === nameOf(newer.version.origin)
  const { hiddenCount } = newer
  if (hiddenCount !== undefined) return { exist: true, sum: hiddenCount, scale: Math.abs(hiddenCount), isFromOneNode }

  const { replacedTime, countedTime = replacedTime } = newer
  const isAsLeft = countedTime <= older.version.time && older.version.time <= replacedTime && isSameValue(left, found)
  if (found.kind !== 'counter' || isAsLeft) return NO_INCREMENTS

  const scale = magnitudeOf(left, found)
  const isKnown = !mayHaveRestarted(left, found, newer.atMs) && scale <= Number.MAX_SAFE_INTEGER
  return { exist: true, sum: isKnown ? amountBetween(left, found) : Number.NaN, scale, isFromOneNode }
}

/** Whether the two writes were concurrent. */
export function isUnseenBy(older: Revision, newer: Revision): boolean {
  return newer.replacedTime < older.version.time && newer.version.origin !== older.version.origin
}

/** A write has not found what a concurrent one has left. If both have found the same, no increment lies between them. */
function incrementsBeside(older: Revision, newer: Revision): Increments {
  const hasFoundIncrements = newer.before.kind === 'counter' || newer.hiddenCount !== undefined
  const hasFoundSame = older.replacedTime === newer.replacedTime && isSameValue(older.before, newer.before)
  // The delete of a counter without a base only cancels increments, so the key keeps the value of a concurrent put.
  const mayKeepOlder = newer.after.kind === 'absent' && older.after.kind !== 'absent' && newer.before.hasBase !== true
  const isKnown = hasFoundSame && older.hiddenCount === newer.hiddenCount && !mayKeepOlder
  if (!hasFoundIncrements || isKnown) return NO_INCREMENTS
  return { exist: true, sum: Number.NaN, scale: 0, isFromOneNode: false }
}

/** Whether the key may have expired, so that its increments have begun again at 0. A touch can move the expiry either way. */
function mayHaveRestarted(left: KeyState, found: KeyState, atMs: number): boolean {
  if (hasBase(left) && found.hasBase !== undefined) return !found.hasBase
  return hasExpired(left, atMs)
}

export function joined(one: Increments, other: Increments): Increments {
  return {
    exist: one.exist || other.exist,
    sum: decimalSum([one.sum, other.sum]),
    scale: one.scale + other.scale,
    isFromOneNode: one.isFromOneNode && other.isFromOneNode,
  }
}
