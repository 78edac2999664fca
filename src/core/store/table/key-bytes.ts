/**
 * Converts keys to and from UTF-8, whose byte order is the key order. The core has no `TextDecoder`, and short keys are
 * faster without one.
 */

import { shortText, unitAt, unitsFor } from '../../model/key.ts'

/** Encodes a well-formed key, using at most three bytes per UTF-16 unit. Returns the number of bytes written. */
export function writeKey(key: string, bytes: Uint8Array, start: number): number {
  const units = key.length
  let at = start
  for (let i = 0; i < units; i++) {
    const unit = unitAt(key, i)
    if (unit < 0x80) {
      bytes[at++] = unit
      continue
    }
    const code = key.codePointAt(i) ?? 0
    if (code > 0xffff) i++
    if (code < 0x800) bytes[at++] = 0xc0 | (code >> 6)
    else {
      if (code < 0x10000) bytes[at++] = 0xe0 | (code >> 12)
      else {
        bytes[at++] = 0xf0 | (code >> 18)
        bytes[at++] = 0x80 | ((code >> 12) & 0x3f)
      }
      bytes[at++] = 0x80 | ((code >> 6) & 0x3f)
    }
    bytes[at++] = 0x80 | (code & 0x3f)
  }
  return at - start
}

/**
 * Encodes an ASCII string, optionally preceded by U+10FFFF as in a hidden key. For short strings this is faster than
 * the runtime's encoder. Returns false for any other string.
 */
export function writeShortKey(key: string, bytes: Uint8Array, start: number): boolean {
  const units = key.length
  const extra = shortKeyLength(key) - units
  if (extra > 0) writeKey('\u{10ffff}', bytes, start)
  for (let i = extra; i < units; i++) {
    const unit = unitAt(key, i)
    if (unit >= 0x80) return false
    bytes[start + extra + i] = unit
  }
  return true
}

/** The number of bytes that `writeShortKey` writes. U+10FFFF has two units and four bytes. */
export function shortKeyLength(key: string): number {
  const isHidden = key.length >= 2 && key.codePointAt(0) === 0x10ffff
  return isHidden ? key.length + 2 : key.length
}

/** Avoids allocating for the worst case. Arrays above 64 bytes are slow to allocate, and most results are shorter. */
const scratch = new Uint8Array(4_096)

/** A key, the bound of a range of keys, or another well-formed text, as bytes. */
export function keyBytesOf(key: string): Uint8Array {
  const bytes = 3 * key.length <= scratch.length ? scratch : new Uint8Array(3 * key.length)
  return bytes.slice(0, writeKey(key, bytes, 0))
}

/** The key that `writeKey` wrote. */
export function readKey(bytes: Uint8Array, start: number, length: number): string {
  return readShortKey(bytes, start, length) ?? readLongKey(bytes, start, length)
}

/** The counterpart of `writeShortKey`; `undefined` for long texts and for any other bytes. */
export function readShortKey(bytes: Uint8Array, start: number, length: number): string | undefined {
  return isHiddenAt(bytes, start, length) ? shortHiddenKey(bytes, start, length) : shortText(bytes, start, length)
}

/** The length of U+10FFFF in UTF-8. */
export const HIDDEN_BYTES = 4

/** Whether the bytes begin with U+10FFFF, as the keys of all elements and shards do. */
export function isHiddenAt(bytes: Uint8Array, at: number, length: number): boolean {
  return length >= 4 && bytes[at] === 0xf4 && bytes[at + 1] === 0x8f && bytes[at + 2] === 0xbf && bytes[at + 3] === 0xbf
}

function shortHiddenKey(bytes: Uint8Array, start: number, length: number): string | undefined {
  const units = unitsFor(length - 2)
  if (units === undefined) return undefined
  units[0] = 0xdbff
  units[1] = 0xdfff
  for (let i = 4; i < length; i++) {
    const byte = bytes[start + i] ?? 0
    if (byte >= 0x80) return undefined
    units[i - 2] = byte
  }
  return String.fromCharCode.apply(undefined, units)
}

/** Whether these bytes are this key. */
export function isKeyAt(bytes: Uint8Array, start: number, length: number, key: string): boolean {
  const units = key.length
  if (length < units) return false
  // U+10FFFF has two units and four bytes.
  const extra = unitAt(key, 0) === 0xdbff && unitAt(key, 1) === 0xdfff && isHiddenAt(bytes, start, length) ? 2 : 0
  for (let i = extra; i < units; i++) {
    const unit = unitAt(key, i)
    if (unit >= 0x80) return writeKey(key, scratch, 0) === length && isScratchAt(bytes, start, length)
    if (bytes[start + extra + i] !== unit) return false
  }
  return length === units + extra
}

function isScratchAt(bytes: Uint8Array, start: number, length: number): boolean {
  for (let i = 0; i < length; i++) if (bytes[start + i] !== scratch[i]) return false
  return true
}

/** Long strings, such as the contents of merged values, are decoded in parts, because `apply` limits its arguments. */
const UNITS_MAX = 8_192

function readLongKey(bytes: Uint8Array, start: number, length: number): string {
  let text = ''
  let units: number[] = []
  const end = start + length
  for (let at = start; at < end;) {
    if (units.length >= UNITS_MAX) {
      text += String.fromCharCode.apply(undefined, units)
      units = []
    }
    const first = bytes[at++] ?? 0
    if (first < 0x80) {
      units.push(first)
      continue
    }
    const more = first < 0xe0 ? 1 : first < 0xf0 ? 2 : 3
    let code = first & (0x3f >> more)
    for (let i = 0; i < more; i++) code = (code << 6) | ((bytes[at++] ?? 0) & 0x3f)
    if (code > 0xffff) units.push(0xd7c0 + (code >> 10), 0xdc00 | (code & 0x3ff))
    else units.push(code)
  }
  return text + String.fromCharCode.apply(undefined, units)
}
