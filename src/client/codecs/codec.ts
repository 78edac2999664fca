/**
 * A codec converts the values of a user to the bytes that the store keeps, and back. After `encode` returns, its bytes
 * never change; `decode` neither changes nor keeps its argument, since those bytes belong to the store. Both functions
 * fail only with `ERR_INVALID_VALUE`.
 */

import { HearsayError } from '../../core/errors.ts'
import { fitsUtf8 } from '../../core/model/key.ts'
import { isBytes, kindOf } from './kinds.ts'
import { type LostContents, lostContentsOf } from './lost-contents.ts'
import { decodeText, encodeIntoPool, encodeText } from './utf8.ts'

/**
 * Converts values to bytes and back: `json`, `string`, `bytes`, or a codec of your own. All readers and writers of a
 * key must use the same codec.
 */
export interface Codec<V> {
  /** Name for error messages and logs. */
  readonly name: string
  /** Returns new bytes, which must not change afterwards. `ERR_INVALID_VALUE` when the value cannot be encoded. */
  encode(value: V): Uint8Array
  /** Returns the value. Must not change or keep `bytes`. `ERR_INVALID_VALUE` when the bytes are not from this codec. */
  decode(bytes: Uint8Array): V
}

/** A codec whose `decode` returns the type that the caller specifies, without checking it. */
export interface JsonCodec extends Codec<unknown> {
  decode<T>(bytes: Uint8Array): T
}

/** Advice for values that no codec can encode. */
const REMEDIES = new Map([
  ['Undefined', 'to remove the key, delete it'],
  ['Promise', 'await it first'],
])

const MSGPACK_KINDS = new Set(['Map', 'Set', 'Uint8Array'])

/** A schema library may list a problem for each element of a large value. The error's `cause` has them all. */
const REASON_CHARS_MAX = 1_000

/** The codecs that `strictCodec` has returned. */
const strictCodecs = new WeakSet<object>()

/**
 * The default codec, JSON. It rejects values without a JSON form with `ERR_INVALID_VALUE`, such as `undefined`,
 * functions, promises and circular objects. It also rejects Map, Set, bytes, bigints, NaN and infinite numbers, which
 * the codec of `hearsay/msgpack` supports.
 *
 * Inside an object or array, it rejects objects whose contents would be lost, such as a Map, Set, promise, error,
 * iterator, `Buffer` or typed array, and the message gives their path. Otherwise the rules of `JSON.stringify` apply: a
 * date becomes text, NaN becomes null, and a field with `undefined` is omitted. Getters and `toJSON` may run twice.
 */
export const json: JsonCodec = builtInCodec<unknown>({
  name: 'json',
  encode: (value) => encodeText(jsonTextOf(value)),
  decode: (stored) => JSON.parse(decodeText(stored)),
}) as JsonCodec

const pooledJson = builtInCodec<unknown>({ ...json, encode: (value) => encodeIntoPool(jsonTextOf(value)) })

/** Returns an equivalent codec whose results may share a buffer, for callers that keep the bytes only briefly. */
export function pooled<V>(codec: Codec<V>): Codec<V> {
  return codec === json ? (pooledJson as Codec<V>) : codec
}

function jsonTextOf(value: unknown): string {
  // For a bigint without `toJSON`, `JSON.stringify` would throw an error that does not suggest another codec.
  const isRefused = ArrayBuffer.isView(value) || (typeof value === 'bigint' && !hasJsonForm(value))
  const text = isRefused ? undefined : JSON.stringify(value)
  if (text === undefined || (text === 'null' && !hasJsonForm(value))) throw noJsonForm(value)
  const lost = lostContentsOf(value, text)
  if (lost === undefined) return text
  throw lost.path === '' ? noJsonForm(lost.object) : noNestedJsonForm(lost)
}

function noJsonForm(value: unknown): HearsayError {
  const kind = kindOf(value)
  return invalidValue(`JSON cannot hold ${kind}; ${REMEDIES.get(kind) ?? 'the codec of hearsay/msgpack holds more'}`)
}

