/**
 * Copies the short writes that must wait in a socket. They are views of pooled buffers, which they share with the
 * traffic of other clients. A client that has stopped reading would otherwise retain a whole buffer for each message.
 */

import type { Writable } from 'node:stream'

/** `isBlocked` returns whether the kernel has refused a part of an earlier write. */
export function detachQueuedWrites(socket: Writable, isBlocked: () => boolean): void {
  const write = socket.write.bind(socket) as (chunk: Uint8Array | string, ...rest: unknown[]) => boolean
  socket.write = (chunk: Uint8Array | string, ...rest: unknown[]): boolean => {
    // The size of the pool depends on the version of Node.js, and an application may change it.
    const mayBePooled = typeof chunk !== 'string' && chunk.length <= Buffer.poolSize / 2
    return write(mayBePooled && isBlocked() ? new Uint8Array(chunk) : chunk, ...rest)
  }
}
