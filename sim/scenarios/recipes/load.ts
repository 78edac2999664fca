/** What the application of a recipe stores, and the memory limit that `docs/memory.md` prescribes for it. */

import { REPLICA_DEFAULTS } from '../../../src/core/replica-options.ts'

/** Each number is that of the actors of one kind. */
export interface Load {
  /** Each has one session at a time, and renews it with `touch`. */
  readonly users: number
  /** Each keeps a few records, and overwrites or replaces one at a time. */
  readonly clerks: number
  /** Each increments counters, and fills and empties a cart. */
  readonly tills: number
  /** Each stores one code after another, which expires soon and is never renewed. */
  readonly issuers: number
  /** Each keeps adding pages to the cache. */
  readonly renderers: number
}

/** The times of a recipe are compressed. At this pace `backlogKeepMs` has its default, and sessions last a minute. */
export const SLOW_PACE = 5

/** The times at pace 1, ms. */
export const BACKLOG_KEEP_MS = 6_000
export const SESSION_MS = 12_000
export const CODE_MS = 2_000

export const SESSION_BYTES = 2_000
export const RECORD_BYTES = 1_000
export const RECORDS_PER_CLERK = 5
export const CODE_BYTES = 1_000
export const PAGE_BYTES = 2_000
export const CACHE_PREFIX = 'cache/'
export const CART_FIELDS_MAX = 3

const KEY_BYTES = 20
const ENTRY_BYTES = KEY_BYTES + 70
const EXPIRING_ENTRY_BYTES = KEY_BYTES + 120
/** The fields of a cart, and the increments that each run of a node has made to two counters. */
const ENTRIES_PER_TILL = CART_FIELDS_MAX + 12
const BACKLOG_FACTOR = 1.4
const RENEWAL_FACTOR = 3
/** "Other keys keep their guarantees, as long as they alone take less than half of the limit." */
const CACHE_FACTOR = 2

/** Follows the steps under "Sizing", and leaves no further room. */
export function limitBytesOf({ users, clerks, tills, issuers, renderers }: Load, pace: number): number {
  const lastingBytes =
    clerks * RECORDS_PER_CLERK * (ENTRY_BYTES + RECORD_BYTES) + tills * ENTRIES_PER_TILL * ENTRY_BYTES
  const sessionBytes = users * (EXPIRING_ENTRY_BYTES + SESSION_BYTES)
  const codeBytes = issuers * (EXPIRING_ENTRY_BYTES + CODE_BYTES)
  const expiringFactor = users > 0 ? RENEWAL_FACTOR : BACKLOG_FACTOR
  // "If many values expire, leave room for a minute of them": twice `backlogKeepMs`. Nodes also spare the values of
  // a further time that no option compresses, so a fast pace adds the room that this takes beyond its share.
  const uncompressedMs = REPLICA_DEFAULTS.backlogSlackMs * (1 / pace - 1 / SLOW_PACE)
  const expiredBytes = (codeBytes * (2 * BACKLOG_KEEP_MS + uncompressedMs)) / CODE_MS
  const limitBytes = BACKLOG_FACTOR * lastingBytes + expiringFactor * (sessionBytes + codeBytes) + expiredBytes
  const besideCacheBytes = renderers > 0 ? CACHE_FACTOR * (lastingBytes + sessionBytes + codeBytes) : 0
  return Math.ceil(Math.max(limitBytes, besideCacheBytes))
}
