/** Entries as lines of JSON, as `hearsay export` writes them and `hearsay import` reads them. */

import { parseJson } from '../../core/model/json-text.ts'
import type { MergedType } from '../../core/values/reading.ts'
import { textOf } from '../codecs/codec.ts'
import type { StoreEntry, WatchEvent } from './store.ts'

/** Returns a JSON value as a single line, or `undefined` if the bytes are not JSON. */
export function jsonLine(stored: Uint8Array): string | undefined {
  const text = textOf(stored)
  if (text === undefined || parseJson(text) === undefined) return undefined
  // In valid JSON, a raw newline can occur only between tokens.
  return text.replace(/[\r\n]+/g, ' ')
}

/** `"value":…`, or `"base64":"…"` for bytes without a JSON form: part of a JSON object. */
export function valueMember(stored: Uint8Array, json: string | undefined): string {
  return json === undefined ? `"base64":"${stored.toBase64()}"` : `"value":${json}`
}

/** `,"expiresAt":…` in Unix ms, or nothing for what never expires: part of a JSON object. */
export function expiryMember(expiresAt: number | undefined): string {
  return expiresAt === undefined ? '' : `,"expiresAt":${expiresAt}`
}

/** `,"type":"map"` for a merged value, or nothing for a plain one: part of a JSON object. */
export function typeMember(type: MergedType | undefined): string {
  return type === undefined ? '' : `,"type":"${type}"`
}

/** Formats an entry as one line. `value` is a JSON member such as `"value":1`, or `undefined` to omit the value. */
export function entryLine(
  { key, version, expiresAt }: StoreEntry<Uint8Array>,
  value: string | undefined,
  type?: MergedType,
): string {
  const member = value === undefined ? '' : `,${value}`
  return `{"key":${JSON.stringify(key)}${typeMember(type)}${member},"version":${JSON.stringify(version)}${expiryMember(expiresAt)}}`
}

/** Formats an event as one line. `toMember` converts its value to a JSON member. */
export function eventLine(event: WatchEvent<Uint8Array>, toMember: (value: Uint8Array) => string): string {
  if (event.type === 'ready' || event.type === 'reset') return JSON.stringify(event)
  const head = `{"type":"${event.type}","key":${JSON.stringify(event.key)}`
  const version = `"version":${JSON.stringify(event.version)}`
  if (event.type === 'delete') return `${head},${version},"cause":"${event.cause}"}`
  return `${head},${toMember(event.value)},${version}${expiryMember(event.expiresAt)}}`
}
