/**
 * Displays values of the codec `msgpack`, and encodes them from JSON. A value is shown as JSON if JSON can represent
 * it, and otherwise in Node.js notation, as in `Map(1) { 'a' => 1 }`.
 *
 * Loading msgpackr would slow down every command, so it is loaded only if this codec is selected.
 */

import { inspect, isDeepStrictEqual } from 'node:util'
import type { JsonCodec } from '../../client/codecs/codec.ts'
import { toStandardIntegers } from '../../client/store/msgpack-integers.ts'
import { invariant } from '../../core/errors.ts'

let loaded: JsonCodec | undefined

/** Call this before any other function here. */
export async function loadMsgpack(): Promise<void> {
  loaded = (await import('../../client/store/msgpack-codec.ts')).msgpack
}

function codec(): JsonCodec {
  invariant(loaded !== undefined, 'msgpackr is loaded before its first value')
  return loaded
}

/** Throws `ERR_INVALID_VALUE` for a value that the codec refuses. */
export function toMsgpack(value: unknown): Uint8Array {
  return codec().encode(value)
}

/**
 * The numbers 48 to 57 have two forms. The codec writes two bytes, because the one-byte form is also the text of a digit,
 * and so the total of a counter. Returns that byte, or `undefined` for any other JSON.
 */
export function oneByteForm(json: string): Uint8Array | undefined {
  return /^(?:4[89]|5[0-7])$/.test(json) ? Uint8Array.of(Number(json)) : undefined
}

/**
 * Returns JSON that encodes to the same bytes, or `undefined`. The comparison allows for large integers that were
 * stored as floats, and for the one-byte forms of 48 to 57, which the codec avoids.
 */
export function exactJson(stored: Uint8Array): string | undefined {
  try {
    const text = JSON.stringify(codec().decode(stored))
    const isShortInteger = stored.length === 1 && /^\d+$/.test(text)
    if (isShortInteger) return text
    const standard = new Uint8Array(stored)
    toStandardIntegers(standard)
    return Buffer.compare(toMsgpack(JSON.parse(text)), standard) === 0 ? text : undefined
  } catch {
    // The bytes are not MessagePack, or the value has no JSON form.
    return undefined
  }
}

/** Formats a value on one line, or on several for a terminal. Returns `undefined` if the bytes are not MessagePack. */
export function showMsgpack(stored: Uint8Array, isTerminal = false): string | undefined {
  let value: unknown
  try {
    value = codec().decode(stored)
  } catch {
    return undefined
  }
  const layout = isTerminal ? {} : { compact: true, breakLength: Number.POSITIVE_INFINITY }
  const whole = { depth: null, maxArrayLength: null, maxStringLength: null }
  return jsonOf(value, isTerminal ? 2 : 0) ?? inspect(value, { ...whole, ...layout })
}

/** Returns the JSON of a value, or `undefined` if JSON loses a part of it. */
function jsonOf(value: unknown, indent: number): string | undefined {
  try {
    const text = JSON.stringify(value, undefined, indent)
    return isDeepStrictEqual(JSON.parse(text), value) ? text : undefined
  } catch {
    // A bigint has no JSON form.
    return undefined
  }
}
