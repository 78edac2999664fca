/**
 * Reads entries that are stored as records in large buffers, so that a key needs no heap object. A record begins with
 * five 32-bit words:
 *
 * - its row;
 * - the number of its origin, and flags;
 * - the time, in two words, with the length of the key in the highest bits;
 * - the length of the value, or the index of a long value, which is stored in a separate array.
 *
 * The optional fields `prior`, `expiresAt` and `renews` follow, and then the key and the value.
 *
 * A *reference* is the address of a record plus one, with the chunk in the upper bits and the word offset in the lower
 * ones. Once a reader may have a view of a record, only its row and the flags `RETIRED` and `SHOWN` may change.
 */

import { type Entry, type EntryHead, liveEntry, tombstone, type Version } from '../../model/entry.ts'
import type { OriginId } from '../../model/origin.ts'
import { detachedEntry } from './detached-values.ts'
import { readKey } from './key-bytes.ts'
import { RowReferences } from './row-references.ts'

/** The base-2 logarithm of the number of words in the largest chunk, which has 32 MiB. */
export const CHUNK_BITS = 23
const WORD_MASK: number = (1 << CHUNK_BITS) - 1
export const HEAD_WORDS = 5
/** The second word of a time uses this many bits. Its remaining 11 bits store the length of the key. */
const TIME_HIGH_BITS = 21
const TIME_HIGH_MASK: number = (1 << TIME_HIGH_BITS) - 1
const TWO_32 = 0x1_0000_0000
/** The flags occupy the low bits of the word that stores the number of the origin. */
export const TOMBSTONE = 1
export const HAS_PRIOR = 2
export const HAS_EXPIRY = 4
export const HAS_LONG_VALUE = 8
export const RENEWS = 16
export const AGREED = 32
/** Only the key is still needed. */
export const RETIRED = 64
/** The value was read, so an entry or a decoded value may still refer to these bytes. */
export const SHOWN = 128
export const STUB = 256
export const FLAG_BITS = 9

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

/** Decodes the value in `bytes` from `from` to `to`. It must not modify the bytes, and keeping them retains a chunk. */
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

  /** The entry of a row, with a value that may be kept. Pass `key` if it is known, to avoid decoding it. */
  entryAt(row: number, key?: string): Entry {
    return detachedEntry(this.borrowAt(row, key))
  }

  /** Like `entryAt`, but the value is borrowed: it is a view that retains a whole chunk (see `detached-values.ts`). */
  borrowAt(row: number, key: string = this.keyAt(row)): Entry {
    const reference = this.references.get(row)
    return this.#entryOf(reference, key, this.#valueOf(reference))
  }

  /** Like `entryAt`, but the value is empty. */
  withoutValueAt(row: number, key: string = this.keyAt(row)): Entry {
    return this.#entryOf(this.references.get(row), key, NO_BYTES)
  }

  headAt(row: number): EntryHead {
    return this.#entryOf(this.references.get(row), '', NO_BYTES)
  }

  #entryOf(reference: number, key: string, value: Uint8Array): Entry {
    const words = this.words[chunkOf(reference)] ?? NO_WORDS
    let at = wordOf(reference)
    const flags = words[at + 1] ?? 0
    const time = ((words[at + 2] ?? 0) >>> 0) + ((words[at + 3] ?? 0) & TIME_HIGH_MASK) * TWO_32
    const origin = this.origins[flags >> FLAG_BITS] ?? ''
    at += HEAD_WORDS
    let prior = 0
    if (flags & HAS_PRIOR) {
      prior = floatAt(words, at)
      at += 2
    }
    let expiresAt: number | undefined
    if (flags & HAS_EXPIRY) {
      expiresAt = floatAt(words, at)
      at += 2
    }
    const isAgreed = (flags & AGREED) !== 0
    if (flags & TOMBSTONE) return tombstone(key, time, origin, prior, expiresAt, isAgreed)
    let renews: Version | undefined
    if (flags & RENEWS) renews = { time: floatAt(words, at), origin: this.origins[words[at + 2] ?? 0] ?? '' }
    return liveEntry(key, time, origin, value, prior, expiresAt, renews, isAgreed, (flags & STUB) !== 0)
  }

  #valueOf(reference: number): Uint8Array {
    const words = this.words[chunkOf(reference)] ?? NO_WORDS
    const at = wordOf(reference)
    const flags = words[at + 1] ?? 0
    const length = words[at + 4] ?? 0
    if (flags & HAS_LONG_VALUE) return this.longValues[length] ?? NO_BYTES
    if (length === 0) return NO_BYTES
    words[at + 1] = flags | SHOWN
    return new Uint8Array(words.buffer, 4 * keyWordOf(words, at) + keyBytesAt(words, at), length)
  }

  /**
   * Passes the value of a row to `read` without allocating an entry. Returns `undefined` for a tombstone, a value with
   * an expiry, or a long value.
   */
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
    return this.keyFrom(row, 0)
  }

  /** The key of a row without its first `skipped` bytes. */
  keyFrom(row: number, skipped: number): string {
    const reference = this.references.get(row)
    const words = this.words[chunkOf(reference)] ?? NO_WORDS
    const at = wordOf(reference)
    const bytes = this.bytes[chunkOf(reference)] ?? NO_BYTES
    return readKey(bytes, 4 * keyWordOf(words, at) + skipped, keyBytesAt(words, at) - skipped)
  }

  /** The word with the number of the origin and the flags. */
  protected flagsOf(reference: number): number {
    return (this.words[chunkOf(reference)] ?? NO_WORDS)[wordOf(reference) + 1] ?? 0
  }

  /** The length of the value of a row; 0 for a tombstone. */
  valueLengthAt(row: number): number {
    const reference = this.references.get(row)
    const length = (this.words[chunkOf(reference)] ?? NO_WORDS)[wordOf(reference) + 4] ?? 0
    return this.flagsOf(reference) & HAS_LONG_VALUE ? (this.longValues[length]?.length ?? 0) : length
  }

  /** Unix ms; `Infinity` if the entry never expires. */
  expiryAt(row: number): number {
    const reference = this.references.get(row)
    const words = this.words[chunkOf(reference)] ?? NO_WORDS
    const at = wordOf(reference)
    const flags = words[at + 1] ?? 0
    if ((flags & HAS_EXPIRY) === 0) return Number.POSITIVE_INFINITY
    return floatAt(words, at + HEAD_WORDS + (flags & HAS_PRIOR ? 2 : 0))
  }

  isTouchAt(row: number): boolean {
    return (this.flagsOf(this.references.get(row)) & RENEWS) !== 0
  }

  timeAt(row: number): number {
    const reference = this.references.get(row)
    const words = this.words[chunkOf(reference)] ?? NO_WORDS
    const at = wordOf(reference)
    return ((words[at + 2] ?? 0) >>> 0) + ((words[at + 3] ?? 0) & TIME_HIGH_MASK) * TWO_32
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
