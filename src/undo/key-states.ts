/** Compares what a key held at different moments. */

import { ABSENT, hasContent, type KeyState } from '../core/history/revision.ts'
import { compareBytes, type Entry } from '../core/model/entry.ts'
import { numberOf } from '../core/values/counter.ts'
import { decimalSum } from '../core/values/sums.ts'

/** A restored expiry is late by the time that its write has taken. */
const EXPIRY_TOLERANCE_MS = 5_000
/** Sums of more than 15 digits are rounded, and so are the sums of fractions that 0.9.0 has recorded. */
const COUNT_TOLERANCE = 4 * Number.EPSILON
/** A larger difference is never taken for a rounding error, however large the numbers are. */
const ROUNDING_ERROR_MAX = 1e-6

export function stateOf(entry: Entry | undefined, isCounter = false): KeyState {
  if (entry?.kind !== 'live') return ABSENT
  return { kind: isCounter ? 'counter' : 'plain', value: entry.value, expiresAt: entry.expiresAt }
}

export function counterOf(total: number, expiresAt: number | undefined): KeyState {
  return { kind: 'counter', value: Buffer.from(String(total)), expiresAt }
}

/** Whether increments would add to a number that was put. This is assumed if the revision does not say. */
export function hasBase(state: KeyState): boolean {
  return state.kind !== 'absent' && state.hasBase !== false
}

/** The number from which an increment would continue, or `NaN`. */
export function countOf(state: KeyState): number {
  return state.kind === 'absent' ? 0 : (numberOf(state) ?? Number.NaN)
}

/** What must be added to get from one count to the other. */
export function amountBetween(from: KeyState, to: KeyState): number {
  return decimalSum([countOf(to), -countOf(from)])
}

/** The larger of two counts, without its sign. */
export function magnitudeOf(one: KeyState, other: KeyState): number {
  return Math.max(Math.abs(countOf(one)), Math.abs(countOf(other)))
}

/** Whether the amount is a rounding error beside a number of this magnitude. */
export function isNegligible(amount: number, magnitude: number): boolean {
  return Math.abs(amount) <= Math.min(COUNT_TOLERANCE * magnitude, ROUNDING_ERROR_MAX)
}

export function hasExpired({ expiresAt }: KeyState, nowMs: number): boolean {
  return expiresAt !== undefined && expiresAt <= nowMs
}

/** False if the history lacks the content of either. */
export function isSameValue(one: KeyState, other: KeyState): boolean {
  if (one.kind === 'absent' || other.kind === 'absent') return one.kind === other.kind
  return hasContent(one) && hasContent(other) && compareBytes(one.value, other.value) === 0
}

export function isSameExpiry(one: KeyState, other: KeyState): boolean {
  return Math.abs((one.expiresAt ?? 0) - (other.expiresAt ?? 0)) <= EXPIRY_TOLERANCE_MS
}

export function kindWords({ kind }: KeyState): string {
  return kind === 'large' ? 'a value above 1 MiB' : `a ${kind}`
}
