/**
 * A folder of a real file system as a `Disk`. `openFolder` locks the folder until `close`; the disk does not list the
 * files of the lock. Errors of the system pass through unchanged, and the storage layer decides what they mean for the
 * log. A write succeeds as a whole or fails: if a full disk accepts only part of it, the write fails with `ENOSPC`.
 */

import * as fs from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { HearsayError } from '../core/errors.ts'
import {
  type Disk,
  type DiskFile,
  type DiskUsage,
  type Done,
  isFull,
  RESERVE_NAME,
  type SystemError,
} from '../core/ports.ts'
import { removeFile, retryWhileBusy } from './busy-files.ts'
import { FileExaminer } from './file-examiner.ts'
import { usageOf } from './file-system.ts'
import { LOCK_NAME, lockFolder } from './folder-lock.ts'
import { unlessDenied } from './permissions.ts'
import { nextTick, setImmediate } from './real-timers.ts'

/**
 * Opens a file so that each write is synced, as by `fdatasync`, before it returns. Only on Linux: on macOS this flag
 * leaves data in the disk's cache, while `fdatasync` of Node.js does not.
 */
const SYNCED_WRITES: number = process.platform === 'linux' ? fs.constants.O_DSYNC : 0
/** The maximum number of chunks in one system call (IOV_MAX on Linux). */
const CHUNKS_MAX = 1024
/** Interval of the check whether an open file still exists, in ms. */
const CHECK_INTERVAL_MS = 1_000

/**
 * Opens a data folder, and creates it (mode 0700) if it is missing. Rejects with `ERR_FOLDER_UNUSABLE` if the process
 * cannot create, read or write it, with `ERR_DISK_FULL` if there is no room for its lock, and with `ERR_FOLDER_IN_USE`
 * if a running process holds the lock.
 *
 * `syncsEach` selects files by name: each write to them is synced before it completes. If the system supports that, it
 * takes one system call instead of two.
 */
export async function openFolder(given: string, syncsEach: (name: string) => boolean = () => false): Promise<Disk> {
  // The program may change its working directory.
  const path = resolve(given)
  try {
    if (given === '') throw new Error('its name is empty')
    makeFolder(path)
    fs.readdirSync(path)
    // `node --permission` disables fsync. Refuse the folder now, instead of failing at the first write.
    if (process.permission !== undefined) syncFolderNow(path)
    // Taking the lock writes to the folder, and so tests that it is writable.
    return folderDisk(path, syncsEach, await lockIn(path))
  } catch (error) {
    throw toFolderError(given && path, error)
  }
}

/** Turns an error of the system into `ERR_DISK_FULL` or `ERR_FOLDER_UNUSABLE`. */
export function toFolderError(path: string, error: unknown): HearsayError {
  if (error instanceof HearsayError) return error
  const text = `The data folder ${path} cannot be used: ${error instanceof Error ? error.message : String(error)}.`
  const code = isFull(error as SystemError) ? 'ERR_DISK_FULL' : 'ERR_FOLDER_UNUSABLE'
  return new HearsayError(code, text, { cause: error })
}

/** Does nothing if the folder is missing or not empty. Rejects with any other system error. */
export async function removeEmptyFolder(path: string): Promise<void> {
  await fs.promises.rmdir(path).catch((error: SystemError) => {
    if (error.code !== 'ENOTEMPTY' && error.code !== 'ENOENT') throw error
  })
}

/** On a full disk, deletes the log's reserve file to make room for the lock. */
async function lockIn(path: string): Promise<() => void> {
  try {
    return await lockFolder(path)
  } catch (error) {
    if (!isFull(error as SystemError)) throw error
    removeFile(join(path, RESERVE_NAME))
    return lockFolder(path)
  }
}

/**
 * Creates the folder (mode 0700) and its missing parents. Does not use `recursive`, because each new
 * folder must be synced in its parent. Throws the error of the system.
 */
export function makeFolder(path: string): void {
  if (fs.existsSync(path)) return
  // The permissions of a runtime may cover a folder, but not its parent.
  if (dirname(path) !== path) unlessDenied(() => makeFolder(dirname(path)))
  try {
    fs.mkdirSync(path, { mode: 0o700 })
    unlessDenied(() => syncFolderNow(dirname(path)))
  } catch (error) {
    // Another process has created the folder meanwhile.
    if ((error as SystemError).code !== 'EEXIST') throw error
  }
}

