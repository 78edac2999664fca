/**
 * Keeps the space for a postponed checkpoint from other programs, by extending the reserve file with zeros. Writing them
 * also reveals a quota that the file system does not report. They are written once, and stay while the disk has space for
 * checkpoints beside them.
 *
 * Invariant: no write of the log fails for lack of this space. It is released first, and the write is repeated.
 */

import {
  type Clock,
  type Disk,
  type DiskFile,
  type Done,
  isFull,
  type Logger,
  RESERVE_NAME,
  type SystemError,
} from '../../core/ports.ts'

/** Each slice is synced, because a single sync at the end would delay those of the log. */
const SLICE_BYTES: number = 4 * 1024 * 1024
const ZEROS_BYTES: number = 64 * 1024
/** The file follows the size of the data in steps of this share. */
const STEP_SHARE = 1 / 20
/** After a release or a failure, the reserve does not grow for this long. */
const PAUSE_MS = 600_000

interface CheckpointReserveOptions {
  readonly disk: Disk
  readonly clock: Pick<Clock, 'monoMs'>
  readonly logger: Logger
}

export class CheckpointReserve {
  /** The size of the extension. */
  bytes = 0
  readonly #options: CheckpointReserveOptions
  /** Where the extension begins; `undefined` while `log/disk-space.ts` lacks its own part of the file. */
  #offset: number | undefined
  #wantedBytes = 0
  #pausedUntilMs = 0
  /** The callers that wait for the running resize; `undefined` if none runs. */
  #resizing: (() => void)[] | undefined
  /** Whether it is known what the previous process has left. */
  #isKnown = false

  constructor(options: CheckpointReserveOptions) {
    this.#options = options
  }

  /** The file has `fileBytes`, and all of them after `offset` belong to the extension. */
  attach(offset: number, fileBytes: number): void {
    this.#isKnown = true
    this.#offset = offset
    this.bytes = fileBytes - offset
    this.#wantedBytes = this.bytes
  }

  /** Releases the extension, and calls back when the file is no longer in use. */
  detach(done: () => void): void {
    this.#isKnown = true
    this.release(() => {
      this.#offset = undefined
      done()
    })
  }

  /** Whether about this much is reserved. A start assumes so until it knows, or it would begin with a checkpoint. */
  covers(bytes: number): boolean {
    return !this.#isKnown || Math.min(this.bytes, this.#wantedBytes) >= (1 - 2 * STEP_SHARE) * bytes
  }

  /** Grows or shrinks to about this size in the background, unless it is paused. */
  request(bytes: number): void {
    const isClose = Math.abs(bytes - this.#wantedBytes) <= STEP_SHARE * bytes
    if (isClose || this.#options.clock.monoMs() < this.#pausedUntilMs) return
    if (bytes === 0) this.release()
    else this.#resizeTo(Math.ceil(bytes))
  }

  release(done?: () => void): void {
    if (this.#occupiesSpace) {
      this.#pause()
      this.#resizeTo(0)
    }
    if (done !== undefined) this.#afterResize(done)
  }

  /** Keeps the extension for the next start, and calls back after the last disk operation. */
  stop(done: () => void): void {
    this.#offset = undefined
    this.#afterResize(done)
  }

  /** The disk for the log and its checkpoints, on which the invariant holds. */
  yieldingDisk(): Disk {
    const { disk } = this.#options
    const open: Disk['open'] = (name, create, done) =>
      this.#yieldTo<DiskFile>(
        (tried) => disk.open(name, create, tried),
        (error, file) => done(error, file && this.yieldingFile(file)),
      )
    return {
      open,
      list: (done) => disk.list(done),
      remove: (name, done) => disk.remove(name, done),
      rename: (from, to, done) => disk.rename(from, to, done),
      syncFolder: (done) => disk.syncFolder(done),
      usage: (done) => disk.usage(done),
      examine: (file, done) => disk.examine(file, done),
      close: (done) => this.stop(() => disk.close(done)),
    }
  }

  yieldingFile(file: DiskFile): DiskFile {
    return {
      sizeAtOpen: file.sizeAtOpen,
      write: (position, chunks, done) => this.#yieldTo((tried) => file.write(position, chunks, tried), done),
      read: (position, into, done) => file.read(position, into, done),
      // A failed sync proves nothing when it is repeated, but the rewrite that follows needs the space.
      sync: (done) => file.sync((error) => (isFull(error) ? this.release(() => done(error)) : done(error))),
      truncate: (size, done) => file.truncate(size, done),
      close: (done) => file.close(done),
    }
  }

  #yieldTo<T>(operation: (done: Result<T>) => void, done: Result<T>): void {
    // The space may be released between the failure and its report.
    const occupiedSpace = this.#occupiesSpace
    operation((error, result) => {
      if (isFull(error) && (occupiedSpace || this.#occupiesSpace)) this.release(() => operation(done))
      else done(error, result)
    })
  }

  get #occupiesSpace(): boolean {
    return this.bytes > 0 || this.#resizing !== undefined
  }

  #pause(): void {
    this.#pausedUntilMs = this.#options.clock.monoMs() + PAUSE_MS
  }

