/**
 * The package entry `hearsay/msgpack`: a codec for values that JSON cannot hold. Only programs that import this entry
 * load msgpackr.
 *
 * Objects, arrays, text, numbers, dates and bytes have their usual MessagePack form, which other languages read. Set,
 * `undefined` and bigints beyond 64 bits are extensions of msgpackr. Map is the extension type 77, because msgpackr writes
 * a Map like an object.
 *
 * @module hearsay/msgpack
 */

import { HearsayError } from '../../core/errors.ts'
import { utf8Length } from '../../core/model/key.ts'
import { builtInCodec, type JsonCodec } from '../codecs/codec.ts'
import { isBytes, kindOf } from '../codecs/kinds.ts'
import { hidesContents } from '../codecs/lost-contents.ts'
import { fromStandardIntegers, looksLikeNumber, MAP_TYPE, toStandardIntegers } from './msgpack-integers.ts'
import { addExtension, Packr } from './msgpackr.ts'

const BIGINT_TYPE = 0x42
const PLAIN_TYPE = 78
const UINT8_FORMAT = 0xcc

/** Reserves space in the output buffer of msgpackr. */
type Allocate = (bytes: number) => { readonly target: Uint8Array; readonly position: number }

/** The content of a Map for msgpackr. */
class MapEntries {
  readonly entries: readonly unknown[]

  constructor(map: ReadonlyMap<unknown, unknown>) {
    this.entries = Array.from(map, (entry) => entry.map(toPackable))
  }
}

addExtension({
  Class: MapEntries,
  type: MAP_TYPE,
  write: ({ entries }: MapEntries) => entries,
  read: (entries: [unknown, unknown][]) => new Map(entries),
})

/** A bigint in the extension that msgpackr uses for those beyond 64 bits. */
class ExtendedBigint {
  readonly value: bigint

  constructor(value: bigint) {
    this.value = value
  }
}

addExtension({
  Class: ExtendedBigint,
  type: BIGINT_TYPE,
  pack: ({ value }: ExtendedBigint) => new Uint8Array(new BigInt64Array([value]).buffer).reverse(),
  unpack: (data: Uint8Array) => BigInt.asIntN(data.length * 8, BigInt(`0x${data.toHex()}`)),
})

/** Bytes in the standard format. msgpackr recognizes byte arrays by their class, which fails under jsdom. */
class PlainBytes {
  readonly bytes: Uint8Array

  constructor(bytes: Uint8Array) {
    this.bytes = bytes
  }
}

addExtension({
  Class: PlainBytes,
  // This type never appears in the output, because `pack` writes a standard format instead of an extension.
  type: PLAIN_TYPE,
  pack: ({ bytes }: PlainBytes, allocate: Allocate) => {
    const { length } = bytes
    const [format, lengthBytes] = length < 0x100 ? [0xc4, 1] : length < 0x10000 ? [0xc5, 2] : [0xc6, 4]
    const { target, position } = allocate(1 + lengthBytes + length)
    target[position] = format
    for (let at = 0; at < lengthBytes; at++) target[position + lengthBytes - at] = length >>> (8 * at)
    target.set(bytes, position + 1 + lengthBytes)
  },
})

const packr = new Packr({ useRecords: false, moreTypes: true, variableMapSize: true, copyBuffers: true })

/**
 * A codec for all JSON values, and for Map, Set, Date, bigint, NaN, infinite numbers and bytes, at any depth. Bytes are
 * decoded as `Uint8Array`. It rejects all other values with `ERR_INVALID_VALUE`, such as functions, circular objects,
 * and text that is not well-formed Unicode.
 *
 * Other languages read both whole numbers and bigints as integers. Their 64-bit integers are decoded as numbers if they
 * are in the safe range. The exception is positive integers in the signed format, such as Go's `int64`, which are
 * decoded as bigints. Apply `Number` to handle both.
 *
 * Instances of classes become plain objects, or the result of their `toJSON`. Map uses the extension type 77 of
 * msgpackr, so a program that registers its own extension with this type cannot read Maps.
 */
export const msgpack: JsonCodec = builtInCodec<unknown>({
  name: 'msgpack',
  encode(value) {
    if (value === undefined) throw refusal('undefined')
    const packed = new Uint8Array(packr.pack(toPackable(value)))
    toStandardIntegers(packed)
    return isDigit(packed) ? Uint8Array.of(UINT8_FORMAT, ...packed) : packed
  },
  decode(stored) {
    // From a Buffer, msgpackr would return the bytes inside a value as Buffers.
    const bytes = new Uint8Array(stored.buffer, stored.byteOffset, stored.length)
    return packr.unpack(fromStandardIntegers(bytes))
  },
}) as JsonCodec

/** The shortest forms of 48 to 57 are the characters 0 to 9, which a node would increment as those numbers. */
function isDigit(packed: Uint8Array): boolean {
  return packed.length === 1 && /\d/.test(String.fromCharCode(...packed))
}

/** Wraps the values that need a custom encoding, and rejects those that would not survive a round trip. */
function toPackable(value: unknown): unknown {
  if (typeof value === 'string') return checkText(value)
  if (typeof value === 'bigint' && looksLikeNumber(value)) return new ExtendedBigint(value)
  if (typeof value === 'function') throw refusal('a function')
  if (typeof value !== 'object' || value === null || value instanceof Date) return value
  if (Array.isArray(value)) return Array.from(value, toPackable)
  if (value instanceof Map) return new MapEntries(value)
  if (value instanceof Set) return new Set(Array.from(value, toPackable))
  if (isBytes(value)) return new PlainBytes(value)
  if ('toJSON' in value && typeof value.toJSON === 'function') return toPackable(value.toJSON())
  const fields = Object.entries(value)
  // Unlike JSON, this would not unwrap a boxed primitive.
  const isBoxed = fields.length === 0 && kindOf(value) !== 'Object'
  if (isBoxed || hidesContents(value)) throw refusal(kindOf(value))
  return Object.fromEntries(fields.map(([name, field]) => [checkName(name), toPackable(field)]))
}

function checkText(text: string): string {
  if (utf8Length(text) < 0) throw refusal('text that is not well-formed Unicode')
  return text
}

/** msgpackr would rename a field `__proto__` to prevent prototype pollution. */
function checkName(name: string): string {
  if (name === '__proto__') throw refusal('a field __proto__')
  return checkText(name)
}

function refusal(what: string): HearsayError {
  return new HearsayError('ERR_INVALID_VALUE', `the codec msgpack cannot hold ${what}`)
}
