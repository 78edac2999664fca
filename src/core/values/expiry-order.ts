/**
 * Decides which of several expiries applies to a merged value. An entry has no field for who set its expiry, so the
 * parity encodes it: an even number of milliseconds if a client requested the expiry, an odd one if a node corrected
 * it.
 */

import type { EntryHead } from '../model/entry.ts'

export interface Expiry {
  /** HLC at which a client requested this expiry; 0 if it was inherited, corrected or given to a new value. */
  readonly askedAt: number
  /** Unix ms. */
  readonly expiresAt: number | undefined
  /** Only for a marker; see `extendedFromMsOf`. */
  readonly extendedFromMs?: number | undefined
}

export const NO_EXPIRY: Expiry = { askedAt: 0, expiresAt: undefined }
/** Represents "never" in a correction, which needs an odd number. */
export const NEVER_MS: number = 2 ** 52 - 1
/** By the rule `parity`, a correction differs from its request by up to this much. */
export const CLOSE_MS = 1

export function askedExpiry(ms: number): number {
  return ms - (ms % 2)
}

export function correctedExpiry(ms: number): number {
  return askedExpiry(ms) + 1
}

export function isCorrected(entry: Pick<EntryHead, 'renews' | 'expiresAt'>): boolean {
  return entry.renews !== undefined && (entry.expiresAt ?? 0) % 2 === 1
}

export function expiryOf({ time, renews, expiresAt }: EntryHead): Expiry {
  const askedAt = renews !== undefined && (expiresAt ?? 0) % 2 === 0 ? time : 0
  return askedAt === 0 && (expiresAt ?? NEVER_MS) >= NEVER_MS ? NO_EXPIRY : { askedAt, expiresAt }
}

/** The most recently requested expiry wins, and the longer one on a tie. If neither was requested, the shorter wins. */
export function winningExpiry<T extends Expiry>(a: T, b: T): T {
  const later = (a.expiresAt ?? NEVER_MS) - (b.expiresAt ?? NEVER_MS)
  return (a.askedAt - b.askedAt || (a.askedAt === 0 ? -later : later)) >= 0 ? a : b
}
