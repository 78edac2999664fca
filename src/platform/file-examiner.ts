/**
 * Examines the files of an open folder by name, as the next start would find them. A wrong report of a loss is worse
 * than a late one, so it is made only with proof. Errors prove nothing, and neither does a size alone, since some file
 * systems update it late. The path of the folder may also lead elsewhere, after a parent was renamed or a link switched.
 */

import * as fs from 'node:fs'
import { join, resolve } from 'node:path'
import type { ExpectedFile, FileState, SystemError } from '../core/ports.ts'
import { nextTick } from './real-timers.ts'

export class FileExaminer {
  readonly #folder: string
  readonly #opened: fs.BigIntStats
  /** Tells a deleted folder from a moved one; `undefined` where a folder cannot be opened. */
  #folderFd: number | undefined

  /** `opened`: the folder at the time when it was locked. */
  constructor(folder: string, opened: fs.BigIntStats) {
    this.#folder = folder
    this.#opened = opened
    this.#folderFd = process.platform === 'win32' ? undefined : openIfPossible(folder)
  }

  examine(file: ExpectedFile, done: (state: FileState) => void): void {
    // An exception of the caller must not become a rejected promise.
    void this.#provenState(file).then((state) => nextTick(done, state))
  }

  close(): void {
    const fd = this.#folderFd
    this.#folderFd = undefined
    if (fd !== undefined) fs.closeSync(fd)
  }

  async #provenState(file: ExpectedFile): Promise<FileState> {
    const path = join(this.#folder, file.name)
    const state = await stateOf(path, file)
    if (state === 'intact' || state === 'unknown') return state
    if (!(await this.#isFolderInPlace())) return (await this.#isFolderDeleted()) ? 'missing' : 'unknown'
    // The folder may have been elsewhere for just a moment.
    const again = await stateOf(path, file)
    return (await this.#isFolderInPlace()) ? again : 'unknown'
  }

  #isFolderInPlace(): Promise<boolean> {
    return fs.promises.stat(this.#folder, { bigint: true }).then(
      (stats) => isSameFolder(stats, this.#opened),
      () => false,
    )
  }

  /** Some file systems report no links for any folder. */
  #isFolderDeleted(): Promise<boolean> {
    const fd = this.#folderFd
    if (fd === undefined || this.#opened.nlink === 0n) return Promise.resolve(false)
    return new Promise((resolve) => fs.fstat(fd, (error, stats) => resolve(error === null && stats.nlink === 0)))
  }
}

/** Returns a function that tells whether the path now leads nowhere, or to another folder than it does at this call. */
export function followFolder(folder: string): () => boolean {
  // The program may change its working directory.
  const path = resolve(folder)
  const opened = fs.statSync(path, { bigint: true })
  return () => {
    try {
      return !isSameFolder(fs.statSync(path, { bigint: true }), opened)
    } catch (error) {
      return ['ENOENT', 'ENOTDIR'].includes((error as SystemError).code ?? '')
    }
  }
}

function isSameFolder(one: fs.BigIntStats, other: fs.BigIntStats): boolean {
  return one.dev === other.dev && one.ino === other.ino
}

function openIfPossible(folder: string): number | undefined {
  try {
    return fs.openSync(folder, 'r')
  } catch {
    // A deleted folder then counts as moved, and only a sync of an open file reveals the loss.
    return undefined
  }
}

async function stateOf(path: string, file: ExpectedFile): Promise<FileState> {
  let isShort = false
  try {
    const stats = await fs.promises.stat(path)
    if (!stats.isFile()) return 'missing'
    isShort = stats.size < file.bytes
    if (!isShort && file.marks.length === 0) return 'intact'
    return (await hasContent(path, file, isShort)) ? 'intact' : 'truncated'
  } catch (error) {
    const { code } = error as SystemError
    if (code === 'ENOENT') return 'missing'
    // A job of another user has put its own empty file there.
    return isShort && code === 'EACCES' ? 'truncated' : 'unknown'
  }
}

async function hasContent(path: string, { bytes, marks }: ExpectedFile, seemsShort: boolean): Promise<boolean> {
  const file = await openForReading(path)
  const byteAt = async (offset: number): Promise<number | undefined> => {
    const { bytesRead, buffer } = await file.read(new Uint8Array(1), 0, 1, offset)
    return bytesRead === 0 ? undefined : buffer[0]
  }
  try {
    if (seemsShort && (await byteAt(bytes - 1)) === undefined) return false
    for (const { offset, value } of marks) if ((await byteAt(offset)) !== value) return false
    return true
  } finally {
    await file.close()
  }
}

/** An update of the access time would be a write to the disk, but only the owner of a file may prevent it. */
function openForReading(path: string): Promise<fs.promises.FileHandle> {
  const { O_RDONLY, O_NOATIME = 0 } = fs.constants
  return fs.promises.open(path, O_RDONLY | O_NOATIME).catch(() => fs.promises.open(path, O_RDONLY))
}
