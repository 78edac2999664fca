/**
 * The rule `request`. Any write to an entry replaces the touch that gave it its expiry, so a request is also recorded
 * under a key that nothing else writes. That entry is a memo, which is collected when every member has it. By then the
 * upkeep has given its expiry to all concurrent writes, so a value keeps no additional entry.
 */

import { isMemo } from '../model/entry.ts'
import { requestKeyOf } from '../model/hidden-key.ts'
import { readNaturals, writeNaturals } from '../model/json-text.ts'
import type { Store } from '../store/store.ts'
import { type Expiry, NEVER_MS, NO_EXPIRY } from './expiry-order.ts'

const NO_BYTES = new Uint8Array(0)

/** `expiresAt` is in Unix ms, and `undefined` means never. */
export function encodeRequest(expiresAt: number | undefined): Uint8Array {
  return expiresAt === undefined ? NO_BYTES : writeNaturals([expiresAt])
}

/** The recorded request of a value. One whose time has passed by `nowMs` (Unix ms) no longer applies to anything. */
export function recordedRequest(store: Store, key: string, nowMs: number): Expiry {
  const entry = store.touchedCount === 0 ? undefined : store.borrowStored(requestKeyOf(key))
  if (entry?.kind !== 'live' || !isMemo(entry)) return NO_EXPIRY
  const [expiresAt] = readNaturals(entry.value) ?? []
  return (expiresAt ?? NEVER_MS) > nowMs ? { askedAt: entry.time, expiresAt } : NO_EXPIRY
}
