/**
 * Allocates the records of all stored entries. A *row* is a number that identifies a key for as long as it is stored,
 * and points to its current record. A new version gets a new record if a reader may still have a view of the previous
 * one, which becomes dead space. When there is too much dead space, each change moves a few living records out of the
 * emptiest chunk, until that chunk can be released.
 */

import { type Entry, type EntryHead, tombstone } from '../../model/entry.ts'
import type { OriginId } from '../../model/origin.ts'
import type { AllocateChunk } from '../../ports.ts'
import { LoggedValues } from '../../protocol/logged-values.ts'
import { Chunks } from './chunks.ts'
import { copyWords } from './copy-bytes.ts'
import { deadShareMaxAt } from './dead-space.ts'
import { isKeyAt, writeKey } from './key-bytes.ts'
import {
  AGREED,
  CHUNK_BITS,
  chunkOf,
  FLAG_BITS,
  HAS_EXPIRY,
  HAS_LONG_VALUE,
  HAS_PRIOR,
  HEAD_WORDS,
  keyBytesAt,
  keyWordOf,
  NO_BYTES,
  NO_WORDS,
  putFloat,
  putTime,
  RENEWS,
  RETIRED,
  RecordReader,
  SHOWN,
  STUB,
  TOMBSTONE,
  wordOf,
} from './record-reader.ts'

const CHUNK_WORDS_MAX = 2 ** CHUNK_BITS
/** Longer values are stored outside the chunks. Chunks are preferred, because their memory returns to the system. */
const VALUE_BYTES_MAX = 16 * 1024 * 1024
/** The same limit in a store of several GiB, which needs its remaining chunk capacity for short values. */
const SHORT_VALUE_BYTES_MAX = 4_096
/** `compact` leaves less dead space than this for later writes to reclaim. */
const IDLE_DEAD_WORDS_MIN = 2 ** 18
/** Words of records that one slice of `compact` examines. */
const SLICE_WORDS = 2 ** 16
/** The flags that determine the offsets of a record's fields. */
const LAYOUT = TOMBSTONE | HAS_PRIOR | HAS_EXPIRY | RENEWS

/** An entry, or the value at the cursor of a log record. */
export type EntrySource = Entry | LoggedValues

export class EntryRecords extends RecordReader {
  keyBytes: Uint8Array = NO_BYTES
  keyStart = 0
  keyEnd = 0
  /** Tables that copy these records use the same allocator. */
  readonly allocateChunk: AllocateChunk
  readonly #originNumbers = new Map<OriginId, number>()
  /** The number of rows allocated so far, including freed ones. */
  #rows = 0
  readonly #freeRows: number[] = []
  readonly #chunks: Chunks
  readonly #freeLongValues: number[] = []
  /** Words of the records that only keep the key of a retired row. */
  #retiredWords = 0
  #longValueBytes = 0
  /** The chunk whose living records are moved out, and the position reached in it. */
  #emptyingChunk = -1
  #emptyingAt = 0
  /** Above this share of dead space, chunks are emptied. */
  deadShareMax: number = deadShareMaxAt(0)

  constructor(allocateChunk: AllocateChunk) {
    super()
    this.#chunks = new Chunks(allocateChunk)
    this.allocateChunk = allocateChunk
    this.words = this.#chunks.words
    this.bytes = this.#chunks.bytes
  }

