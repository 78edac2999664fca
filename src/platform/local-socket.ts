/** Unix sockets and named pipes. An accepted connection proves that the listening process is alive. */

import { connect, createServer, type Socket } from 'node:net'
import type { SystemError } from '../core/ports.ts'

export type OnConnection = (socket: Socket) => unknown

/** The socket does not keep the process alive, and workers of `node:cluster` do not share it. */
export async function listenAt(
  path: string,
  onConnection: OnConnection = (asking) => asking.destroy(),
): Promise<{ readonly error: SystemError | undefined; close(): void }> {
  const server = createServer(onConnection).unref()
  const error = await new Promise<SystemError | undefined>((resolve) => {
    // Keep the error handler installed, so that a failed accept (no free file descriptor) cannot crash the process.
    server.on('error', resolve).listen({ path, exclusive: true }, () => resolve(undefined))
  })
  return { error, close: () => void server.close() }
}

/**
 * Resolves with `undefined` if a process listens at the path. The system accepts the connection even if that process is
 * busy.
 */
export function connectError(path: string): Promise<SystemError | undefined> {
  return new Promise((resolve) => {
    const asking = connect(path, () => {
      asking.destroy()
      resolve(undefined)
    }).on('error', resolve)
  })
}
