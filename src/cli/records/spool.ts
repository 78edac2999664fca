/**
 * Stores lines for a second pass over an input, which may be a pipe. Beyond `MEMORY_CHARS_MAX` they spill to a
 * temporary file. The file is unlinked immediately, so it disappears however the process ends.
 */

import { randomUUID } from 'node:crypto'
import { appendFileSync, closeSync, createReadStream, openSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { invalidArgument } from '../../core/errors.ts'
import { removeFile } from '../../platform/busy-files.ts'
import { MODE_PRIVATE } from '../io/atomic-file.ts'
import { reasonOf } from '../io/system-error.ts'

const MEMORY_CHARS_MAX: number = 1024 * 1024
const TEMP_VARIABLE: string = process.platform === 'win32' ? 'TEMP' : 'TMPDIR'

export class Spool {
  #waiting = ''
  #file: number | undefined

  /** Throws `ERR_INVALID_ARGUMENT` if the temporary file cannot be written. */
  add(line: string): void {
    this.#waiting += `${line}\n`
    if (this.#waiting.length < MEMORY_CHARS_MAX) return
    const path = join(tmpdir(), `hearsay-${randomUUID()}`)
    try {
      this.#file ??= openSync(path, 'wx+', MODE_PRIVATE)
      removeFile(path)
      appendFileSync(this.#file, this.#waiting)
    } catch (error) {
      const why = `cannot keep a copy of the input in ${tmpdir()}: ${reasonOf(error as Error)}; set ${TEMP_VARIABLE} to another folder`
      throw invalidArgument(why)
    }
    this.#waiting = ''
  }

  async *bytes(): AsyncIterableIterator<Uint8Array> {
    const [fd, rest] = [this.#file, Buffer.from(this.#waiting)]
    // The stream closes the file.
    this.#file = undefined
    if (fd !== undefined) yield* createReadStream('', { fd, start: 0 })
    yield rest
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file)
  }
}
