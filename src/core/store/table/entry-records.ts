/**
 * The memory of all held entries. A row is the number of a key for as long as the store holds it; the row finds the
 * present record of the key. A new version gets a new record if lists and values that were read before may still use the
 * former one, which stays as it was. When a third of the memory is former records, each change moves the
 * next few living records out of the chunk with the fewest of them, until the chunk can go.
 */

import { HearsayError } from '../../errors.ts'
import { type Entry, type LiveEntry, tombstone } from '../../model/entry.ts'
import type { OriginId } from '../../model/origin.ts'
import { LoggedValues } from '../../protocol/logged-values.ts'
import { copyWords } from './copy-bytes.ts'
import { type EntryList, FrozenEntries } from './frozen-entries.ts'
import { isKeyAt, writeKey } from './key-bytes.ts'
import {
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
  NOT_PLAIN,
  putFloat,
  putTime,
  RENEWS,
  RETIRED,
  RecordReader,
  SHOWN,
  TOMBSTONE,
  wordOf,
} from './record-reader.ts'

const CHUNK_WORDS_MAX = 2 ** CHUNK_BITS
/** References have 32 bits. */
const CHUNKS_MAX = 2 ** (32 - CHUNK_BITS)
/** The last chunks are for deletes and for writes of other nodes: an entry without room would break a store. */
const CHUNKS_RESERVED = 256
/** Small stores take little memory: simulations have thousands. */
const CHUNK_WORDS_MIN = 256
/** Longer values stay outside the records, bytes. */
const VALUE_BYTES_MAX = 4_096
/** Above this share of former records their memory is reclaimed. */
const FORMER_SHARE_MAX = 1 / 3
/** Words of records that a change examines for each word that it leaves behind. More than 1 / `FORMER_SHARE_MAX`. */
const EXAMINED_SHARE = 4
/** A list of so few entries is an array: to freeze the reader would take longer. */
const LISTED_MAX = 64

/** An entry, or the present one of the values of a log record. */
export type EntrySource = Entry | LoggedValues

export class EntryRecords extends RecordReader {
  keyBytes: Uint8Array = NO_BYTES
  keyStart = 0
  keyEnd = 0
  readonly #originNumbers = new Map<OriginId, number>()
  /** Entries of one origin come in long sequences. */
  #lastOrigin: OriginId | undefined
  #lastNumber = -1
  /** Rows below it have been used. */
  #rows = 0
  readonly #freeRows: number[] = []
  /** Words that the records of each chunk take, and how many of them belong to former records. */
  readonly #used: number[] = []
  readonly #former: number[] = []
  /** Lists may refer to the records below this position of each chunk. */
  #listed: readonly number[] = []
  readonly #freeChunks: number[] = []
  readonly #freeLongValues: number[] = []
  /** The entry that was read last: a write reads the one that it replaces several times. */
  #latest: Entry = tombstone('', 0, '')
  #latestReference = 0
  #usedWords = 0
  #formerWords = 0
  /** The chunk that gets new records. */
  #chunk = -1
  #view = new DataView(NO_BYTES.buffer)
  /** The chunk whose living records are moved out, and the position reached in it. */
  #leaving = -1
  #leavingAt = 0

