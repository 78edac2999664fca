/**
 * Copies the short writes that must wait in a socket. They are views of pooled buffers, which they share with the
 * traffic of other clients. A client that has stopped reading would otherwise retain a whole buffer for each message.
 */

import type { Writable } from 'node:stream'

/** Longer chunks are not pooled. */
const POOLED_BYTES_MAX = 4_096

/** `isBlocked` returns whether the kernel has refused a part of an earlier write. */
export function detachQueuedWrites(socket: Writable, isBlocked: () => boolean): void {
  const write = socket.write.bind(socket) as (chunk: Uint8Array | string, ...rest: unknown[]) => boolean
  socket.write = (chunk: Uint8Array | string, ...rest: unknown[]): boolean => {
    const mayBePooled = typeof chunk !== 'string' && chunk.length <= POOLED_BYTES_MAX
    return write(mayBePooled && isBlocked() ? new Uint8Array(chunk) : chunk, ...rest)
  }
}
