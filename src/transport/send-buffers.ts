/**
 * Reuses the buffers in which long frames wait for a socket. V8 counts each new buffer towards its next full garbage
 * collection, which costs far more than the copy. Only `WsLink` ever holds one of them, from `copy` until the socket has
 * written it.
 */

import { Buffer } from 'node:buffer'
import { SpareBuffers } from '../core/store/table/spare-buffers.ts'

/** The limits of what a process keeps while it sends nothing. */
const IDLE_BYTES_MAX = 4 * 2 ** 20
const IDLE_COUNT_MAX = 64
/** Queues count the length of a frame, so its buffer is at most an eighth longer. */
const SIZE_BITS = 4

export class SendBuffers {
  /** The most recently used one is last. */
  readonly #idle = new SpareBuffers()

  get idleBytes(): number {
    return this.#idle.bytes
  }

  copy(frame: Uint8Array): Buffer {
    const copy = Buffer.from(this.#take(capacityFor(frame.length)), 0, frame.length)
    copy.set(frame)
    return copy
  }

  /** A later `copy` overwrites the buffer. One that is never released is simply collected. */
  release({ buffer }: Buffer): void {
    if (buffer.byteLength > IDLE_BYTES_MAX) return
    const { list } = this.#idle
    list.push(buffer)
    while (list.length > IDLE_COUNT_MAX || this.#idle.bytes > IDLE_BYTES_MAX) list.shift()
  }

  #take(bytes: number): ArrayBufferLike {
    const { list } = this.#idle
    const at = list.findLastIndex(({ byteLength }) => byteLength === bytes)
    return at === -1 ? Buffer.allocUnsafeSlow(bytes).buffer : (list.splice(at, 1)[0] as ArrayBufferLike)
  }
}

/** Rounds up to `SIZE_BITS` significant bits, so that frames of similar length use the same buffers. */
function capacityFor(bytes: number): number {
  const step = 2 ** Math.max(0, 32 - Math.clz32(bytes) - SIZE_BITS)
  return step * Math.ceil(bytes / step)
}