  /** Adds an entry and returns its row. */
  add(entry: EntrySource): number {
    const row = this.#freeRows.pop() ?? this.#rows++
    this.references.set(row, this.#write(row, entry))
    return row
  }

  /** The row gets another entry of its key. */
  replace(row: number, entry: Entry): void {
    const former = this.references.get(row)
    this.references.set(row, this.#write(row, entry))
    this.#leave(former)
  }

  /** A plain value in this row gets a later one of the same origin: in place, if nobody can know its record. */
  overwrite(row: number, entry: LiveEntry): void {
    const reference = this.references.get(row)
    const chunk = chunkOf(reference)
    const words = this.words[chunk] ?? NO_WORDS
    const at = wordOf(reference)
    const keyBytes = keyBytesAt(words, at)
    const { length } = entry.value
    const hasRoom = (keyBytes + length + 3) >>> 2 === (keyBytes + (words[at + 4] ?? 0) + 3) >>> 2
    const isKnown = ((words[at + 1] ?? 0) & SHOWN) !== 0 || at < (this.#listed[chunk] ?? 0)
    if (isKnown || !hasRoom || length > VALUE_BYTES_MAX || entry.prior !== this.plainPriorAt(row)) {
      this.replace(row, entry)
      return
    }
    this.#latestReference = -1
    putTime(words, at + 2, entry.time, keyBytes)
    words[at + 4] = length
    this.bytes[chunk]?.set(entry.value, 4 * keyWordOf(words, at) + keyBytes)
  }

  /** The store drops the entry. The row keeps its key until `free`. */
  retire(row: number, key: string): void {
    const { kind, time, origin } = this.entryAt(row, key)
    if (kind === 'live') this.replace(row, tombstone(key, time, origin))
    const reference = this.references.get(row)
    const words = this.words[chunkOf(reference)] ?? NO_WORDS
    words[wordOf(reference) + 1] = (words[wordOf(reference) + 1] ?? 0) | RETIRED
  }

  /** A retired row may get another key. */
  free(row: number): void {
    const former = this.references.get(row)
    this.references.set(row, 0)
    this.#freeRows.push(row)
    this.#leave(former)
  }

  /** The entry of this row. A caller that knows the key, or does not need it, saves the time to read it. */
  override entryAt(row: number, knownKey?: string): Entry {
    const reference = this.references.get(row)
    if (knownKey === '') return this.entryOf(reference, knownKey)
    if (reference !== this.#latestReference) {
      this.#latestReference = reference
      this.#latest = this.entryOf(reference, knownKey)
    }
    return this.#latest
  }

  /** The time of the value in this row if `origin` wrote it and the value is plain; −1 for all else. */
  plainTimeAt(row: number, origin: OriginId): number {
    const head = this.headAt(this.references.get(row))
    if (head >> FLAG_BITS !== this.#numberOf(origin) || (head & NOT_PLAIN) !== 0) return -1
    return this.timeAt(row)
  }

  isKey(row: number, key: string): boolean {
    this.locateKey(row)
    return isKeyAt(this.keyBytes, this.keyStart, this.keyEnd - this.keyStart, key)
  }

  /** Whether the row holds an entry. */
  isUsed(row: number): boolean {
    const reference = this.references.get(row)
    if (reference === 0) return false
    return (this.headAt(reference) & RETIRED) === 0
  }

  /** Finds the key of a row: until the next call `keyBytes` has it from `keyStart` to `keyEnd`. */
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
    return this.#used.length - this.#freeChunks.length > CHUNKS_MAX - CHUNKS_RESERVED
  }

  /** The present entries of these rows. Nobody may change the arrays afterwards. */
  listOf(rows: readonly Uint32Array[]): EntryList {
    const length = rows.reduce((sum, part) => sum + part.length, 0)
    if (length <= LISTED_MAX) return rows.flatMap((part) => Array.from(part, (row) => this.entryAt(row)))
    this.#listed = this.#used.slice()
    return new FrozenEntries(this.freeze(), rows)
  }

  #write(row: number, entry: EntrySource): number {
    const { kind, key, time, origin, prior, expiresAt, renews } = entry
    const isLogged = entry instanceof LoggedValues
    const valueBytes = isLogged ? entry.to - entry.from : (entry.value?.length ?? 0)
    const isLong = valueBytes > VALUE_BYTES_MAX
    const length = isLong ? 0 : valueBytes
    let keyBytes = isLogged ? entry.keyTo - entry.keyFrom : 3 * key.length
    const chunk = this.#chunkFor(HEAD_WORDS + 8 + ((keyBytes + length) >>> 2))
    const words = this.words[chunk] ?? NO_WORDS
    const bytes = this.bytes[chunk] ?? NO_BYTES
    const at = this.#used[chunk] ?? 0
    let flags = kind === 'tombstone' ? TOMBSTONE : 0
    let next = at + HEAD_WORDS
    if (prior !== 0) {
      flags |= HAS_PRIOR
      putFloat(words, next, prior)
      next += 2
    }
    if (expiresAt !== undefined) {
      flags |= HAS_EXPIRY
      putFloat(words, next, expiresAt)
      next += 2
    }
    if (renews !== undefined) {
      flags |= RENEWS
      putFloat(words, next, renews.time)
      words[next + 2] = this.#numberOf(renews.origin)
      next += 3
    }
    if (isLong) flags |= HAS_LONG_VALUE
    if (isLogged) copyWords(entry.view, entry.keyFrom, entry.keyTo, this.#view, 4 * next)
    else keyBytes = writeKey(key, bytes, 4 * next)
    const to = 4 * next + keyBytes
    if (isLogged) copyWords(entry.view, entry.from, entry.from + length, this.#view, to)
    else if (length > 0) bytes.set(entry.value ?? NO_BYTES, to)
    words[at] = row
    words[at + 1] = (this.#numberOf(origin) << FLAG_BITS) | flags
    putTime(words, at + 2, time, keyBytes)
    words[at + 4] = isLong ? this.#keepLong((isLogged ? entry.entry : entry).value ?? NO_BYTES) : length
    const recordEnd = (to + length + 3) >>> 2
    this.#used[chunk] = recordEnd
    this.#usedWords += recordEnd - at
    return chunk * CHUNK_WORDS_MAX + at + 1
  }

  /** The record has no row any more. */
  #leave(reference: number): void {
    const chunk = chunkOf(reference)
    const words = this.words[chunk] ?? NO_WORDS
    const at = wordOf(reference)
    if ((words[at + 1] ?? 0) & HAS_LONG_VALUE) {
      const number = words[at + 4] ?? 0
      this.longValues[number] = NO_BYTES
      this.#freeLongValues.push(number)
    }
    const size = sizeAt(words, at)
    this.#former[chunk] = (this.#former[chunk] ?? 0) + size
    this.#formerWords += size
    if (this.#formerWords > FORMER_SHARE_MAX * this.#usedWords) this.#reclaim(EXAMINED_SHARE * size)
  }

  /** Moves living records until records of this size in all have been examined. */
  #reclaim(examined: number): void {
    for (let left = examined; left > 0; ) {
      if (this.#leaving < 0 && !this.#chooseLeaving()) return
      const chunk = this.#leaving
      const words = this.words[chunk] ?? NO_WORDS
      const at = this.#leavingAt
      if (this.#former[chunk] === this.#used[chunk]) {
        this.#drop(chunk)
        return
      }
      const size = sizeAt(words, at)
      const row = words[at] ?? 0
      if (this.references.get(row) === chunk * CHUNK_WORDS_MAX + at + 1) {
        const to = this.#chunkFor(size)
        const toAt = this.#used[to] ?? 0
        this.words[to]?.set(words.subarray(at, at + size), toAt)
        this.#used[to] = toAt + size
        this.#usedWords += size
        this.references.set(row, to * CHUNK_WORDS_MAX + toAt + 1)
        this.#former[chunk] = (this.#former[chunk] ?? 0) + size
        this.#formerWords += size
      }
      this.#leavingAt = at + size
      left -= size
    }
  }

  /** Chooses the chunk with the greatest share of former records, if one is worth the work. */
  #chooseLeaving(): boolean {
    let greatest = FORMER_SHARE_MAX / 2
    for (let chunk = 0; chunk < this.#used.length; chunk++) {
      const share = (this.#former[chunk] ?? 0) / (this.#used[chunk] || 1)
      if (chunk === this.#chunk || share <= greatest) continue
      greatest = share
      this.#leaving = chunk
    }
    this.#leavingAt = 0
    return this.#leaving >= 0
  }

  #drop(chunk: number): void {
    this.#usedWords -= this.#used[chunk] ?? 0
    this.#formerWords -= this.#former[chunk] ?? 0
    this.#used[chunk] = 0
    this.#former[chunk] = 0
    this.words[chunk] = NO_WORDS
    this.bytes[chunk] = NO_BYTES
    this.#freeChunks.push(chunk)
    // Other records will get these references.
    this.#latestReference = 0
    this.#leaving = -1
  }

  /** The chunk for a record of at most so many words. */
  #chunkFor(words: number): number {
    const { length } = this.words[this.#chunk] ?? NO_WORDS
    if ((this.#used[this.#chunk] ?? 0) + words <= length) return this.#chunk
    const chunk = this.#freeChunks.pop() ?? this.#used.length
    if (chunk >= CHUNKS_MAX)
      throw new HearsayError('ERR_OVERLOADED', 'a node holds at most 16 GiB of keys and values up to 4 KiB')
    const size = Math.min(CHUNK_WORDS_MAX, Math.max(CHUNK_WORDS_MIN, 2 * words, this.#usedWords))
    const buffer = new ArrayBuffer(4 * size)
    this.words[chunk] = new Int32Array(buffer)
    this.bytes[chunk] = new Uint8Array(buffer)
    this.#used[chunk] = 0
    this.#former[chunk] = 0
    this.#chunk = chunk
    this.#view = new DataView(buffer)
    return chunk
  }

  #keepLong(value: Uint8Array): number {
    const number = this.#freeLongValues.pop() ?? this.longValues.length
    // A view would keep all of its memory, and so would a slice of a Buffer.
    const isView = value.length < value.buffer.byteLength
    this.longValues[number] = isView ? new Uint8Array(value) : value
    return number
  }

  #numberOf(origin: OriginId): number {
    if (origin === this.#lastOrigin) return this.#lastNumber
    let number = this.#originNumbers.get(origin)
    if (number === undefined) {
      number = this.origins.length
      this.origins.push(origin)
      this.#originNumbers.set(origin, number)
    }
    this.#lastOrigin = origin
    this.#lastNumber = number
    return number
  }
}

/** Words of the record at this position. */
function sizeAt(words: Int32Array, at: number): number {
  const isShort = ((words[at + 1] ?? 0) & (HAS_LONG_VALUE | TOMBSTONE)) === 0
  const bytes = keyBytesAt(words, at) + (isShort ? (words[at + 4] ?? 0) : 0)
  return keyWordOf(words, at) - at + ((bytes + 3) >>> 2)
}