  #afterResize(done: () => void): void {
    if (this.#resizing === undefined) done()
    else this.#resizing.push(done)
  }

  #resizeTo(bytes: number): void {
    if (this.#offset === undefined) return
    this.#wantedBytes = bytes
    if (this.#resizing !== undefined) return
    this.#resizing = []
    this.#step()
  }

  /** Makes one change to the file, or ends the resize. */
  #step(): void {
    const offset = this.#offset
    if (offset === undefined || this.bytes === this.#wantedBytes) {
      this.#endResize()
      return
    }
    this.#options.disk.open(RESERVE_NAME, true, (openError, file) => {
      if (file === undefined) return this.#giveUp(openError)
      const changed: Done = (error) => file.close(() => (error === undefined ? this.#step() : this.#giveUp(error)))
      if (this.#wantedBytes > this.bytes) this.#grow(file, offset, changed)
      else this.#shrink(file, offset, changed)
    })
  }

  #grow(file: DiskFile, offset: number, done: Done): void {
    const sliceBytes = Math.min(SLICE_BYTES, this.#wantedBytes - this.bytes)
    const grown: Done = (error) => {
      if (error === undefined) {
        this.bytes += sliceBytes
        return done(undefined)
      }
      const text = 'The space for a checkpoint cannot be reserved, so the log writes checkpoints more often'
      this.#options.logger.info({ error: error.message }, text)
      this.#pause()
      this.#wantedBytes = 0
      this.#shrink(file, offset, done)
    }
    file.write(offset + this.bytes, zeros(sliceBytes), (error) =>
      error === undefined ? file.sync(grown) : grown(error),
    )
  }

  #shrink(file: DiskFile, offset: number, done: Done): void {
    const bytes = this.#wantedBytes
    file.truncate(offset + bytes, (error) => {
      if (error === undefined) this.bytes = bytes
      done(error)
    })
  }

  #giveUp(error: SystemError | undefined): void {
    this.#options.logger.warn({ error: error?.message }, 'Resizing the reserve file failed; it is tried again later')
    this.#pause()
    this.#wantedBytes = 0
    this.#endResize()
  }

  #endResize(): void {
    const waiting = this.#resizing ?? []
    this.#resizing = undefined
    for (const done of waiting) done()
  }
}

type Result<T> = (error: SystemError | undefined, result?: T | undefined) => void

/** The chunks share one small buffer. */
function zeros(bytes: number): readonly Uint8Array[] {
  const chunk = new Uint8Array(Math.min(bytes, ZEROS_BYTES))
  return Array.from({ length: Math.ceil(bytes / ZEROS_BYTES) }, (_, at) => chunk.subarray(0, bytes - at * ZEROS_BYTES))
}
