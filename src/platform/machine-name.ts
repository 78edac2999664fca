/**
 * Names that only one living process of a machine can hold. The system frees them when the process or its worker thread
 * ends, however it ends. A name is a listening socket:
 *
 * - On Linux it is an abstract socket. A process in a container with a network of its own does not see it.
 * - On Windows it is a named pipe.
 * - Elsewhere it is a socket file in the user's temporary folder. A killed process leaves the file, and the next one
 *   replaces it. Two processes that replace it at the same moment may both succeed.
 */

import { createHash } from 'node:crypto'
import { unlink } from 'node:fs/promises'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connectError, listenAt, type OnConnection } from './local-socket.ts'

/** The limit of macOS. */
const SOCKET_PATH_BYTES_MAX = 103
const HASH_CHARS = 32

/**
 * Takes a name, and returns a function that frees it. Returns `undefined` if a living process has the name, which may be
 * this one. Where the system refuses such sockets, every process gets the name.
 */
export async function takeName(name: string, onConnection?: OnConnection): Promise<(() => void) | undefined> {
  const path = pathOf(name)
  if (process.platform === 'linux') {
    const { error, close } = await listenAt(path, onConnection)
    return error?.code === 'EADDRINUSE' ? undefined : close
  }
  if (process.platform === 'win32') return takeUnanswered(path, onConnection)
  if (Buffer.byteLength(path) > SOCKET_PATH_BYTES_MAX) return () => undefined
  // If the file of a dead process cannot be removed, listening fails, and the next step handles that.
  if ((await connectError(path))?.code === 'ECONNREFUSED') await unlink(path).catch(() => undefined)
  return takeUnanswered(path, onConnection)
}

/** Keeps all of these names, or none. */
export async function takeAll(
  attempts: readonly Promise<(() => void) | undefined>[],
): Promise<(() => void) | undefined> {
  const releases = await Promise.all(attempts)
  const releaseAll = (): void => {
    for (const release of releases) release?.()
  }
  if (!releases.includes(undefined)) return releaseAll
  releaseAll()
  return undefined
}

/** Connects to the holder of a name. Resolves with `undefined` if there is none. */
export function connectToName(name: string): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = connect(pathOf(name), () => resolve(socket)).on('error', () => resolve(undefined))
  })
}

function pathOf(name: string): string {
  if (process.platform === 'linux') return `\0hearsay/${name}`
  const file = `hearsay-${createHash('sha256').update(name).digest('hex').slice(0, HASH_CHARS)}`
  return process.platform === 'win32' ? `\\\\.\\pipe\\${file}` : join(tmpdir(), file)
}

/**
 * Only an accepted connection proves that a holder is alive. `EADDRINUSE` does not: a leftover file causes it too, and
 * so does a sandbox that denies named pipes.
 */
async function takeUnanswered(path: string, onConnection?: OnConnection): Promise<(() => void) | undefined> {
  const isHeld = async (): Promise<boolean> => (await connectError(path)) === undefined
  if (await isHeld()) return undefined
  const { error, close } = await listenAt(path, onConnection)
  const hasLostRace = error?.code === 'EADDRINUSE' && (await isHeld())
  return hasLostRace ? undefined : close
}
