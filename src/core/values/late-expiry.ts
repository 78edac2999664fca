/**
 * The rules `overdue` and `anew`. If a partition keeps a request from a node until its expiry has passed, the increments of
 * that node survive without an expiry. They get the requested duration, so that a rate limit cannot block its user forever.
 */

import { type Entry, isMemo, isRemoval } from '../model/entry.ts'
import { requestKeyOf } from '../model/hidden-key.ts'
import { unixMsFromHlc } from '../model/hybrid-clock.ts'
import { beganMsOf, type ElementEntries, readCounter, writtenAt } from './counter.ts'
import { type Expiry, expiryOf, NEVER_MS, NO_EXPIRY, winningExpiry } from './expiry-order.ts'
import { requestIn } from './expiry-request.ts'
import type { Writer } from './transaction.ts'
import type { Value } from './value.ts'

/**
 * The expiry that a value must get because of a request whose time has passed, in Unix ms; `undefined` if it needs no
 * correction. `floor`: the collection floor of its key.
 */
export function lateExpiryOf(value: Value, { node, now }: Writer, floor: number): number | undefined {
  if (!value.hasShards || value.markers.entries.length > 0 || node.isLarge(value.size)) return undefined
  const plain = node.borrowStored(value.key)
  const memo = node.borrowStored(requestKeyOf(value.key))
  const request = winningExpiry(requestOfMemo(memo), requestOfPlain(plain))
  const { askedAt, expiresAt = NEVER_MS } = request
  if (expiresAt > unixMsFromHlc(now) || value.type === undefined) return undefined
  const { expiry } = value
  if (expiry.askedAt > askedAt) return undefined
  const elements = [...new Set(['', ...value.elements()])].map((element) => value.element(element))
  if (!elements.some((entries) => readCounter(entries).shards.some(({ shard }) => shard.at > 0))) return undefined
  // The rule `anew`. A node that knew only a plain value has deleted it without cancelling the memo.
  const isDeletedSince = plain?.kind === 'tombstone' && plain.time > askedAt
  const endedMs = isDeletedSince ? Math.min(expiresAt, unixMsFromHlc(plain.time)) : expiresAt
  if ((expiry.expiresAt ?? NEVER_MS) < NEVER_MS) return isWronglyEnded(elements, endedMs) ? NEVER_MS : undefined
  if (Math.max(...elements.map(beganMsOf)) >= endedMs) return undefined
  // What cancelled the request may have been collected, and an earlier memo would outrank the correction.
  if (askedAt <= floor || requestIn(memo, unixMsFromHlc(now)) !== NO_EXPIRY) return undefined
  const durationMs = expiresAt - unixMsFromHlc(askedAt)
  // A ttl of 0 is a delete, which concurrent increments survive. Expiries are rounded by up to a millisecond.
  if (durationMs <= 1) return undefined
  return Math.max(expiresAt, unixMsFromHlc(Math.max(...elements.map(writtenAt))) + durationMs)
}

/** Whether a new, permanent value has met survivors that were corrected by a node that did not know of it. */
function isWronglyEnded(elements: readonly ElementEntries[], endedMs: number): boolean {
  const isPermanent = ({ expiresAt = NEVER_MS }): boolean => expiresAt >= NEVER_MS
  const entries = elements.flatMap(({ entry, shards }) => (entry === undefined ? shards : [entry, ...shards]))
  if (!entries.every((entry) => isPermanent(entry) || (entry.expiresAt ?? 0) % 2 === 1)) return false
  return elements.some(({ entry, shards }) => {
    const permanent = { entry: entry && isPermanent(entry) ? entry : undefined, shards: shards.filter(isPermanent) }
    return beganMsOf(permanent) >= endedMs
  })
}

/** A cancelled memo counts as a request for no expiry, so that it also wins over an earlier put. */
function requestOfMemo(entry: Entry | undefined): Expiry {
  if (entry === undefined) return NO_EXPIRY
  return isMemo(entry) ? requestIn(entry, 0) : { askedAt: entry.time, expiresAt: undefined }
}

/** The put or touch in a plain entry, even if it has expired. */
function requestOfPlain(entry: Entry | undefined): Expiry {
  if (entry?.kind !== 'live' || isRemoval(entry)) return NO_EXPIRY
  if (entry.renews === undefined) return { askedAt: entry.time, expiresAt: entry.expiresAt }
  const expiry = expiryOf(entry)
  return expiry.askedAt > 0 ? expiry : NO_EXPIRY
}
