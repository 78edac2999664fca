/**
 * Converts strings to UTF-8 and back. `TextEncoder` allocates off-heap memory for each string, which takes longer than
 * serializing a typical session to JSON. Short strings therefore use an on-heap array, and longer ones can share a
 * pool.
 */

import { SHORT_TEXT, shortText } from '../../core/model/key.ts'

const POOL_BYTES = 16_384
/** The maximum number of UTF-8 bytes per UTF-16 code unit. */
const UNIT_BYTES_MAX = 3
/** Strings with more code units than this are not pooled. */
const POOLED_LENGTH_MAX = 2_048

const encoder = new TextEncoder()
// A byte order mark is part of a user's text; without `ignoreBOM` the decoder would drop it.
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

let pool = new ArrayBuffer(0)
let poolUsedBytes = 0

export function encodeText(text: string): Uint8Array {
  if (text.length > SHORT_TEXT) return encoder.encode(text)
  const encoded = new Uint8Array(text.length)
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at)
    if (unit >= 0x80) return encoder.encode(text)
    encoded[at] = unit
  }
  return encoded
}

/** The bytes never change, but they may keep a whole pool in memory. */
export function encodeIntoPool(text: string): Uint8Array {
  if (text.length <= SHORT_TEXT || text.length > POOLED_LENGTH_MAX) return encodeText(text)
  if (poolUsedBytes + UNIT_BYTES_MAX * text.length > pool.byteLength) {
    pool = new ArrayBuffer(POOL_BYTES)
    poolUsedBytes = 0
  }
  const start = poolUsedBytes
  const { written } = encoder.encodeInto(text, new Uint8Array(pool, start))
  poolUsedBytes += written
  return new Uint8Array(pool, start, written)
}

/** Throws a `TypeError` if the bytes are not valid UTF-8. */
export function decodeText(stored: Uint8Array): string {
  const short = stored instanceof Uint8Array ? shortText(stored, 0, stored.length) : undefined
  return short ?? decoder.decode(stored)
}
