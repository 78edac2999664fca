/**
 * Reads one frame field by field, as its codec asks for them. The reader allocates only what the layout of the message
 * expects. So the length of the frame bounds memory, time and nesting, whatever lengths its bytes claim.
 *
 * The format is MessagePack without maps, extensions and 32-bit floats; integers may have any exact form. Any malformed
 * input throws a `PeerError`. Results are copies, unless the caller asks to borrow them: a borrowed value keeps the frame
 * in memory (see `core/store/table/detached-values.ts`).
 */

import { readShortKey } from '../../core/store/table/key-bytes.ts'
import { TRANSIENT_SLAB_BYTES, ValueSlab } from '../../core/store/table/value-slab.ts'
import { FRAME_BYTES_MAX } from './limits.ts'
import { PeerError, type PeerErrorCode } from './peer-error.ts'

// Decoding is strict, so that two malformed byte sequences cannot become the same key. U+FEFF is an ordinary character.
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

// One shared view. A view of each frame would cost more than all reads through it.
const float = new DataView(new ArrayBuffer(8))

/** A shorter value is copied even if it is transient, which costs no more than a view does. */
const BORROWED_BYTES_MIN = 1_024

const slabs = { lasting: new ValueSlab(), transient: new ValueSlab(TRANSIENT_SLAB_BYTES) }

export class FrameReader {
  readonly #bytes: Uint8Array
  #values: 'lasting' | 'transient'
  /** Set while all values are borrowed. Cached, because reading `buffer` takes longer than creating a view. */
  #borrowedFrom: ArrayBufferLike | undefined
  #at = 0

  /** Values are `transient` in a node, whose store and queues copy them. Long transient values are borrowed. */
  constructor(frame: Uint8Array, values: 'lasting' | 'transient' = 'lasting') {
    this.#values = values
    if (frame.length > FRAME_BYTES_MAX) {
      throw new PeerError('too-large', `a frame of ${frame.length} bytes; the maximum is ${FRAME_BYTES_MAX}`)
    }
    // Not a Buffer: its slices would be views that keep the frame in memory.
    const isPlain = Object.getPrototypeOf(frame) === Uint8Array.prototype
    this.#bytes = isPlain ? frame : new Uint8Array(frame.buffer, frame.byteOffset, frame.length)
  }

  /** Throws an error with the position in the frame. `what`: the expected field. */
  fail(what: string, code: PeerErrorCode = 'malformed'): never {
    throw new PeerError(code, `byte ${this.#at} of ${this.#bytes.length}: expected ${what}`)
  }

