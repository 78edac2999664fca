/** Compares what a key held at different moments. */

import { textOf } from '../client/codecs/codec.ts'
import { ABSENT, hasContent, type KeyState } from '../core/history/revision.ts'
import { compareBytes, type Entry } from '../core/model/entry.ts'

/** No number has a longer text. */
const NUMBER_BYTES_MAX = 400
/** A restored expiry is late by the time that its write has taken. */
const EXPIRY_TOLERANCE_MS = 5_000
/** Sums of fractions are not exact. */
const COUNT_TOLERANCE = 4 * Number.EPSILON

export function stateOf(entry: Entry | undefined, isCounter = false): KeyState {
  if (entry?.kind !== 'live') return ABSENT
  return { kind: isCounter ? 'counter' : 'plain', value: entry.value, expiresAt: entry.expiresAt }
}

/** The number from which an increment would continue, or `NaN`. */
export function countOf(state: KeyState): number {
  if (state.kind === 'absent') return 0
  const text = hasContent(state) && state.value.length <= NUMBER_BYTES_MAX ? textOf(state.value) : undefined
  return text?.trim() ? Number(text) : Number.NaN
}

/** The larger of two counts, without its sign. */
export function magnitudeOf(one: KeyState, other: KeyState): number {
  return Math.max(Math.abs(countOf(one)), Math.abs(countOf(other)))
}

/** Whether the amount is a rounding error beside a number of this magnitude. */
export function isNegligible(amount: number, magnitude: number): boolean {
  return Math.abs(amount) <= COUNT_TOLERANCE * magnitude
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
