/**
 * Entries as records in large buffers, so that a key costs no object of the heap. A record begins with five words: the
 * row that holds it, the number of its origin and flags, the time in two words with the length of the key in the high
 * bits, and the length of the value. `prior`, the expiry and the version that a touch renews follow if there are any,
 * then key and value. A long value stands outside as an array; the record has its number.
 *
 * A reference counts the words before the record, plus one: the chunk in its upper bits, the position in the lower
 * ones. Nobody changes a record that a reader may know, except its row and its last two flags. So a copy of the lists of
 * this reader still finds the records of its time, whatever happens to the store.
 */

import { type Entry, liveEntry, tombstone, type Version } from '../../model/entry.ts'
import type { OriginId } from '../../model/origin.ts'
import { readKey } from './key-bytes.ts'
import { RowReferences } from './row-references.ts'

/** Words of the largest chunk, 32 MiB, as a power of two. */
export const CHUNK_BITS = 23
const WORD_MASK: number = (1 << CHUNK_BITS) - 1
export const HEAD_WORDS = 5
/** Above it, three words of a time and 11 bits for the length of the key. */
const TIME_HIGH_BITS = 21
const TIME_HIGH_MASK: number = (1 << TIME_HIGH_BITS) - 1
const TWO_32 = 0x1_0000_0000
/** Flags below the number of the origin. */
export const TOMBSTONE = 1
export const HAS_PRIOR = 2
export const HAS_EXPIRY = 4
export const HAS_LONG_VALUE = 8
export const RENEWS = 16
/** Only the key is still needed. */
export const RETIRED = 32
/** An entry, or what a codec has made of the value, may still refer to these bytes. */
export const SHOWN = 64
export const FLAG_BITS = 7
/** A plain value has none of these flags: it is short, does not expire, and no touch has renewed it. */
export const NOT_PLAIN: number = TOMBSTONE | HAS_EXPIRY | HAS_LONG_VALUE | RETIRED | RENEWS

const float = new Float64Array(1)
const halves = new Int32Array(float.buffer)

export function chunkOf(reference: number): number {
  return (reference - 1) >>> CHUNK_BITS
}

export function wordOf(reference: number): number {
  return (reference - 1) & WORD_MASK
}

export function putTime(words: Int32Array, at: number, time: number, keyBytes: number): void {
  words[at] = time | 0
  words[at + 1] = Math.floor(time / TWO_32) | (keyBytes << TIME_HIGH_BITS)
}

export function putFloat(words: Int32Array, at: number, value: number): void {
  float[0] = value
  words[at] = halves[0] ?? 0
  words[at + 1] = halves[1] ?? 0
}

function floatAt(words: Int32Array, at: number): number {
  halves[0] = words[at] ?? 0
  halves[1] = words[at + 1] ?? 0
  return float[0] ?? 0
}

/** Reads a value that lies in `bytes` from `from` to `to`. It must not change these bytes; to keep them keeps a chunk. */
export type ReadValue<T> = (bytes: Uint8Array, from: number, to: number) => T

export class RecordReader {
  /** Two views of each chunk. */
  protected words: Int32Array[] = []
  protected bytes: Uint8Array[] = []
  protected longValues: Uint8Array[] = []
  /** Origins by number. */
  protected origins: OriginId[] = []
  /** 0 for a free row. */
  protected references: RowReferences = new RowReferences()

  /** The entry of a row. Its value is a view, which keeps a whole chunk: copy the value to keep it for long. */
  entryAt(row: number): Entry {
    return this.entryOf(this.references.get(row))
  }

  protected entryOf(reference: number, knownKey?: string): Entry {
    const words = this.words[chunkOf(reference)] ?? NO_WORDS
    const bytes = this.bytes[chunkOf(reference)] ?? NO_BYTES
    let at = wordOf(reference)
    const head = words[at + 1] ?? 0
    const high = words[at + 3] ?? 0
    const time = ((words[at + 2] ?? 0) >>> 0) + (high & TIME_HIGH_MASK) * TWO_32
    const keyBytes = high >>> TIME_HIGH_BITS
    const length = words[at + 4] ?? 0
    const origin = this.origins[head >> FLAG_BITS] ?? ''
    at += HEAD_WORDS
    let prior = 0
    if (head & HAS_PRIOR) {
      prior = floatAt(words, at)
      at += 2
    }
    let expiresAt: number | undefined
    if (head & HAS_EXPIRY) {
      expiresAt = floatAt(words, at)
      at += 2
    }
    let renews: Version | undefined
    if (head & RENEWS) {
      renews = { time: floatAt(words, at), origin: this.origins[words[at + 2] ?? 0] ?? '' }
      at += 3
    }
    const from = 4 * at
    const key = knownKey ?? readKey(bytes, from, keyBytes)
    if (head & TOMBSTONE) return tombstone(key, time, origin, prior, expiresAt)
    if (length === 0 && !(head & HAS_LONG_VALUE))
      return liveEntry(key, time, origin, NO_BYTES, prior, expiresAt, renews)
    words[wordOf(reference) + 1] = head | SHOWN
    const value =
      head & HAS_LONG_VALUE
        ? (this.longValues[length] ?? NO_BYTES)
        : new Uint8Array(bytes.buffer, from + keyBytes, length)
    return liveEntry(key, time, origin, value, prior, expiresAt, renews)
  }

