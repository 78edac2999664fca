/** Packs and reads pushes. Hand-written for speed, because a node sends one for each turn in which it writes. */

import { type Entry, hasAgreedFlag, renewal, type WrittenEntry } from '../../core/model/entry.ts'
import { HLC_MAX } from '../../core/model/hybrid-clock.ts'
import {
  formatIdempotencyKey,
  IDEMPOTENCY_KEY_CHARS_MAX,
  type IdempotencyKey,
  parseIdempotencyKey,
} from '../../core/model/idempotency-key.ts'
import type { IdempotentWrites, Push } from '../../core/protocol/message.ts'
import { readLabel, readOrigin, readTime } from '../encoding/checked-fields.ts'
import { readAgreedFlag, readContent, timeSincePrior, touchOf } from '../encoding/entry-codec.ts'
import type { FrameReader } from '../encoding/frame-reader.ts'
import type { FrameWriter, Packable } from '../encoding/frame-writer.ts'
import { ENTRIES_MAX, HOPS_MAX } from '../encoding/limits.ts'

export const PUSH_FIELDS = 5

export function packPush(push: Push): Packable[] {
  return [push.origin, push.after, (writer) => writeEntries(writer, push), push.hops, packIdempotencyKeys(push)]
}

/**
 * Each entry carries the difference between its time and that of the entry before it; the first, the difference to
 * `after`. A difference takes one byte where a time takes nine. It also makes decreasing times and a wrong `upTo`
 * impossible.
 */
function writeEntries(writer: FrameWriter, { after, entries }: Push): void {
  let before = after
  writer.array(entries.length)
  for (const entry of entries) {
    const { key, time, value, expiresAt, renews } = entry
    const isAgreed = hasAgreedFlag(entry)
    writer.array((renews === undefined ? 5 : 7) + Number(isAgreed))
    writer.write(time - before)
    writer.write(key)
    writer.write(value)
    writer.write(entry.kind === 'renewal' ? 0 : timeSincePrior(entry))
    writer.write(expiresAt)
    if (renews !== undefined) {
      writer.write(renews.origin)
      writer.write(renews.time)
    }
    if (isAgreed) writer.write(true)
    before = time
  }
}

/** Pairs each idempotency key with the index of the last entry of its request. Both lists are in order of time. */
function packIdempotencyKeys({ entries, idempotencyKeys }: Push): Packable {
  if (idempotencyKeys === undefined || idempotencyKeys.length === 0) return null
  return (writer) => {
    let at = 0
    writer.array(2 * idempotencyKeys.length)
    for (const [key, time] of idempotencyKeys) {
      while ((entries[at]?.time ?? time) < time) at++
      writer.write(formatIdempotencyKey(key))
      writer.write(at)
    }
  }
}

function readIdempotencyKeys(reader: FrameReader, entries: readonly WrittenEntry[]): IdempotentWrites | undefined {
  if (reader.skipNil()) return undefined
  const length = reader.arrayLength(2 * ENTRIES_MAX, 'idempotencyKeys')
  if (length === 0 || length % 2 !== 0) reader.fail('an index for each idempotency key')
  const keys: (readonly [IdempotencyKey, number])[] = []
  let least = 0
  let client = ''
  for (let i = 0; i < length; i += 2) {
    const text = readLabel(reader, 'idempotencyKey', IDEMPOTENCY_KEY_CHARS_MAX)
    const key = parseIdempotencyKey(text, client) ?? reader.fail('a client and its number of a request: idempotencyKey')
    const at = reader.integer(least, entries.length - 1, 'index of an entry')
    keys.push([key, entries[at]?.time ?? 0])
    least = at + 1
    client = key.client
  }
  return keys
}

/** Reads the last two fields of a touch. */
function readTouch(reader: FrameReader, entry: Entry): WrittenEntry {
  const author = readOrigin(reader)
  if (entry.kind === 'live') return touchOf(reader, entry, author)
  const { key, time, origin, expiresAt } = entry
  return renewal(key, time, origin, expiresAt, { time: readTime(reader, 'time'), origin: author })
}

export function readPush(reader: FrameReader): Push {
  const origin = readOrigin(reader)
  const after = readTime(reader, 'after')
  const length = reader.arrayLength(ENTRIES_MAX, 'entries')
  if (length === 0) reader.fail('an entry in a push')
  let upTo = after
  const entries: WrittenEntry[] = []
  for (let i = 0; i < length; i++) {
    const fields = reader.arrayLength(8, 'fields of an entry')
    if (fields < 5) reader.fail('5 fields of an entry of a push, or 7 of a touch')
    upTo += reader.integer(1, HLC_MAX - upTo, 'timeDelta')
    const isTouch = fields >= 7
    const content = readContent(reader, upTo, origin, isTouch)
    const entry = isTouch ? readTouch(reader, content) : content
    entries.push(fields === 6 || fields === 8 ? readAgreedFlag(reader, entry) : entry)
  }
  const hops = reader.integer(0, HOPS_MAX, 'hops')
  return { kind: 'push', origin, after, upTo, entries, hops, idempotencyKeys: readIdempotencyKeys(reader, entries) }
}
