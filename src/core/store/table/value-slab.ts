/**
 * Short values share buffers, called slabs. A buffer per value would cost about 300 more bytes, dominate the time to
 * read an entry, and cause long garbage collection pauses. A slab is retained until its last value is freed, so
 * long-lived values use smaller slabs.
 */

import { copyBytes } from './copy-bytes.ts'

/** For values that may be long-lived, such as those in a mirror or in the queue of a slow client. */
export const LASTING_SLAB_BYTES = 1024
/** For values on their way into the store or a socket. Fewer arrays halve the background garbage collection of a busy node. */
export const TRANSIENT_SLAB_BYTES = 16_384

export class ValueSlab {
  readonly #slabBytes: number
  /** Longer values get an array of their own. */
  readonly #sharedBytesMax: number
  /** Cached, because reading `buffer` from a typed array is as slow as copying a value. */
  #buffer = new ArrayBuffer(0)
  #slab = new Uint8Array(this.#buffer)
  #used = 0

  constructor(slabBytes: number = LASTING_SLAB_BYTES) {
    this.#slabBytes = slabBytes
    this.#sharedBytesMax = slabBytes / 4
  }

  /** Copies `length` bytes from `at` on, which must lie within `bytes`. */
  copy(bytes: Uint8Array, at = 0, length: number = bytes.length): Uint8Array {
    if (length > this.#sharedBytesMax) return new Uint8Array(bytes.subarray(at, at + length))
    if (this.#used + length > this.#slab.length) {
      this.#buffer = new ArrayBuffer(this.#slabBytes)
      this.#slab = new Uint8Array(this.#buffer)
      this.#used = 0
    }
    const from = this.#used
    this.#used += length
    copyBytes(bytes, at, at + length, this.#slab, from)
    return new Uint8Array(this.#buffer, from, length)
  }
}
