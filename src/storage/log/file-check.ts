/**
 * Checks that the files which the next start needs are still in the folder. Another program may rename, truncate or
 * delete them, and the system still accepts writes to an open file. Only a missing name or missing bytes count as
 * evidence: inode numbers, link counts and times also change on healthy systems.
 */

import type { Clock, Disk, ExpectedFile, FileLoss, FileMark } from '../../core/ports.ts'
import { FIRST_BYTE } from '../format/segment.ts'

const INTERVAL_MS = 1_000
/** A periodic check examines the changed files and this many others, in turn, so a long log costs no more. */
export const UNCHANGED_FILES_MAX = 8
/** Each loss multiplies the pause after it, so that a file system with wrong answers causes few rewrites. */
const PAUSE_FACTOR = 4
const PAUSE_MS_MAX = 3_600_000
/** The pause is short again when the checks have found nothing for this long. */
const CALM_MS = 10_000

/** Of the writes within this time, only the last leaves a mark. */
const MARK_INTERVAL_MS = 20
const MARKS_MAX = 64
/** How many bytes are searched for a mark, since a long value may consist of zeros. */
const SEARCHED_BYTES = 64
const HEADER_MARK: FileMark = { offset: 0, value: FIRST_BYTE }

export type NeededFile = Pick<ExpectedFile, 'name' | 'bytes'>

export interface LostFile {
  readonly name: string
  readonly loss: FileLoss
}

interface FileCheckOptions {
  readonly disk: Pick<Disk, 'examine'>
  readonly clock: Pick<Clock, 'monoMs'>
  /** The files that the next start needs. */
  needed(): readonly NeededFile[]
}

/**
 * A write after a truncation restores the size of a file, and leaves a hole of zeros. So the check reads *marks*:
 * bytes other than zero that the log has written since the previous check.
 */
interface FileProgress {
  /** By offset. The first was the newest one at the previous check. */
  marks: FileMark[]
  /** When the number of marks last grew. */
  markedMs: number
  /** The number of changes to the file, and how many of them a check has confirmed. */
  changes: number
  confirmed: number
}

export class FileCheck {
  readonly #options: FileCheckOptions
  readonly #files = new Map<string, FileProgress>()
  #isRunning = false
  #dueMs = 0
  #pauseMs = INTERVAL_MS
  #pauseEndMs = 0
  /** The position of the unchanged file that is examined next. */
  #turn = 0

  constructor(options: FileCheckOptions) {
    this.#options = options
  }

  /** The log has written these chunks at this offset. */
  wrote(name: string, offset: number, chunks: readonly Uint8Array[]): void {
    const file = this.#progressOf(name)
    file.changes++
    const mark = markOf(offset, chunks)
    if (mark === undefined) return
    const nowMs = this.#options.clock.monoMs()
    const keepsPrevious = nowMs - file.markedMs >= MARK_INTERVAL_MS && file.marks.length < MARKS_MAX
    if (keepsPrevious || file.marks.length < 2) file.markedMs = nowMs
    else file.marks.pop()
    file.marks.push(mark)
  }

  /** The log has set the size of the file, which also hides a truncation. */
  resized(name: string): void {
    this.#progressOf(name).changes++
  }

  /** Examines some files if a check is due. Calls back only if one of them is lost. */
  checkIfDue(found: (lost: LostFile) => void): void {
    const { clock } = this.#options
    if (this.#isRunning || clock.monoMs() < this.#dueMs) return
    this.#isRunning = true
    this.#dueMs = clock.monoMs() + INTERVAL_MS
    const needed = this.#options.needed()
    const changed = needed.filter(({ name }) => this.#isChanged(name))
    const unchanged = this.#takeTurn(needed.filter(({ name }) => !this.#isChanged(name)))
    this.#examine(changed, unchanged, (lost) => {
      this.#isRunning = false
      if (lost === undefined) return
      this.#pause()
      found(lost)
    })
  }

