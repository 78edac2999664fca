/**
 * Copies that stay out of the pool of `Buffer`. Node.js cuts short buffers from shared blocks of `Buffer.poolSize` bytes,
 * which is 64 KiB since version 26.3. A waiting or idle client that kept such a buffer would retain its whole block.
 */

import { ValueSlab } from '../core/store/table/value-slab.ts'

const slab = new ValueSlab()

/** Replaces `Buffer.from(bytes)`. Short copies share a small slab. */
export function unpooledCopy(bytes: Uint8Array): Buffer {
  const { buffer, byteOffset, length } = slab.copy(bytes)
  return Buffer.from(buffer, byteOffset, length)
}

/** Replaces `Buffer.concat(parts)`. */
export function unpooledConcat(parts: readonly Uint8Array[]): Buffer {
  const joined = Buffer.allocUnsafeSlow(parts.reduce((bytes, { length }) => bytes + length, 0))
  let at = 0
  for (const part of parts) {
    joined.set(part, at)
    at += part.length
  }
  return joined
}