  /** Passes the value of a row to `read`, without an object for its entry; `undefined` if it may expire, is long, or is none. */
  valueAt<T>(row: number, read: ReadValue<T>): T | undefined {
    const reference = this.references.get(row)
    const words = this.words[chunkOf(reference)] ?? NO_WORDS
    const at = wordOf(reference)
    const head = words[at + 1] ?? 0
    if ((head & (TOMBSTONE | HAS_EXPIRY | HAS_LONG_VALUE)) !== 0) return undefined
    words[at + 1] = head | SHOWN
    const from = 4 * keyWordOf(words, at) + keyBytesAt(words, at)
    return read(this.bytes[chunkOf(reference)] ?? NO_BYTES, from, from + (words[at + 4] ?? 0))
  }

  keyAt(row: number): string {
    const reference = this.references.get(row)
    const words = this.words[chunkOf(reference)] ?? NO_WORDS
    const at = wordOf(reference)
    return readKey(this.bytes[chunkOf(reference)] ?? NO_BYTES, 4 * keyWordOf(words, at), keyBytesAt(words, at))
  }

  /** The number of the origin, and the flags below it. */
  protected headAt(reference: number): number {
    return (this.words[chunkOf(reference)] ?? NO_WORDS)[wordOf(reference) + 1] ?? 0
  }

  /** The `prior` of a plain value. */
  plainPriorAt(row: number): number {
    const reference = this.references.get(row)
    if ((this.headAt(reference) & HAS_PRIOR) === 0) return 0
    return floatAt(this.words[chunkOf(reference)] ?? NO_WORDS, wordOf(reference) + HEAD_WORDS)
  }

  /** The length of a plain value. */
  plainLengthAt(row: number): number {
    const reference = this.references.get(row)
    return (this.words[chunkOf(reference)] ?? NO_WORDS)[wordOf(reference) + 4] ?? 0
  }

  timeAt(row: number): number {
    const reference = this.references.get(row)
    const words = this.words[chunkOf(reference)] ?? NO_WORDS
    const at = wordOf(reference)
    return ((words[at + 2] ?? 0) >>> 0) + ((words[at + 3] ?? 0) & TIME_HIGH_MASK) * TWO_32
  }

  /** Adds the buffers that this reader keeps although `present` has released them. */
  collectReleased(present: RecordReader, buffers: Set<Uint8Array>): void {
    for (const [chunk, bytes] of this.bytes.entries()) if (bytes !== present.bytes[chunk]) buffers.add(bytes)
    for (const [at, value] of this.longValues.entries()) if (value !== present.longValues[at]) buffers.add(value)
  }

  /** The reader of the records as they are now. */
  protected freeze(): RecordReader {
    const frozen = new RecordReader()
    frozen.words = this.words.slice()
    frozen.bytes = this.bytes.slice()
    frozen.longValues = this.longValues.slice()
    frozen.origins = this.origins
    frozen.references = this.references.freeze()
    return frozen
  }
}

export function keyBytesAt(words: Int32Array, at: number): number {
  return (words[at + 3] ?? 0) >>> TIME_HIGH_BITS
}

/** Index of the word at which the key of the record begins. */
export function keyWordOf(words: Int32Array, at: number): number {
  const head = words[at + 1] ?? 0
  return at + HEAD_WORDS + (head & HAS_PRIOR ? 2 : 0) + (head & HAS_EXPIRY ? 2 : 0) + (head & RENEWS ? 3 : 0)
}

export const NO_WORDS: Int32Array = new Int32Array(0)
export const NO_BYTES: Uint8Array = new Uint8Array(0)