  /** Reads the marks of all files, even during a pause. */
  checkAll(done: (lost: LostFile | undefined) => void): void {
    this.#examine(this.#options.needed(), [], done)
  }

  #isChanged(name: string): boolean {
    const file = this.#files.get(name)
    return file === undefined || file.confirmed < file.changes
  }

  /** The newest file is always included, because every rotation of logs affects it. */
  #takeTurn(files: readonly NeededFile[]): readonly NeededFile[] {
    const older = files.slice(0, -1)
    if (this.#turn >= older.length) this.#turn = 0
    const from = this.#turn
    this.#turn += UNCHANGED_FILES_MAX - 1
    return [...older.slice(from, this.#turn), ...files.slice(-1)]
  }

  /** One file at a time, so that the writes of the log never queue behind the check. */
  #examine(
    toRead: readonly NeededFile[],
    toMeasure: readonly NeededFile[],
    done: (lost: LostFile | undefined) => void,
  ): void {
    const files = [...toRead, ...toMeasure]
    const from = (at: number): void => {
      const file = files[at]
      if (file === undefined) {
        done(undefined)
        return
      }
      this.#examineFile(file, at < toRead.length, (loss) => {
        // A checkpoint may have replaced the file meanwhile.
        if (loss !== undefined && this.#isNeeded(file.name)) done({ name: file.name, loss })
        else from(at + 1)
      })
    }
    from(0)
  }

  #examineFile(file: NeededFile, readsMarks: boolean, done: (loss: FileLoss | undefined) => void): void {
    const progress = this.#progressOf(file.name)
    const { changes } = progress
    const marks = readsMarks ? [HEADER_MARK, ...progress.marks] : []
    this.#options.disk.examine({ ...file, marks }, (state) => {
      const newest = marks.at(-1)
      if (state === 'intact' && newest !== undefined) {
        progress.confirmed = changes
        progress.marks = progress.marks.filter(({ offset }) => offset >= newest.offset)
      }
      done(state === 'intact' || state === 'unknown' ? undefined : state)
    })
  }

  #isNeeded(name: string): boolean {
    return this.#options.needed().some((file) => file.name === name)
  }

  /** Each new file removes the state of those that are no longer needed. */
  #progressOf(name: string): FileProgress {
    const known = this.#files.get(name)
    if (known !== undefined) return known
    const needed = new Set(this.#options.needed().map((file) => file.name))
    for (const former of this.#files.keys()) if (!needed.has(former)) this.#files.delete(former)
    const file = { marks: [], markedMs: 0, changes: 1, confirmed: 0 }
    this.#files.set(name, file)
    return file
  }

  #pause(): void {
    const nowMs = this.#options.clock.monoMs()
    if (nowMs - this.#pauseEndMs > CALM_MS) this.#pauseMs = INTERVAL_MS
    this.#pauseEndMs = nowMs + this.#pauseMs
    this.#dueMs = this.#pauseEndMs
    this.#pauseMs = Math.min(PAUSE_MS_MAX, PAUSE_FACTOR * this.#pauseMs)
  }
}

/** A byte near the end of the write, or else one of the frame with which it begins. */
function markOf(offset: number, chunks: readonly Uint8Array[]): FileMark | undefined {
  const first = chunks[0]
  const last = chunks.at(-1)
  if (first === undefined || last === undefined) return undefined
  const lastOffset = chunks.reduce((sum, { length }) => sum + length, offset) - last.length
  return markBefore(last, lastOffset, last.length) ?? markBefore(first, offset, Math.min(first.length, SEARCHED_BYTES))
}

/** The last byte other than zero shortly before `end`. The chunk lies at `offset` in its file. */
function markBefore(chunk: Uint8Array, offset: number, end: number): FileMark | undefined {
  for (let at = end - 1; at >= Math.max(0, end - SEARCHED_BYTES); at--) {
    const value = chunk[at] ?? 0
    if (value !== 0) return { offset: offset + at, value }
  }
  return undefined
}
