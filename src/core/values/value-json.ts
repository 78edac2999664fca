/**
 * Renders a merged value as JSON, for readers that treat it as one ordinary entry. A map becomes an object, a set an
 * array of its members, a ranking an array of pairs sorted by score, and a counter a number.
 */

import type { CollectionType } from '../model/hidden-key.ts'
import { parseJson } from '../model/json-text.ts'
import { PLACEHOLDER } from '../model/oversized-value.ts'
import { keyBytesOf, readKey } from '../store/table/key-bytes.ts'
import type { Collection, Element } from './collection.ts'
import type { Content } from './counter.ts'

/** A longer value is replaced by the `PLACEHOLDER`. */
const JSON_CHARS_MAX: number = 1024 * 1024
/** The shortest element has two quotes, a comma, and nearly always at least one character. */
const ELEMENT_CHARS_MIN = 4
const PAGE_ELEMENTS = 1_000
const REPLACEMENT = keyBytesOf('\ufffd')

export function bytesOf(content: Content): Uint8Array {
  return typeof content === 'number' ? keyBytesOf(String(content)) : content
}

/** `collection` is `undefined` if the value has disappeared since the reader obtained its entry. */
export function jsonOf(type: CollectionType, collection: Collection | undefined): Uint8Array {
  const size = collection?.type === type ? collection.size : 0
  let text = ''
  for (let rank = 0; ; rank += PAGE_ELEMENTS) {
    // The final text is one character longer: it loses the leading comma and gains two brackets.
    if (text.length + 1 + ELEMENT_CHARS_MIN * Math.max(0, size - rank) > JSON_CHARS_MAX) return PLACEHOLDER
    if (collection === undefined || rank >= size) return keyBytesOf(enclosed(type, text.slice(1)))
    const page = type === 'ranking' ? collection.byScore(rank, PAGE_ELEMENTS) : collection.byName(rank, PAGE_ELEMENTS)
    for (const element of page) if (text.length <= JSON_CHARS_MAX) text += `,${elementJson(type, element)}`
  }
}

/** The content of a ranking's member must be its score. JSON has no infinite numbers, so they become text. */
export function elementJson(type: CollectionType, [name, content]: Element): string {
  if (type === 'map') return `${JSON.stringify(name)}:${fieldJson(content)}`
  if (type === 'set') return JSON.stringify(name)
  return JSON.stringify([name, Number.isFinite(content) ? content : String(content)])
}

/** Makes the JSON of a value from that of its elements, which are separated by commas. */
export function enclosed(type: CollectionType, elements: string): string {
  return type === 'map' ? `{${elements}}` : `[${elements}]`
}

const JSON_START = /^(?:[\s{["\d-]|(?:true|false|null)\s*$)/

/** Valid JSON is embedded unchanged. Any other content becomes a JSON string. */
export function fieldJson(content: Content): string {
  if (typeof content === 'number') return String(content)
  const text = textOf(content)
  // Check the start first, because a failing parse is slow.
  return JSON_START.test(text) && parseJson(text) !== undefined ? text : JSON.stringify(text)
}

/** Replaces each invalid UTF-8 byte with U+FFFD, because `readKey` does not validate. */
function textOf(bytes: Uint8Array): string {
  let valid: Uint8Array | undefined
  let end = 0
  for (let at = 0; at < bytes.length;) {
    const length = sequenceLength(bytes, at)
    if (length === 0) {
      valid ??= withRoom(bytes.subarray(0, at), REPLACEMENT.length * (bytes.length - at))
      valid.set(REPLACEMENT, end)
    } else if (valid !== undefined) {
      for (let i = 0; i < length; i++) valid[end + i] = bytes[at + i] ?? 0
    }
    at += length || 1
    end += length || REPLACEMENT.length
  }
  return readKey(valid ?? bytes, 0, end)
}

function withRoom(bytes: Uint8Array, roomBytes: number): Uint8Array {
  const larger = new Uint8Array(bytes.length + roomBytes)
  larger.set(bytes)
  return larger
}

/** The length in bytes of the UTF-8 sequence at `at`, or 0 if it is invalid, overlong or a surrogate. */
function sequenceLength(bytes: Uint8Array, at: number): number {
  const first = bytes[at] ?? 0
  if (first < 0x80) return 1
  const length = first < 0xc2 || first > 0xf4 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4
  for (let i = 1; i < length; i++) if (((bytes[at + i] ?? 0) & 0xc0) !== 0x80) return 0
  const isLow = (bytes[at + 1] ?? 0) < (length === 3 ? 0xa0 : 0x90)
  return (isLow ? first === 0xe0 || first === 0xf0 : first === 0xed || first === 0xf4) ? 0 : length
}
