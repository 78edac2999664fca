/**
 * A node sends a placeholder for a map, set or ranking whose JSON would be too long for one entry. No reader may take
 * it for the value: it reads the elements in pages instead, or reports `oversizedError`.
 */

import { HearsayError } from '../errors.ts'
import { compareBytes, type Entry, type LiveEntry, liveEntry } from './entry.ts'

/** The text `null`, which clients of the previous release expect. */
export const PLACEHOLDER: Uint8Array = Uint8Array.of(0x6e, 0x75, 0x6c, 0x6c)
/** The wire has no flag for a placeholder, so the field `prior` marks it, which is unused in merged values. */
export const PRIOR_OF_PLACEHOLDERS = 2

export function isOversized(entry: Entry | undefined): boolean {
  return entry?.kind === 'live' && entry.prior === PRIOR_OF_PLACEHOLDERS
}

/** Whether an entry from a node of the previous release, which marks nothing, may be a placeholder. */
export function mayBeOversized(entry: Entry | undefined): entry is LiveEntry {
  const isUnmarked = entry?.kind === 'live' && entry.prior === 0
  return isUnmarked && compareBytes(entry.value, PLACEHOLDER) === 0
}

export function asOversized({ key, time, origin, expiresAt }: LiveEntry): LiveEntry {
  return liveEntry(key, time, origin, PLACEHOLDER, PRIOR_OF_PLACEHOLDERS, expiresAt)
}

export function oversizedError(key: string): HearsayError {
  const why = `${JSON.stringify(key)}: this map, set or ranking has more than 1 MiB of JSON`
  return new HearsayError('ERR_VALUE_TOO_LARGE', `${why}; read it with a client's get, or with hearsay get`)
}
