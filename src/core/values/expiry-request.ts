/**
 * The rule `request`. Any write to an entry replaces the touch that gave it its expiry, so a request is also recorded
 * under a key that nothing else writes. That entry is a memo, which is collected when every member has it. By then the
 * upkeep has given its expiry to all concurrent writes, so a value keeps no additional entry.
 */

import { compareVersions, type Entry, isMemo } from '../model/entry.ts'
import { requestKeyOf } from '../model/hidden-key.ts'
import { parseJson, readNaturals, writeNaturals } from '../model/json-text.ts'
import { lettersOf } from '../model/origin.ts'
import type { Store } from '../store/store.ts'
import { keyBytesOf, readKey } from '../store/table/key-bytes.ts'
import { type ElementEntries, readCounter } from './counter.ts'
import { CLOSE_MS, type Expiry, expiryOf, isCorrected, NEVER_MS, NO_EXPIRY } from './expiry-order.ts'
import { shardOfRun, tallyOf } from './shard-list.ts'
import type { Value } from './value.ts'

const NO_BYTES = new Uint8Array(0)

/** Both times are in Unix ms. An `expiresAt` of `undefined` means never. Release 0.9 reads only the first. */
export function encodeRequest(expiresAt: number | undefined, extendedFromMs: number | undefined): Uint8Array {
  if (extendedFromMs === undefined) return expiresAt === undefined ? NO_BYTES : writeNaturals([expiresAt])
  return expiresAt === undefined ? keyBytesOf(`[null,${extendedFromMs}]`) : writeNaturals([expiresAt, extendedFromMs])
}

/**
 * The rule `extended`: the earliest expiry that the touches of this value have replaced, in Unix ms, as its `memo` or its
 * marker records it. No expiry from then on has ended the value.
 */
export function extendedFromMsOf(value: Value, memo: Entry | undefined, nowMs: number): number | undefined {
  const { extendedFromMs } = value.markers.pending
  if (extendedFromMs !== undefined || memo?.kind !== 'live' || requestIn(memo, nowMs) === NO_EXPIRY)
    return extendedFromMs
  const fields = readNaturals(memo.value) ?? parseJson(readKey(memo.value, 0, memo.value.length))
  return (fields as readonly number[] | undefined)?.[1]
}

/** The recorded request of a value. One whose time has passed by `nowMs` (Unix ms) no longer applies to anything. */
export function recordedRequest(store: Store, key: string, nowMs: number): Expiry {
  return store.memoCount === 0 ? NO_EXPIRY : requestIn(store.borrowStored(requestKeyOf(key)), nowMs)
}

/** The same for the entry under a request key. */
export function requestIn(entry: Entry | undefined, nowMs: number): Expiry {
  if (entry?.kind !== 'live' || !isMemo(entry)) return NO_EXPIRY
  const [expiresAt] = readNaturals(entry.value) ?? []
  return (expiresAt ?? NEVER_MS) > nowMs ? { askedAt: entry.time, expiresAt } : NO_EXPIRY
}

/**
 * Only the put of a client writes the plain entry, and that is a request too. A put that keeps the expiry corrects the
 * entry, and leaves the time of the previous request in its shard.
 */
export function expiryOfPlain({ entry, shards }: ElementEntries): Expiry {
  if (entry === undefined) return NO_EXPIRY
  if (entry.renews === undefined) return { askedAt: entry.time, expiresAt: entry.expiresAt }
  const expiry = expiryOf(entry)
  if (!isCorrected(entry)) return expiry
  const author = lettersOf(entry.renews.origin)
  const askedAt = shardOfRun(tallyOf(shards).shards, author)?.shard.context?.askedAt
  return askedAt === undefined ? expiry : { askedAt, expiresAt: expiry.expiresAt }
}

/**
 * The rule `restart`: the expiry that a recreated counter has given to the leftovers of the deleted one, as a request
 * from the time of that delete. Returns `otherwise` if there is none, or if all entries have that expiry anyway.
 */
export function expiryOfRestart(value: Value, otherwise: Expiry): Expiry {
  const entries = value.element('')
  // After a put or with markers, a reset need not be that of a delete.
  const mayBeRestarted = entries.entry === undefined && value.markers.entries.length === 0
  if (!mayBeRestarted || !entries.shards.some(isCorrected)) return otherwise
  if (value.endsNear(otherwise.expiresAt ?? NEVER_MS, CLOSE_MS)) return otherwise
  const { shards, resets, latest } = readCounter(entries)
  const leftovers = shards.filter(({ run, shard }) => shard.at <= (resets.get(run)?.at ?? 0)).map(({ key }) => key)
  const corrected = entries.shards.filter((entry) => isCorrected(entry) && leftovers.includes(entry.key))
  const newest = corrected.sort(compareVersions).at(-1)
  if (newest === undefined || resets.size === 0) return otherwise
  return { askedAt: latest?.shard.context?.time ?? 0, expiresAt: expiryOf(newest).expiresAt }
}