  /** The bytes of the records of all entries, without dead space. */
  get liveBytes(): number {
    const { usedWords, deadWords } = this.#chunks
    return 4 * (usedWords - deadWords - this.#retiredWords) + this.#longValueBytes
  }

  /** The bytes of replaced records that still occupy their chunks. */
  get deadBytes(): number {
    return 4 * (this.#chunks.deadWords + this.#retiredWords)
  }

  /** Adds an entry and returns its row. */
  add(entry: EntrySource): number {
    const row = this.#freeRows.pop() ?? this.#rows++
    this.references.set(row, this.#write(row, entry))
    if (this.#chunks.areScarce) this.#reclaim(SLICE_WORDS / 64)
    return row
  }

  /** Replaces the entry of a row with another entry of the same key. */
  replace(row: number, entry: EntrySource): void {
    const former = this.references.get(row)
    if (!(entry instanceof LoggedValues) && this.#overwrite(former, entry)) return
    this.references.set(row, this.#write(row, entry))
    this.#markDead(former)
  }

  /** Overwrites a record in place if it has the same size and layout, and was never read. Returns whether it did. */
  #overwrite(reference: number, entry: Entry): boolean {
    const chunk = chunkOf(reference)
    const words = this.words[chunk] ?? NO_WORDS
    const at = wordOf(reference)
    const layout = layoutOf(entry)
    const isKnown = ((words[at + 1] ?? 0) & SHOWN) !== 0
    if (isKnown || ((words[at + 1] ?? 0) & (LAYOUT | HAS_LONG_VALUE)) !== layout) return false
    const keyBytes = keyBytesAt(words, at)
    const { length } = entry.value ?? NO_BYTES
    if ((keyBytes + length + 3) >>> 2 !== (keyBytes + (words[at + 4] ?? 0) + 3) >>> 2) return false
    const keyWord = this.#putOptions(words, at, entry, layout)
    putTime(words, at + 2, entry.time, keyBytes)
    words[at + 4] = length
    this.bytes[chunk]?.set(entry.value ?? NO_BYTES, 4 * keyWord + keyBytes)
    return true
  }

  /** Drops the entry of a row. The row keeps its key until `free`. */
  retire(row: number): void {
    const { kind, time, origin } = this.headAt(row)
    if (kind === 'live') this.replace(row, tombstone(this.keyAt(row), time, origin))
    const reference = this.references.get(row)
    const words = this.words[chunkOf(reference)] ?? NO_WORDS
    words[wordOf(reference) + 1] = (words[wordOf(reference) + 1] ?? 0) | RETIRED
    this.#retiredWords += sizeAt(words, wordOf(reference))
  }

  /** Makes the row available for another key. It must already be removed from all indexes. */
  free(row: number): void {
    const former = this.references.get(row)
    if (!this.isUsed(row)) this.#retiredWords -= sizeAt(this.words[chunkOf(former)] ?? NO_WORDS, wordOf(former))
    this.references.set(row, 0)
    this.#freeRows.push(row)
    this.#markDead(former)
  }

  isKey(row: number, key: string): boolean {
    this.locateKey(row)
    return isKeyAt(this.keyBytes, this.keyStart, this.keyEnd - this.keyStart, key)
  }

  /** Whether the row has an entry. */
  isUsed(row: number): boolean {
    const reference = this.references.get(row)
    if (reference === 0) return false
    return (this.flagsOf(reference) & RETIRED) === 0
  }

  keyStartsWith(row: number, prefix: Uint8Array): boolean {
    this.locateKey(row)
    const { keyBytes, keyStart, keyEnd } = this
    if (keyEnd - keyStart < prefix.length) return false
    for (let at = 0; at < prefix.length; at++) if (keyBytes[keyStart + at] !== prefix[at]) return false
    return true
  }

  /** Points `keyBytes`, `keyStart` and `keyEnd` at the key of a row, until the next call. */
  locateKey(row: number): void {
    const reference = this.references.get(row)
    const chunk = chunkOf(reference)
    const words = this.words[chunk] ?? NO_WORDS
    const at = wordOf(reference)
    this.keyBytes = this.bytes[chunk] ?? NO_BYTES
    this.keyStart = 4 * keyWordOf(words, at)
    this.keyEnd = this.keyStart + keyBytesAt(words, at)
  }

  /** Rows in use are below this number. */
  get rowsEnd(): number {
    return this.#rows
  }

  /** Whether clients may add no more values. */
  get isFull(): boolean {
    return this.#chunks.areExhausted
  }

  /** Does one slice of compaction, so that memory is released even without writes. Returns whether there was work. */
  compact(): boolean {
    if (this.#chunks.deadWords < IDLE_DEAD_WORDS_MIN) return false
    return (this.#emptyingChunk >= 0 || this.#hasTooMuchDeadSpace) && this.#reclaim(SLICE_WORDS)
  }

  #write(row: number, entry: EntrySource): number {
    const isLogged = entry instanceof LoggedValues
    const valueBytes = isLogged ? entry.to - entry.from : (entry.value?.length ?? 0)
    const chunks = this.#chunks
    const isLong = valueBytes > SHORT_VALUE_BYTES_MAX && (valueBytes > VALUE_BYTES_MAX || !chunks.arePlentiful)
    const length = isLong ? 0 : valueBytes
    let keyBytes = isLogged ? entry.keyTo - entry.keyFrom : 3 * entry.key.length
    const chunk = chunks.withRoomFor(HEAD_WORDS + 8 + ((keyBytes + length) >>> 2))
    const words = this.words[chunk] ?? NO_WORDS
    const bytes = this.bytes[chunk] ?? NO_BYTES
    const at = chunks.used[chunk] ?? 0
    const next = this.#putOptions(words, at, entry, layoutOf(entry) | (isLong ? HAS_LONG_VALUE : 0))
    if (isLogged) copyWords(entry.view, entry.keyFrom, entry.keyTo, chunks.view, 4 * next)
    else keyBytes = writeKey(entry.key, bytes, 4 * next)
    const to = 4 * next + keyBytes
    if (isLogged) copyWords(entry.view, entry.from, entry.from + length, chunks.view, to)
    else if (length > 0) bytes.set(entry.value ?? NO_BYTES, to)
    words[at] = row
    putTime(words, at + 2, entry.time, keyBytes)
    words[at + 4] = isLong ? this.#keepLong((isLogged ? entry.entry : entry).value ?? NO_BYTES) : length
    chunks.append(chunk, ((to + length + 3) >>> 2) - at)
    return chunk * CHUNK_WORDS_MAX + at + 1
  }

  /** Writes the origin, the flags and the optional fields of the record at `at`. Returns the word at which its key begins. */
  #putOptions(words: Int32Array, at: number, entry: EntryHead, flags: number): number {
    const { origin, prior, expiresAt, renews, isAgreed, isStub } = entry
    words[at + 1] = (this.#numberOf(origin) << FLAG_BITS) | flags | (isAgreed ? AGREED : 0) | (isStub ? STUB : 0)
    let next = at + HEAD_WORDS
    if (prior !== 0) {
      putFloat(words, next, prior)
      next += 2
    }
    if (expiresAt !== undefined) {
      putFloat(words, next, expiresAt)
      next += 2
    }
    if (renews !== undefined) {
      putFloat(words, next, renews.time)
      words[next + 2] = this.#numberOf(renews.origin)
      next += 3
    }
    return next
  }

  /** Turns a record that no row points to into dead space. */
  #markDead(reference: number): void {
    const chunk = chunkOf(reference)
    const words = this.words[chunk] ?? NO_WORDS
    const at = wordOf(reference)
    if ((words[at + 1] ?? 0) & HAS_LONG_VALUE) {
      const number = words[at + 4] ?? 0
      this.#longValueBytes -= this.longValues[number]?.length ?? 0
      this.longValues[number] = NO_BYTES
      this.#freeLongValues.push(number)
    }
    const size = sizeAt(words, at)
    if (this.#chunks.kill(chunk, size)) this.#released(chunk)
    // To keep pace, a change must examine more words than the dead space it creates, divided by the tolerated share.
    if (this.#hasTooMuchDeadSpace) this.#reclaim(size + size / this.deadShareMax)
  }

  get #hasTooMuchDeadSpace(): boolean {
    return this.#chunks.deadWords > this.deadShareMax * this.#chunks.usedWords
  }

  /** Moves living records until it has examined this many words. Returns false if no chunk is worth the work. */
  #reclaim(examined: number): boolean {
    const chunks = this.#chunks
    if (this.#emptyingChunk < 0) {
      this.#emptyingChunk = chunks.chooseToEmpty(this.deadShareMax / 2)
      this.#emptyingAt = 0
    }
    const chunk = this.#emptyingChunk
    if (chunk < 0) return false
    if (chunks.releaseIfDead(chunk)) this.#released(chunk)
    const words = this.words[chunk] ?? NO_WORDS
    for (let left = examined; left > 0 && this.#emptyingChunk === chunk;) {
      const at = this.#emptyingAt
      const size = sizeAt(words, at)
      const row = words[at] ?? 0
      this.#emptyingAt = at + size
      left -= size
      if (this.references.get(row) !== chunk * CHUNK_WORDS_MAX + at + 1) continue
      const to = chunks.withRoomFor(size)
      const toAt = chunks.used[to] ?? 0
      this.words[to]?.set(words.subarray(at, at + size), toAt)
      chunks.append(to, size)
      this.references.set(row, to * CHUNK_WORDS_MAX + toAt + 1)
      if (chunks.kill(chunk, size)) this.#released(chunk)
    }
    return true
  }

  #released(chunk: number): void {
    if (chunk === this.#emptyingChunk) this.#emptyingChunk = -1
  }

  #keepLong(value: Uint8Array): number {
    const number = this.#freeLongValues.pop() ?? this.longValues.length
    // Copy a view, which would retain its whole buffer. `slice` would not do, because on a Buffer it returns a view.
    const isView = value.length < value.buffer.byteLength
    this.#longValueBytes += value.length
    this.longValues[number] = isView ? new Uint8Array(value) : value
    return number
  }

  #numberOf(origin: OriginId): number {
    let number = this.#originNumbers.get(origin)
    if (number === undefined) {
      number = this.origins.length
      this.origins.push(origin)
      this.#originNumbers.set(origin, number)
    }
    return number
  }
}

function layoutOf({ kind, prior, expiresAt, renews }: EntryHead): number {
  const options = (prior === 0 ? 0 : HAS_PRIOR) | (expiresAt === undefined ? 0 : HAS_EXPIRY)
  return options | (kind === 'tombstone' ? TOMBSTONE : 0) | (renews === undefined ? 0 : RENEWS)
}

/** The size in words of the record at this position. */
function sizeAt(words: Int32Array, at: number): number {
  const isShort = ((words[at + 1] ?? 0) & (HAS_LONG_VALUE | TOMBSTONE)) === 0
  const bytes = keyBytesAt(words, at) + (isShort ? (words[at + 4] ?? 0) : 0)
  return keyWordOf(words, at) - at + ((bytes + 3) >>> 2)
}