  /** Reads the head of an array and returns its length, at most `max`. */
  arrayLength(max: number, what: string): number {
    const token = this.#byte(what)
    let length = 0
    if (token >= 0x90 && token <= 0x9f) length = token - 0x90
    else if (token === 0xdc) length = this.#uint16(what)
    else if (token === 0xdd) length = this.#uint32(what)
    else this.fail(`an array: ${what}`)
    if (length > max) this.fail(`at most ${max} elements: ${what}`, 'too-large')
    // Each element takes at least one byte.
    if (length > this.#bytes.length - this.#at) this.fail(`${length} elements: ${what}`)
    return length
  }

  /** Reads the head of an array that must have this length. */
  array(length: number, what: string): void {
    if (this.arrayLength(FRAME_BYTES_MAX, what) !== length) this.fail(`${length} fields: ${what}`)
  }

  /** A whole number in [min, max]. */
  integer(min: number, max: number, what: string): number {
    const value = this.#number(what)
    if (!Number.isInteger(value) || value < min || value > max) this.fail(`an integer in [${min}, ${max}]: ${what}`)
    return value === 0 ? 0 : value // never −0
  }

  /** Any finite number. */
  number(what: string): number {
    const value = this.#number(what)
    return Number.isFinite(value) ? value : this.fail(`a finite number: ${what}`)
  }

  boolean(what: string): boolean {
    const token = this.#byte(what)
    if (token !== 0xc2 && token !== 0xc3) this.fail(`true or false: ${what}`)
    return token === 0xc3
  }

  /** Whether the next field is true or false. */
  get isBoolean(): boolean {
    const token = this.#bytes[this.#at]
    return token === 0xc2 || token === 0xc3
  }

  /** Whether the next field holds bytes. */
  get isBytes(): boolean {
    const token = this.#bytes[this.#at] ?? 0
    return token >= 0xc4 && token <= 0xc6
  }

  /** Whether the next field is an array. */
  get isArray(): boolean {
    const token = this.#bytes[this.#at] ?? 0
    return (token >= 0x90 && token <= 0x9f) || token === 0xdc || token === 0xdd
  }

  /** Skips the next field if it is nil, and returns whether it did. */
  skipNil(): boolean {
    if (this.#bytes[this.#at] !== 0xc0) return false
    this.#at++
    return true
  }

  skipTrue(): boolean {
    if (this.#bytes[this.#at] !== 0xc3) return false
    this.#at++
    return true
  }

  /** Well-formed text of at most `bytesMax` bytes of UTF-8. */
  text(bytesMax: number, what: string): string {
    const token = this.#byte(what)
    let length = 0
    if (token >= 0xa0 && token <= 0xbf) length = token - 0xa0
    else if (token === 0xd9) length = this.#byte(what)
    else if (token === 0xda) length = this.#uint16(what)
    else if (token === 0xdb) length = this.#uint32(what)
    else this.fail(`text: ${what}`)
    const start = this.#take(length, bytesMax, what)
    const short = readShortKey(this.#bytes, start, length)
    if (short !== undefined) return short
    try {
      return utf8.decode(this.#bytes.subarray(start, this.#at))
    } catch {
      return this.fail(`well-formed UTF-8: ${what}`)
    }
  }

  /**
   * Skips the next field if it is this ASCII text in its shortest encoding, and returns whether it did. This is faster
   * than decoding it.
   */
  skipText(ascii: string): boolean {
    const bytes = this.#bytes
    const { length } = ascii
    const start = this.#at + (length < 32 ? 1 : 2)
    const token = length < 32 ? 0xa0 + length : 0xd9
    if (bytes[this.#at] !== token || (length >= 32 && bytes[start - 1] !== length)) return false
    for (let i = 0; i < length; i++) if (bytes[start + i] !== ascii.charCodeAt(i)) return false
    this.#at = start + length
    return true
  }

  /** A copy of the next bytes, at most `max`, with memory of its own. */
  bytes(max: number, what: string): Uint8Array {
    const start = this.#passBytes(max, what)
    return this.#bytes.slice(start, this.#at)
  }

  /** Like `bytes`, but returns a view of the frame. */
  borrowBytes(max: number, what: string): Uint8Array {
    const start = this.#passBytes(max, what)
    return this.#bytes.subarray(start, this.#at)
  }

  /** Like `bytes`, for the value of a key: short ones share a block of memory. */
  value(max: number, what: string): Uint8Array {
    const start = this.#passBytes(max, what)
    const length = this.#at - start
    if (this.#borrowedFrom !== undefined)
      return new Uint8Array(this.#borrowedFrom, this.#bytes.byteOffset + start, length)
    const isBorrowed = this.#values === 'transient' && length >= BORROWED_BYTES_MIN
    return isBorrowed ? this.#bytes.subarray(start, this.#at) : slabs[this.#values].copy(this.#bytes, start, length)
  }

  /** Calls `read`, whose values are transient whatever those of the other fields are. */
  transiently<T>(read: (reader: FrameReader) => T): T {
    const values = this.#values
    this.#values = 'transient'
    const result = read(this)
    this.#values = values
    return result
  }

  /** Calls `read`, whose values are borrowed however short they are. */
  borrowing<T>(read: () => T): T {
    this.#borrowedFrom = this.#bytes.buffer
    const result = read()
    this.#borrowedFrom = undefined
    return result
  }

  /** Skips the bytes and returns their start. */
  #passBytes(max: number, what: string): number {
    const token = this.#byte(what)
    let length = 0
    if (token === 0xc4) length = this.#byte(what)
    else if (token === 0xc5) length = this.#uint16(what)
    else if (token === 0xc6) length = this.#uint32(what)
    else this.fail(`bytes: ${what}`)
    return this.#take(length, max, what)
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length
  }

  /** Requires the end of the frame. */
  end(): void {
    if (!this.isAtEnd) this.fail('the end of the frame')
  }

  #number(what: string): number {
    const token = this.#byte(what)
    if (token < 0x80) return token
    if (token >= 0xe0) return token - 0x100
    if (token === 0xcb) return this.#float64(what)
    if (token === 0xcc) return this.#byte(what)
    if (token === 0xcd) return this.#uint16(what)
    if (token === 0xce) return this.#uint32(what)
    // A double cannot hold every 64-bit integer exactly, but such a result exceeds the bounds of every codec.
    if (token === 0xcf) return this.#uint32(what) * 2 ** 32 + this.#uint32(what)
    if (token === 0xd0) return (this.#byte(what) << 24) >> 24
    if (token === 0xd1) return (this.#uint16(what) << 16) >> 16
    if (token === 0xd2) return this.#uint32(what) | 0
    if (token === 0xd3) return (this.#uint32(what) | 0) * 2 ** 32 + this.#uint32(what)
    return this.fail(`a number: ${what}`)
  }

  #byte(what: string): number {
    return this.#bytes[this.#at++] ?? this.#endsEarly(what)
  }

  #uint16(what: string): number {
    const at = this.#skip(2, what)
    return ((this.#bytes[at] ?? 0) << 8) | (this.#bytes[at + 1] ?? 0)
  }

  #uint32(what: string): number {
    return this.#uint16(what) * 2 ** 16 + this.#uint16(what)
  }

  #float64(what: string): number {
    float.setUint32(0, this.#uint32(what))
    float.setUint32(4, this.#uint32(what))
    return float.getFloat64(0)
  }

  /** Skips `length` bytes of content, at most `max`, and returns their start. */
  #take(length: number, max: number, what: string): number {
    if (length > max) this.fail(`at most ${max} bytes: ${what}`, 'too-large')
    return this.#skip(length, what)
  }

  /** Skips `length` bytes and returns their start. */
  #skip(length: number, what: string): number {
    const start = this.#at
    if (length > this.#bytes.length - start) this.#endsEarly(what)
    this.#at = start + length
    return start
  }

  #endsEarly(what: string): never {
    return this.fail(`more bytes: ${what}`)
  }
}
