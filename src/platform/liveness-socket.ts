/**
 * Shows that the holder of a folder is alive, however busy it is. The system refuses connections to a dead process.
 *
 * - On Linux a **socket file** in the folder shows the holder to processes in other containers.
 * - On Windows a **named pipe** distinguishes the holder from a later process with the same pid. Node.js cannot read
 *   the start time of another process there.
 */

import { closeSync, constants, existsSync, openSync } from 'node:fs'
import { join, relative } from 'node:path'
import { isFull } from '../core/ports.ts'
import { connectError, listenAt } from './local-socket.ts'
import { isProcForbidden } from './permissions.ts'

const IS_LINUX: boolean = process.platform === 'linux'
const SOCKET_PATH_BYTES_MAX = 107
const NOT_LISTENING_CODES: ReadonlySet<string | undefined> = new Set(['ECONNREFUSED', 'ENOENT'])

/**
 * Listens on the socket `name` in the folder, and returns a function that stops it. The caller removes the file. Rejects
 * if the disk is full; has no effect where such sockets are unsupported.
 */
export async function openLivenessSocket(folder: string, name: string): Promise<() => void> {
  if (!IS_LINUX) return () => undefined
  const { error, close } = await inFolder(folder, name, listenAt)
  if (isFull(error)) throw error
  return close
}

/** Whether a process listens on the socket. Returns true if that is unknown. */
export async function isHolderListening(folder: string, name: string): Promise<boolean> {
  if (!IS_LINUX || !existsSync(join(folder, name))) return false
  return inFolder(folder, name, mayBeListening)
}

/** Listens on the pipe of a lock, and returns a function that stops it. `undefined`: this system has no such pipes. */
export async function openLivenessPipe(token: string): Promise<(() => void) | undefined> {
  if (process.platform !== 'win32') return undefined
  const { error, close } = await listenAt(pipeOf(token))
  return error === undefined ? close : undefined
}

/** Whether a process listens on the pipe of a lock. Returns true if that is unknown. */
export function isPipeListening(token: string): Promise<boolean> {
  return mayBeListening(pipeOf(token))
}

function pipeOf(token: string): string {
  return `\\\\.\\pipe\\hearsay-lock-${token}`
}

async function mayBeListening(path: string): Promise<boolean> {
  const error = await connectError(path)
  return !NOT_LISTENING_CODES.has(error?.code)
}

/** The path of a socket is limited in length. A path through the folder's descriptor is always short. */
async function inFolder<T>(folder: string, name: string, use: (path: string) => Promise<T>): Promise<T> {
  if (isProcForbidden()) return use(directPath(folder, name))
  const fd = openSync(folder, constants.O_RDONLY)
  try {
    return await use(`/proc/self/fd/${fd}/${name}`)
  } finally {
    closeSync(fd)
  }
}

/** Throws if the path is too long, because without the socket another container could take the lock too. */
function directPath(folder: string, name: string): string {
  const fits = (path: string): boolean => Buffer.byteLength(path) <= SOCKET_PATH_BYTES_MAX
  const absolutePath = join(folder, name)
  if (fits(absolutePath)) return absolutePath
  const relativePath = relative('', absolutePath)
  if (fits(relativePath)) return relativePath
  const folderBytesMax = SOCKET_PATH_BYTES_MAX - `/${name}`.length
  throw new Error(`without the permission to read /proc, its path may have at most ${folderBytesMax} bytes`)
}
