/**
 * Opens named pipes in non-blocking mode. A normal open blocks a thread until another program writes to the pipe, and
 * meanwhile the process ignores even signals.
 */

import { closeSync, constants, openSync, readSync } from 'node:fs'
import { realpath, stat } from 'node:fs/promises'
import { Socket } from 'node:net'
import { setTimeout } from 'node:timers/promises'

const LOOKS = 40
const POLL_MS = 50

/** Whether the path leads to a named pipe. The pipes of `<(command)` are anonymous, and always start with a writer. */
export async function isNamedPipe(path: string): Promise<boolean> {
  return (await stat(path)).isFIFO() && (await realpath(path).catch(() => undefined)) !== undefined
}

/** Resolves as soon as a program writes to the pipe, or with `undefined` if none does so within two seconds. */
export function readNamedPipe(path: string): Promise<Socket | undefined> {
  const head = Buffer.alloc(1)
  return untilOpen(() => {
    const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK)
    const read = readNow(fd, head)
    if (read === 0) {
      closeSync(fd)
      return undefined
    }
    const stream = new Socket({ fd, readable: true, writable: false })
    if (read === 1) stream.unshift(head)
    return stream
  })
}

/** Resolves as soon as a program reads from the pipe, or with `undefined` if none does so within two seconds. */
export function writeNamedPipe(path: string): Promise<Socket | undefined> {
  return untilOpen(() => {
    try {
      const fd = openSync(path, constants.O_WRONLY | constants.O_NONBLOCK)
      return new Socket({ fd, readable: false, writable: true })
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENXIO') return undefined
      throw error
    }
  })
}

async function untilOpen(open: () => Socket | undefined): Promise<Socket | undefined> {
  for (let look = 0; look < LOOKS; look++) {
    const stream = open()
    if (stream !== undefined) return stream
    await setTimeout(POLL_MS)
  }
  return undefined
}

/** Returns 0 without a writer, and `undefined` if the writer has written nothing yet. */
export function readNow(fd: number, bytes: Uint8Array): number | undefined {
  try {
    return readSync(fd, bytes, 0, bytes.length, null)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EAGAIN') return undefined
    throw error
  }
}
