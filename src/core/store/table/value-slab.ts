/**
 * Memory for values that stay for long. Short values share arrays of `SLAB_BYTES`. An array per value would cost some
 * 300 bytes more and most of the time of reading an entry. With a million of them, the engine's garbage collection
 * would stop the process for half a second. A slab lives until the last of its values is gone, so one remaining value
 * can keep up to `SLAB_BYTES`: that is why slabs are small.
 */

import { copyBytes } from './copy-bytes.ts'

export const SLAB_BYTES = 1024
/** Longer values get an array of their own, bytes. */
const SHARED_BYTES_MAX = 256

export class ValueSlab {
  /** Asking an array for its buffer takes as long as copying a value. */
  #buffer = new ArrayBuffer(0)
  #slab = new Uint8Array(this.#buffer)
  #used = 0

  /** Copies `length` bytes from `at` on, which must lie within `bytes`. */
  copy(bytes: Uint8Array, at = 0, length: number = bytes.length): Uint8Array {
    if (length > SHARED_BYTES_MAX) return new Uint8Array(bytes.subarray(at, at + length))
    if (this.#used + length > this.#slab.length) {
      this.#buffer = new ArrayBuffer(SLAB_BYTES)
      this.#slab = new Uint8Array(this.#buffer)
      this.#used = 0
    }
    const from = this.#used
    this.#used += length
    copyBytes(bytes, at, at + length, this.#slab, from)
    return new Uint8Array(this.#buffer, from, length)
  }
}