function noNestedJsonForm({ object, path }: LostContents): HearsayError {
  const kind = kindOf(object)
  const remedy = MSGPACK_KINDS.has(kind)
    ? 'convert it, or use the codec of hearsay/msgpack'
    : `${REMEDIES.get(kind) ?? 'convert it'}, because the codec of hearsay/msgpack cannot hold it either`
  return invalidValue(`JSON cannot hold the ${kind} at ${shortened(path)}; ${remedy}`)
}

function hasJsonForm(value: unknown): boolean {
  return /^(Object|Null)$/.test(kindOf(value)) || Boolean((value as { toJSON?: unknown } | undefined)?.toJSON)
}

/** Returns `undefined` if the bytes are not valid UTF-8. */
export function textOf(stored: Uint8Array): string | undefined {
  try {
    return decodeText(stored)
  } catch {
    return undefined
  }
}

/** Strings as UTF-8. Refuses strings that are not well-formed Unicode with `ERR_INVALID_VALUE`. */
export const string: Codec<string> = builtInCodec({
  name: 'string',
  encode(value) {
    // The encoder would silently replace a lone surrogate by U+FFFD.
    if (typeof value !== 'string' || !fitsUtf8(value, Number.POSITIVE_INFINITY))
      throw invalidValue('the codec string takes well-formed text')
    return encodeText(value)
  },
  decode: decodeText,
})

/**
 * Byte arrays, copied on each write and read, so that a caller may reuse or modify its buffers. Without the copies,
 * replicas could store different bytes under one version, and their fingerprints would never agree again.
 */
export const bytes: Codec<Uint8Array> = builtInCodec({
  name: 'bytes',
  encode(value) {
    if (!isBytes(value)) throw invalidValue('the codec bytes takes a Uint8Array')
    return new Uint8Array(value)
  },
  decode: (stored) => new Uint8Array(stored),
})

/** The errors of parsers quote the stored value, and messages reach logs, so these codecs keep them in `cause`. */
export function builtInCodec<V>(codec: Codec<V>): Codec<V> {
  return strictCodec(codec, (message) => message)
}

/** Wraps `codec` so that each error it throws becomes `ERR_INVALID_VALUE`. */
export function strictCodec<V>(codec: Codec<V>, explain: typeof withReason = withReason): Codec<V> {
  if (strictCodecs.has(codec)) return codec
  const advice = schemaAdvice(codec)
  if (!isCodec(codec)) {
    throw new HearsayError('ERR_INVALID_ARGUMENT', `a codec has the functions encode and decode${advice}`)
  }
  const strict: Codec<V> = {
    name: codec.name,
    encode(value) {
      try {
        const encoded: unknown = codec.encode(value)
        if (isBytes(encoded)) return encoded
      } catch (error) {
        throw invalidValue(explain(`the codec ${codec.name} cannot encode the value`, error) + advice, error)
      }
      throw invalidValue(`the codec ${codec.name} did not encode to a Uint8Array${advice}`)
    },
    decode(stored) {
      try {
        return codec.decode(stored)
      } catch (error) {
        throw invalidValue(explain(`the codec ${codec.name} cannot decode the value`, error) + advice, error)
      }
    },
  }
  strictCodecs.add(strict)
  return strict
}

export function isCodec(codec: Codec<unknown>): boolean {
  try {
    return typeof codec?.encode === 'function' && typeof codec.decode === 'function'
  } catch {
    // A schema of ArkType throws when its `encode` is read.
    return false
  }
}

/** The end of a message about a failed codec. It is only advice, because a codec made with Zod is a schema too. */
export function schemaAdvice(codec: unknown): string {
  return '~standard' in Object(codec) ? '; to check values with a schema, pass withSchema(schema) as the codec' : ''
}

/** Appends what a codec has thrown, on one line. */
function withReason(message: string, thrown: unknown): string {
  const text: unknown = (thrown as Error | undefined)?.message ?? thrown
  const reason = typeof text === 'string' ? text.replace(/\s+/g, ' ').trim() : ''
  if (reason === '') return message
  return `${message}: ${shortened(reason)}`
}

function shortened(text: string): string {
  return text.length > REASON_CHARS_MAX ? `${text.slice(0, REASON_CHARS_MAX)}…` : text
}

function invalidValue(message: string, cause?: unknown): HearsayError {
  return cause instanceof HearsayError ? cause : new HearsayError('ERR_INVALID_VALUE', message, { cause })
}
