/**
 * Writes messages as MessagePack, one after the other, each value in its shortest form: nil, booleans, numbers,
 * strings, `Uint8Array` and arrays. Whole numbers of 2^32 and above become 64-bit floats. `frame-reader.ts` is the
 * counterpart.
 *
 * The package msgpackr writes the same bytes. But it takes more CPU for a push, reads two ill-formed keys as one key, and
 * would add 11 kB to the browser client. So only the codec of `hearsay/msgpack` uses it.
 */

import { shortKeyLength, writeShortKey } from '../../core/store/table/key-bytes.ts'
import { ValueSlab } from '../../core/store/table/value-slab.ts'

/**
 * A value in a message; `undefined` becomes nil. Strings must be well-formed Unicode. A function writes one value
 * directly, which avoids building temporary arrays for a long list.
 */
export type Packable =
  undefined | null | boolean | number | string | Uint8Array | readonly Packable[] | ((writer: FrameWriter) => void)

const CAPACITY_MIN = 1024
/** The largest buffer that is reused. It is well above a full page or push, which ends shortly after 256 KiB. */
const REUSED_BYTES_MAX: number = 768 * 1024
/** Queues count the length of a frame, so a frame takes over a larger buffer only if it fills this share of it. */
const FILLED_SHARE_MIN = 7 / 8
/** Up to this length, a loop writes a text faster than the encoder of the runtime. */
const SHORT_CHARS_MAX = 64

const utf8 = new TextEncoder()
const float = new DataView(new ArrayBuffer(8))

export class FrameWriter {
  #bytes = new Uint8Array(CAPACITY_MIN)
  #at = 0
  /** Short frames share blocks of memory: a separate allocation would take longer than encoding the frame. */
  readonly #slab: ValueSlab

  constructor(slabBytes?: number) {
    this.#slab = new ValueSlab(slabBytes)
  }

  /** Bytes written since the last `take`. */
  get length(): number {
    return this.#at
  }

  /** Removes all bytes after `length`. */
  truncate(length: number): void {
    this.#at = length
  }

  /** Like `take`, without the copy: the bytes are valid only until the next write. */
  borrow(): Uint8Array {
    if (this.#bytes.length > REUSED_BYTES_MAX) return this.take()
    const end = this.#at
    this.#at = 0
    return this.#bytes.subarray(0, end)
  }

  /** Returns the finished frame, and begins the next one. The writer never changes the returned bytes. */
  take(): Uint8Array {
    const end = this.#at
    this.#at = 0
    const bytes = this.#bytes
    if (bytes.length > REUSED_BYTES_MAX) {
      this.#bytes = new Uint8Array(CAPACITY_MIN)
      if (end >= FILLED_SHARE_MIN * bytes.length) return bytes.subarray(0, end)
    }
    return this.#slab.copy(bytes, 0, end)
  }

  write(value: Packable): void {
    if (typeof value === 'string') this.#text(value)
    else if (typeof value === 'number') this.#number(value)
    else if (typeof value === 'boolean') this.#byte(value ? 0xc3 : 0xc2)
    else if (value === undefined || value === null) this.#byte(0xc0)
    else if (typeof value === 'function') value(this)
    else if (ArrayBuffer.isView(value)) this.#binary(value)
    else {
      this.array(value.length)
      // Fields and lists differ too much for the engine to optimize an iterator here.
      for (let i = 0; i < value.length; i++) this.write(value[i] as Packable)
    }
  }

  /** Writes the head of an array; `length` elements must follow. */
  array(length: number): void {
    if (length < 16) this.#byte(0x90 | length)
    else this.#head(0xdb, length)
  }

  #number(value: number): void {
    if (value >>> 0 === value) {
      if (value < 0x80) this.#byte(value)
      else if (value < 0x100) this.#sized(0xcc, 1, value)
      else if (value < 0x10000) this.#sized(0xcd, 2, value)
      else this.#sized(0xce, 4, value)
    } else if (value >> 0 === value) {
      if (value >= -0x20) this.#byte(value & 0xff)
      else if (value >= -0x80) this.#sized(0xd0, 1, value)
      else if (value >= -0x8000) this.#sized(0xd1, 2, value)
      else this.#sized(0xd2, 4, value)
    } else {
      float.setFloat64(0, value)
      this.#sized(0xcb, 4, float.getUint32(0))
      this.#ensureCapacity(4)
      this.#put(4, float.getUint32(4))
    }
  }

  #binary(value: Uint8Array): void {
    const { length } = value
    if (length < 0x100) this.#sized(0xc4, 1, length)
    else this.#head(0xc4, length)
    this.#ensureCapacity(length)
    this.#bytes.set(value, this.#at)
    this.#at += length
  }

  #text(text: string): void {
    const { length } = text
    if (length <= SHORT_CHARS_MAX && this.#shortKey(text)) return
    // A UTF-16 unit takes at most three bytes. The text is written after the longest possible head, and then moved to
    // its place.
    this.#ensureCapacity(5 + 3 * length)
    const start = this.#at
    const { written } = utf8.encodeInto(text, this.#bytes.subarray(start + 5))
    if (written < 32) this.#byte(0xa0 | written)
    else if (written < 0x100) this.#sized(0xd9, 1, written)
    else this.#head(0xd9, written)
    this.#bytes.copyWithin(this.#at, start + 5, start + 5 + written)
    this.#at += written
  }

  /** Returns false, and writes nothing, if `writeShortKey` does not support the text. */
  #shortKey(text: string): boolean {
    const length = shortKeyLength(text)
    const headBytes = length < 32 ? 1 : 2
    this.#ensureCapacity(headBytes + length)
    if (!writeShortKey(text, this.#bytes, this.#at + headBytes)) return false
    if (length < 32) this.#byte(0xa0 | length)
    else this.#sized(0xd9, 1, length)
    this.#at += length
    return true
  }

  /** Writes a 16-bit length with the type byte `token + 1`, or a 32-bit length with `token + 2`. */
  #head(token: number, length: number): void {
    if (length < 0x10000) this.#sized(token + 1, 2, length)
    else this.#sized(token + 2, 4, length)
  }

  #sized(token: number, size: 1 | 2 | 4, value: number): void {
    this.#ensureCapacity(1 + size)
    this.#bytes[this.#at++] = token
    this.#put(size, value)
  }

  #put(size: 1 | 2 | 4, value: number): void {
    for (let shift = 8 * (size - 1); shift >= 0; shift -= 8) this.#bytes[this.#at++] = value >>> shift
  }

  #byte(byte: number): void {
    this.#ensureCapacity(1)
    this.#bytes[this.#at++] = byte
  }

  #ensureCapacity(bytes: number): void {
    const needed = this.#at + bytes
    if (needed <= this.#bytes.length) return
    // Without extra bytes, the short fields after a long value would double a buffer that the frame then retains.
    const wider = new Uint8Array(Math.max(needed + CAPACITY_MIN, 2 * this.#bytes.length))
    wider.set(this.#bytes.subarray(0, this.#at))
    this.#bytes = wider
  }
}

// All callers share this writer: each takes its frame before the next one writes.
const sharedWriter = new FrameWriter()

/** A frame with a single message. */
export function packFrame(fields: readonly Packable[], writer: FrameWriter = sharedWriter): Uint8Array {
  // Discards the remains of an earlier frame whose encoding has failed.
  writer.truncate(0)
  writer.write(fields)
  return writer.take()
}
