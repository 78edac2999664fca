/**
 * The rule `extended`. A node that has not received a longer expiry writes entries with the old one. If that passes
 * during the partition, they arrive expired, although their value has never ended. The upkeep then restores them.
 */

import { type Entry, isNeverVisible, type LiveEntry, valueVersionOf } from '../model/entry.ts'
import { isHiddenKey, isMarker, isShardKey, requestKeyOf } from '../model/hidden-key.ts'
import { hlcFromUnixMs, unixMsFromHlc } from '../model/hybrid-clock.ts'
import { decodeShard } from './counter-shard.ts'
import { CLOSE_MS, correctedExpiry, expiryOf, NEVER_MS } from './expiry-order.ts'
import { extendedFromMsOf, requestIn } from './expiry-request.ts'
import { hides } from './markers.ts'
import type { Writer } from './transaction.ts'
import type { Value } from './value.ts'

/** Restores an expired entry of the value, if a request has kept the value alive. `floor`: the collection floor of its key. */
export function restoreIfExtended(value: Value, entry: Entry, writer: Writer, floor: number): void {
  if (entry.kind !== 'live' || isNeverVisible(entry) || entry.isStub || isMarker(entry.key)) return
  const endedAt = hlcFromUnixMs(entry.expiresAt ?? NEVER_MS)
  // A delete may have been collected, and so may the entry itself on other nodes.
  if (endedAt <= floor) return
  const { askedAt, expiresAt = NEVER_MS } = value.expiry
  const isPut = entry.key === value.key && entry.renews === undefined
  const ownAskedAt = isPut ? entry.time : expiryOf(entry).askedAt
  if (askedAt <= ownAskedAt || hides(value.markers, entry)) return
  const memo = writer.node.borrowStored(requestKeyOf(value.key))
  const nowMs = unixMsFromHlc(writer.now)
  const recorded = requestIn(memo, 0)
  const hasLatestRequestPassed = recorded.askedAt > askedAt && (recorded.expiresAt ?? NEVER_MS) <= nowMs
  // A put or delete after the expiry has found nothing to remove, but it was meant to replace this entry too.
  const plain = writer.node.borrowStored(value.key)
  const isReplaced = plain !== undefined && valueVersionOf(plain).time >= endedAt
  if (hasLatestRequestPassed || isReplaced) return
  const isRecorded = (entry.expiresAt ?? 0) + CLOSE_MS >= (extendedFromMsOf(value, memo, nowMs) ?? NEVER_MS)
  if (!isRecorded && !hasExtendedOlderEntry(value, beganAt(entry), ownAskedAt, endedAt)) return
  const needsExpiry = expiresAt < NEVER_MS && (value.markers.expiry === undefined || entry.key === value.key)
  const endMs = needsExpiry ? correctedExpiry(expiresAt) : NEVER_MS
  writer.changes.push({ kind: 'touchUntil', key: entry.key, expiresAt: endMs, evenIfExpired: true })
}

/**
 * Whether a client has touched an entry from before `began` in time, and after `ownAskedAt`. That shows the extension where no
 * record does: for a plain number, for a request of 0.9, and after a delete or request of the other side has replaced the memo.
 */
function hasExtendedOlderEntry(value: Value, began: number, ownAskedAt: number, endedAt: number): boolean {
  const isExtended = (entry: LiveEntry): boolean => {
    const { askedAt } = expiryOf(entry)
    // A later touch replaces that of a plain number, which has no memo.
    const isInTime = askedAt < endedAt || entry.key === value.key
    return askedAt > Math.max(0, ownAskedAt) && isInTime && beganAt(entry) <= began
  }
  return ['', ...value.expiringElements()].some((element) => {
    const { entry, shards } = value.element(element)
    return (entry !== undefined && isExtended(entry)) || shards.some(isExtended)
  })
}

/** The HLC since which everything that the entry contributes was written. */
function beganAt(entry: LiveEntry): number {
  if (!isHiddenKey(entry.key) || !isShardKey(entry.key)) return valueVersionOf(entry).time
  const { since, context } = decodeShard(entry.value)
  return Math.max(since, context?.time ?? 0)
}