/** Makes new directory entries durable, so that a power loss cannot remove their files. Windows does not need this. */
export function syncFolderNow(path: string): void {
  if (process.platform === 'win32') return
  const fd = fs.openSync(path, 'r')
  try {
    fs.fsyncSync(fd)
  } finally {
    fs.closeSync(fd)
  }
}

function folderDisk(folder: string, syncsEach: (name: string) => boolean, unlock: () => void): Disk {
  const opened = fs.statSync(folder, { bigint: true })
  const examiner = new FileExaminer(folder, opened)
  const release = (): void => {
    examiner.close()
    unlock()
  }
  /** After the folder was moved or deleted, its path may lead to the folder of another node. */
  const inFolder = (failed: (error: SystemError) => void, call: () => void): void => {
    fs.stat(folder, { bigint: true }, (error, { dev, ino } = opened) => {
      if (error !== null || dev !== opened.dev || ino !== opened.ino) failed(deleted('folder'))
      else call()
    })
  }
  const change = (operation: (done: fs.NoParamCallback) => void, done: Done): void =>
    inFolder(done, () => retryWhileBusy(operation, finish(done)))
  return {
    list: (done) => listFolder(folder, done),
    open: (name, create, done) => {
      const flags = fs.constants.O_RDWR | (create ? fs.constants.O_CREAT : 0) | (syncsEach(name) ? SYNCED_WRITES : 0)
      inFolder(
        (error) => done(error, undefined),
        () => openFile(join(folder, name), flags, done),
      )
    },
    remove: (name, done) => change((tried) => fs.unlink(join(folder, name), tried), done),
    rename: (from, to, done) => change((tried) => fs.rename(join(folder, from), join(folder, to), tried), done),
    syncFolder: (done) => syncFolder(folder, done),
    usage: (done) => measureUsage(folder, done),
    examine: (file, done) => examiner.examine(file, done),
    close: (done) => setImmediate(() => done(attempt(release))),
  }
}

function measureUsage(
  folder: string,
  done: (error: SystemError | undefined, usage: DiskUsage | undefined) => void,
): void {
  fs.promises.statfs(folder).then(
    (stats) => done(undefined, usageOf(stats)),
    (error: SystemError) => done(error, undefined),
  )
}

/** Lists all files but those of the lock. */
function listFolder(folder: string, done: (error: SystemError | undefined, names: readonly string[]) => void): void {
  const isLock = (name: string): boolean => name === LOCK_NAME || name.startsWith(`${LOCK_NAME}.`)
  fs.readdir(folder, (error, names) => done(error ?? undefined, error ? [] : names.filter((name) => !isLock(name))))
}

/** `flags`: as for `fs.open`. */
function openFile(
  path: string,
  flags: number,
  done: (error: SystemError | undefined, file: DiskFile | undefined) => void,
): void {
  const open = (tried: (error: SystemError | null, fd: number) => void): void => fs.open(path, flags, 0o600, tried)
  retryWhileBusy(open, (failed, fd) => {
    if (failed) return done(failed, undefined)
    fs.fstat(fd, (error, stats) => {
      if (error) return fs.close(fd, () => done(error, undefined))
      const areWritesSynced = (flags & SYNCED_WRITES) !== 0
      /** `O_DSYNC` syncs only new writes. Earlier content and truncations still need an `fdatasync`. */
      let isUnsynced = true
      let checkedMs = performance.now()
      const sync = (done: Done): void => {
        if (!isUnsynced) {
          nextTick(done, undefined)
          return
        }
        isUnsynced = !areWritesSynced
        fs.fdatasync(fd, (error) => {
          isUnsynced ||= error !== null
          done(error ?? undefined)
        })
      }
      done(undefined, {
        sizeAtOpen: stats.size,
        read: (position, into, done) => readFully(fd, position, into, 0, done),
        write: (position, chunks, done) => writeFully(fd, position, chunks, done),
        // `fdatasync` is enough: it persists the file size, and timestamps do not matter.
        sync: (done) => {
          // The system accepts writes to a deleted file, but the data is lost when the process exits.
          if (performance.now() - checkedMs > CHECK_INTERVAL_MS) {
            checkedMs = performance.now()
            isStillThere(fd, path, stats, (isThere) => (isThere ? sync(done) : done(deleted('file'))))
          } else sync(done)
        },
        truncate: (size, done) => {
          isUnsynced = true
          fs.ftruncate(fd, size, finish(done))
        },
        close: (done) => fs.close(fd, finish(done)),
      })
    })
  })
}

