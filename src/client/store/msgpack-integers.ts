/**
 * Converts integers to and from the MessagePack formats that other languages use. msgpackr writes numbers from 2³²
 * upwards as floats, and reads all 64-bit integers as bigints. All these formats have nine bytes, so they can be
 * converted in place.
 *
 * A positive bigint uses the signed format and a positive number the unsigned one, so both keep their type in a round
 * trip. A negative bigint that could be mistaken for a 64-bit number needs an extension.
 */

const FLOAT = 0xcb
const UNSIGNED = 0xcf
const SIGNED = 0xd3
/** The extension type of a Map in `msgpack-codec.ts`. Its content consists of further MessagePack values. */
export const MAP_TYPE = 77
/** Format bytes below this encode a small integer, or the header of a short array, map or string. */
const LONG_FORMATS = 0xc0
/**
 * The header size in bytes of each format from `LONG_FORMATS` upwards. Items of arrays and maps are visited separately.
 */
const HEADS = [...[1, 1, 1, 1, 2, 3, 5, 3, 4, 6, 5, 9, 2, 3, 5, 9], ...[2, 3, 5, 9, 2, 2, 2, 2, 2, 2, 3, 5, 3, 5, 3, 5]]
/** The formats that have a length field of 1, 2 or 4 bytes. */
const LENGTHS_8 = new Set([0xc4, 0xc7, 0xd9])
const LENGTHS_16 = new Set([0xc5, 0xc8, 0xda])
const LENGTHS_32 = new Set([0xc6, 0xc9, 0xdb])
const EXTENSIONS = new Set([0xc7, 0xc8, 0xc9, 0xd4, 0xd5, 0xd6, 0xd7, 0xd8])
/** The first of the extensions with a content of 1, 2, 4, 8 and 16 bytes. */
const FIXED_EXTENSION = 0xd4

/** Integers below this need 64 bits. */
const SHORT_MIN = -(2 ** 31)

/** Whether this bigint would have the same encoding as a number. */
export function looksLikeNumber(value: bigint): boolean {
  return value < SHORT_MIN && value >= Number.MIN_SAFE_INTEGER
}

/** Converts the output of msgpackr in place. */
export function toStandardIntegers(bytes: Uint8Array): void {
  if (!bytes.includes(FLOAT)) return
  forEach64Bits(bytes, (view, at, format) => {
    const number = format === FLOAT ? view.getFloat64(at + 1) : Number.NaN
    if (!Number.isSafeInteger(number)) return
    view.setUint8(at, number < 0 ? SIGNED : UNSIGNED)
    view.setBigInt64(at + 1, BigInt(number))
  })
}

/** Returns the same values in a form that msgpackr reads as numbers. Does not change `bytes`. */
export function fromStandardIntegers(bytes: Uint8Array): Uint8Array {
  if (!bytes.includes(UNSIGNED) && !bytes.includes(SIGNED)) return bytes
  const copy = new Uint8Array(bytes)
  forEach64Bits(copy, (view, at, format) => {
    const value = format === SIGNED ? view.getBigInt64(at + 1) : view.getBigUint64(at + 1)
    const isNumber = format === SIGNED ? looksLikeNumber(value) : value <= Number.MAX_SAFE_INTEGER
    if (format === FLOAT || !isNumber) return
    view.setUint8(at, FLOAT)
    view.setFloat64(at + 1, Number(value))
  })
  return copy
}

/** Calls `change` with the offset of each 64-bit number. */
function forEach64Bits(bytes: Uint8Array, change: (view: DataView, at: number, format: number) => void): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  for (let at = 0; at < bytes.length; at += sizeAt(view, at)) {
    const format = view.getUint8(at)
    if (format === FLOAT || format === UNSIGNED || format === SIGNED) change(view, at, format)
  }
}

/** The distance in bytes to the next format byte. */
function sizeAt(view: DataView, at: number): number {
  const format = view.getUint8(at)
  if (format < LONG_FORMATS) return format < 0xa0 ? 1 : 1 + (format & 0x1f)
  const head = HEADS[format - LONG_FORMATS] ?? 1
  if (EXTENSIONS.has(format) && view.getInt8(at + head - 1) === MAP_TYPE) return head
  if (LENGTHS_8.has(format)) return head + view.getUint8(at + 1)
  if (LENGTHS_16.has(format)) return head + view.getUint16(at + 1)
  if (LENGTHS_32.has(format)) return head + view.getUint32(at + 1)
  return EXTENSIONS.has(format) ? head + 2 ** (format - FIXED_EXTENSION) : head
}
