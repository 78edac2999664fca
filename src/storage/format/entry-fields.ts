/** The entries in a record. Every write takes this path, so the code is written for speed. */

import { invariant } from '../../core/errors.ts'
import {
  type Entry,
  hasAgreedFlag,
  hasFormOfStub,
  liveEntry,
  renewal,
  stubOf,
  tombstone,
  type WrittenEntry,
} from '../../core/model/entry.ts'
import { KEY_BYTES_MAX } from '../../core/model/key.ts'
import type { OriginTable } from '../../core/protocol/origin-table.ts'
import { type Field, putBytes, putText, putTime, putVarint, textBound, VARINT_BYTES_MAX } from './field.ts'
import type { FieldReader } from './field-reader.ts'
import { AGREED, EXPIRES, HAS_PRIOR, LIVE, RENEWS, STUB, TIME_BYTES } from './record-type.ts'

/** Kind, author, time, prior, expiry, and the version that a touch renews. */
const ENTRY_BYTES_MAX: number = 1 + 2 * VARINT_BYTES_MAX + 4 * TIME_BYTES

/** The entries of any record but a `write`. */
export const ENTRIES: Field<readonly Entry[]> = {
  bound: entriesBound,
  listOrigins: listAuthors,
  put: putEntries,
  read: (reader) =>
    reader.list(readEntry).filter((entry) => {
      // Only a `write` may refer to a value that is stored in an earlier record.
      if (entry.kind === 'renewal') reader.breakUnknown()
      return entry.kind !== 'renewal'
    }),
}

export function entriesBound(entries: readonly WrittenEntry[]): number {
  let bytes = VARINT_BYTES_MAX
  let author = ''
  for (const entry of entries) {
    bytes += ENTRY_BYTES_MAX + textBound(entry.key) + VARINT_BYTES_MAX
    if (entry.origin !== author) bytes += textBound(entry.origin)
    author = entry.origin
    if (entry.kind === 'live') bytes += entry.value.length
    if (entry.renews !== undefined) bytes += textBound(entry.renews.origin)
  }
  return bytes
}

export function listAuthors(entries: readonly WrittenEntry[], table: OriginTable): void {
  for (const { origin, renews } of entries) {
    table.indexOf(origin)
    if (renews !== undefined) table.indexOf(renews.origin)
  }
}

export function putEntries(bytes: Buffer, at: number, entries: readonly WrittenEntry[], table: OriginTable): number {
  at = putVarint(bytes, at, entries.length)
  for (const entry of entries) at = putEntry(table, entry, bytes, at)
  return at
}

function putEntry(table: OriginTable, entry: WrittenEntry, bytes: Buffer, at: number): number {
  const { expiresAt, renews } = entry
  const prior = entry.kind === 'renewal' ? 0 : entry.prior
  const isLive = entry.kind === 'live'
  bytes[at] =
    (isLive ? LIVE : 0) |
    (prior === 0 ? 0 : HAS_PRIOR) |
    (expiresAt === undefined ? 0 : EXPIRES) |
    (renews === undefined ? 0 : RENEWS) |
    (hasAgreedFlag(entry) ? AGREED : 0) |
    (isLive && entry.isStub ? STUB : 0)
  at = putVarint(bytes, at + 1, table.indexOf(entry.origin))
  at = putTime(bytes, at, entry.time)
  if (prior !== 0) {
    invariant(prior < entry.time, 'the prior of an entry is below its time')
    at = putTime(bytes, at, prior)
  }
  if (expiresAt !== undefined) {
    invariant(entry.kind !== 'tombstone', 'a tombstone that is held does not expire')
    at = putTime(bytes, at, expiresAt)
  }
  if (renews !== undefined) {
    at = putVarint(bytes, at, table.indexOf(renews.origin))
    at = putTime(bytes, at, renews.time)
  }
  at = putText(bytes, at, entry.key)
  return entry.kind === 'live' ? putBytes(bytes, at, entry.value) : at
}

export function readEntry(reader: FieldReader): WrittenEntry {
  const kind = reader.byte()
  const entry = readFields(reader, kind & ~STUB)
  if ((kind & STUB) === 0) return entry
  if (hasFormOfStub(entry)) return stubOf(entry)
  reader.break()
  return entry
}

function readFields(reader: FieldReader, kind: number): WrittenEntry {
  const isLive = (kind & LIVE) !== 0
  const expires = (kind & EXPIRES) !== 0
  const isTouch = (kind & RENEWS) !== 0
  const hasPrior = (kind & HAS_PRIOR) !== 0
  const isAgreed = (kind & AGREED) !== 0
  const needsValue = isTouch ? hasPrior || isAgreed : expires
  if (kind > (LIVE | HAS_PRIOR | EXPIRES | RENEWS | AGREED) || (needsValue && !isLive)) reader.breakUnknown()
  const origin = reader.origin()
  const time = reader.time()
  const prior = hasPrior ? readPrior(time, reader) : 0
  const expiresAt = expires ? reader.time() : undefined
  const renews = isTouch ? { origin: reader.origin(), time: reader.time() } : undefined
  const key = readKey(reader)
  if (isLive) return liveEntry(key, time, origin, reader.bytes(), prior, expiresAt, renews, isAgreed)
  if (renews !== undefined) return renewal(key, time, origin, expiresAt, renews)
  return tombstone(key, time, origin, prior, undefined, isAgreed)
}

export function readPrior(time: number, reader: FieldReader): number {
  const prior = reader.time()
  if (prior === 0 || prior >= time) reader.break()
  return prior
}

export function readKey(reader: FieldReader): string {
  const key = reader.text(KEY_BYTES_MAX)
  if (key === '') reader.break()
  return key
}