/**
 * Detects a deleted file. A lower link count is not proof, since users may remove other hard links, so the path is then
 * checked too.
 */
function isStillThere(fd: number, path: string, opened: fs.Stats, done: (isThere: boolean) => void): void {
  fs.fstat(fd, (failed, { nlink } = opened) => {
    // The next write reports any other error.
    if (failed || nlink >= opened.nlink) done(true)
    else fs.stat(path, (failure, { ino } = opened) => done(failure === null && ino === opened.ino))
  })
}

/** Reads until `into` is full or the file ends, since the system may return fewer bytes at a time. */
function readFully(
  fd: number,
  position: number,
  into: Uint8Array,
  filled: number,
  done: (error: SystemError | undefined, bytes: Uint8Array) => void,
): void {
  fs.read(fd, into, filled, into.length - filled, position + filled, (error, count) => {
    if (error) return done(error, new Uint8Array())
    const now = filled + count
    if (count === 0 || now === into.length) done(undefined, into.subarray(0, now))
    else readFully(fd, position, into, now, done)
  })
}

function writeFully(fd: number, position: number, chunks: readonly Uint8Array[], done: Done): void {
  const pending = chunks.filter((chunk) => chunk.length > 0)
  const writeSome = (): void => fs.writev(fd, pending.slice(0, CHUNKS_MAX), position, step)
  const step = (error: SystemError | null, written = 0): void => {
    position += written
    dropFront(pending, written)
    if (error) done(error)
    // A full disk first causes a short write, without an error. The next attempt then returns an error, or 0 bytes.
    else if (written === 0) done(systemError('ENOSPC', 'the disk accepts no more bytes, write'))
    else if (pending.length === 0) done(undefined)
    else writeSome()
  }
  if (pending.length === 0) setImmediate(done, undefined)
  else writeSome()
}

function dropFront(chunks: Uint8Array[], bytes: number): void {
  let whole = 0
  for (const chunk of chunks) {
    if (chunk.length > bytes) break
    bytes -= chunk.length
    whole++
  }
  chunks.splice(0, whole)
  const [rest] = chunks
  if (rest !== undefined && bytes > 0) chunks[0] = rest.subarray(bytes)
}

function syncFolder(folder: string, done: Done): void {
  // Windows makes directory entries durable itself, and cannot sync a folder.
  if (process.platform === 'win32') {
    setImmediate(done, undefined)
    return
  }
  fs.open(folder, 'r', (failed, fd) => {
    if (failed) return done(failed)
    fs.fsync(fd, (error) => fs.close(fd, (closed) => done(error ?? closed ?? undefined)))
  })
}

function deleted(what: 'file' | 'folder'): SystemError {
  return systemError('ENOENT', `the ${what} was moved or deleted while the node used it`)
}

function systemError(code: string, why: string): SystemError {
  return Object.assign(new Error(`${code}: ${why}`), { code })
}

function finish(done: Done): (error: SystemError | null) => void {
  return (error) => done(error ?? undefined)
}

function attempt(call: () => void): SystemError | undefined {
  try {
    call()
    return undefined
  } catch (error) {
    return error as SystemError
  }
}

/**
 * A folder as a read-only `Disk`. It takes no lock, so a node may use the folder at the same time. Every change fails with
 * `EROFS`. If the folder does not exist, each call fails.
 */
export function readFolder(folder: string): Disk {
  return {
    list: (done) => listFolder(folder, done),
    open: (name, create, done) => {
      if (create) refuse((error) => done(error, undefined))
      else
        openFile(join(folder, name), fs.constants.O_RDONLY, (error, file) =>
          done(error, file && { ...file, ...READ_ONLY }),
        )
    },
    remove: (_, done) => refuse(done),
    rename: (_, __, done) => refuse(done),
    syncFolder: refuse,
    usage: (done) => measureUsage(folder, done),
    // The node that uses the folder may replace any file.
    examine: (_, done) => done('unknown'),
    close: (done) => setImmediate(done, undefined),
  }
}

const READ_ONLY: Pick<DiskFile, 'write' | 'sync' | 'truncate'> = {
  write: (_, __, done) => refuse(done),
  sync: refuse,
  truncate: (_, done) => refuse(done),
}

function refuse(done: Done): void {
  setImmediate(done, systemError('EROFS', 'the folder is open for reading only'))
}
