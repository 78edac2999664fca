/**
 * Which of several expiries is that of a merged value. An entry has no field that tells who set its expiry, so the number
 * does: even milliseconds if a client asked for the expiry, odd ones if a node corrected it.
 */

import type { EntryHead } from '../model/entry.ts'

export interface Expiry {
  /** HLC at which a client asked for it by a touch; 0: no client did. */
  readonly askedAt: number
  /** Unix ms. */
  readonly expiresAt: number | undefined
}

export const NO_EXPIRY: Expiry = { askedAt: 0, expiresAt: undefined }
/** A correction to "never" needs a number too. */
export const NEVER_MS: number = 2 ** 52 - 1

export function askedExpiry(ms: number): number {
  return ms - (ms % 2)
}

export function correctedExpiry(ms: number): number {
  return askedExpiry(ms) + 1
}

export function expiryOf({ time, renews, expiresAt }: EntryHead): Expiry {
  const askedAt = renews !== undefined && (expiresAt ?? 0) % 2 === 0 ? time : 0
  return askedAt === 0 && (expiresAt ?? NEVER_MS) >= NEVER_MS ? NO_EXPIRY : { askedAt, expiresAt }
}

/** The expiry that a client asked for last; without one, the earlier. Two clients may have asked at the same time. */
export function winningExpiry<T extends Expiry>(a: T, b: T): T {
  const later = (a.expiresAt ?? NEVER_MS) - (b.expiresAt ?? NEVER_MS)
  return (a.askedAt - b.askedAt || (a.askedAt === 0 ? -later : later)) >= 0 ? a : b
}
