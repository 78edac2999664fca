/**
 * Reads small text files that may be replaced while the program runs. Editors and `kubectl` update them in several
 * steps, so a change is accepted only after two consecutive polls have seen it.
 */

import { closeSync, constants, createReadStream, openSync, statSync } from 'node:fs'
import { HearsayError } from '../core/errors.ts'
import type { Timers } from '../core/ports.ts'
import { isNamedPipe, readNow } from './named-pipe.ts'
import { isWideText, textOf, WIDE_TEXT } from './text-input.ts'

/** Reading a small file takes about 0.1 ms. */
const POLL_MS = 2_000

/** A device such as `/dev/zero` has no end. */
const BYTES_MAX = 1024 * 1024
/** The polling interval while the writer of a pipe has produced no data. */
const PIPE_POLL_MS = 20
const PAUSE = new Int32Array(new SharedArrayBuffer(4))

/** Returns the text without a byte order mark. Rejects with an `ERR_INVALID_ARGUMENT` that names the option. */
export async function readTextFile(path: string, option: string): Promise<string> {
  const parts: Uint8Array[] = []
  try {
    // A pipe can be read only once, but nodes poll their files.
    if (await isNamedPipe(path)) throw new Error('a named pipe')
    // `end` is inclusive, so this reads one extra byte, which reveals an oversized file.
    for await (const part of createReadStream(path, { end: BYTES_MAX })) parts.push(part)
  } catch (error) {
    throw unreadable(path, option, error as Error)
  }
  return smallText(Buffer.concat(parts), path, option)
}

/** Like `readTextFile`, for programs that do nothing else meanwhile. */
export function readTextFileSync(path: string, option: string): string {
  const bytes = Buffer.alloc(BYTES_MAX + 1)
  let length = 0
  try {
    const fd = openSync(path, constants.O_RDONLY | (constants.O_NONBLOCK ?? 0))
    try {
      for (let read: number | undefined; read !== 0; length += read ?? 0) {
        read = readNow(fd, bytes.subarray(length))
        if (read === undefined) Atomics.wait(PAUSE, 0, 0, PIPE_POLL_MS)
      }
    } finally {
      closeSync(fd)
    }
  } catch (error) {
    throw unreadable(path, option, error as Error)
  }
  return smallText(bytes.subarray(0, length), path, option)
}

function smallText(bytes: Uint8Array, path: string, option: string): string {
  if (bytes.length > BYTES_MAX) throw unreadable(path, option, new Error(`more than ${BYTES_MAX} bytes`))
  const text = textOf(bytes)
  if (isWideText(text)) throw unreadable(path, option, new Error(`it ${WIDE_TEXT}`))
  return text
}

function unreadable(path: string, option: string, error: Error & { code?: string }): HearsayError {
  const { code = error.message } = error
  const why = code === 'EACCES' ? 'EACCES: the user of this process needs a group that may read it' : code
  const text = `${option}: cannot read ${path} (${why})`
  return new HearsayError('ERR_INVALID_ARGUMENT', text, { cause: error })
}

/**
 * Polls `read`, and calls `changed` whenever its result or error changes. `present` is the initial text. Returns a
 * function that stops polling.
 */
export function followText(
  present: string,
  read: () => Promise<string>,
  timers: Timers,
  changed: (text: string | HearsayError) => void,
): () => void {
  let accepted = present
  let latest = present
  let isOver = false
  const look = async (): Promise<void> => {
    const found = await read().catch((error: HearsayError) => error)
    if (isOver) return
    const words = String(found)
    if (words === latest && words !== accepted) {
      accepted = words
      changed(found)
    }
    latest = words
    cancel = lookLater()
  }
  const lookLater = (): (() => void) => timers.after(POLL_MS, () => void look())
  let cancel = lookLater()
  return () => {
    isOver = true
    cancel()
  }
}

export function isRegularFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true
}
