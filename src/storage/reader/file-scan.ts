/**
 * Reads the files of a log: headers, records in order, and invalid ranges. A scan only collects facts and changes
 * nothing; `integrity-report.ts` judges what they mean for the whole log.
 */

import type { DiskFile, SystemError } from '../../core/ports.ts'
import type { LogRecord } from '../../core/protocol/log-record.ts'
import { LoggedValues } from '../../core/protocol/logged-values.ts'
import { FileWindow } from '../format/file-window.ts'
import { RecordDecoder } from '../format/record-decoder.ts'
import { FRAME_BYTES, syncedBefore } from '../format/record-frame.ts'
import { RECORD_TYPES } from '../format/record-type.ts'
import { decodeHeader, HEADER_BYTES_MAX, type HeaderRead, type SegmentHeader } from '../format/segment.ts'
import { type Backpressure, placesAfter, type WalkVisitor, walkRecords } from './record-walk.ts'

/** The maximum number of invalid ranges that a scan lists; more are only counted. */
const INVALID_RANGES_MAX = 100

/** Bytes that hold no usable record. */
export interface InvalidRange {
  readonly offset: number
  readonly bytes: number
  /**
   * `broken`: no valid frame. `nonsense`: a valid frame without a valid record. `unknown`: a record of a newer version.
   */
  readonly kind: 'broken' | 'nonsense' | 'unknown'
  /** Type of the record of a newer version. */
  readonly type?: number
}

export interface FileScan {
  readonly name: string
  /** The size of the file, excluding trailing zeros that belong to no record. */
  readonly bytes: number
  /** The size of those zeros, which are space that the log has preallocated in its last segment. */
  readonly roomBytes: number
  readonly header: HeaderRead
  /** Number of valid records. */
  readonly records: number
  /** The first invalid ranges, in order. */
  readonly invalidRanges: readonly InvalidRange[]
  readonly invalidRangeCount: number
  /**
   * The number of valid records after the first invalid range, and the highest synced position in their frames, or −1
   * if none has one.
   */
  readonly behind: { records: number; synced: number }
  /** For a checkpoint, the position up to which it needs the log. `undefined` if its last record is not an `end`. */
  readonly through: number | undefined
}

/** Returns the header if it is readable. */
export function headerOf(file: Pick<FileScan, 'header'> | undefined): SegmentHeader | undefined {
  return file?.header.kind === 'header' ? file.header.header : undefined
}

interface ScanOptions extends Backpressure {
  /**
   * How much of each file the scan checks. `header`: no records. `frames`: the frames of records, not their fields.
   * `records`: everything. Unchecked parts count as valid, and an unchecked `through` as 0.
   */
  readonly depth: 'header' | 'frames' | 'records'
  /** Stop at the first invalid range: pass on no records after it, and read no further files. */
  readonly isPrefixOnly?: boolean
  /** Called for each valid record in order. `at`: index of its file in the list. */
  record?(record: LogRecord, at: number): void
  /** If given, called instead for a record that has only plain values. They are valid only during the call. */
  readonly values?: ((values: LoggedValues, at: number) => void) | undefined
}

/** The parts of a file and of a disk that a scan needs. */
export type ScannedFile = Pick<DiskFile, 'sizeAtOpen' | 'read' | 'close'>
export interface ReadDisk {
  open(name: string, create: false, done: (error: SystemError | undefined, file: ScannedFile | undefined) => void): void
}

/** `scans` has one result per file, in order. After an error, the first file without a scan is the unreadable one. */
type ScanDone<File> = (error: SystemError | undefined, scans: readonly (File & FileScan)[]) => void

/** Scans these files one after the other. */
export function scanFiles<File extends { readonly name: string }>(
  disk: ReadDisk,
  files: readonly File[],
  options: ScanOptions,
  done: ScanDone<File>,
): void {
  const decoder = new RecordDecoder()
  const scans: (File & FileScan)[] = []
  const next = (): void => {
    const file = files[scans.length]
    const { invalidRangeCount = 0, roomBytes = 0 } = scans.at(-1) ?? {}
    // Trailing zeros also end the valid prefix, because only the last file may have them.
    if (file === undefined || (options.isPrefixOnly === true && (invalidRangeCount > 0 || roomBytes > 0))) {
      done(undefined, scans)
      return
    }
    disk.open(file.name, false, (openError, opened) => {
      if (opened === undefined) return done(openError, scans)
      const window = new FileWindow(opened, options.depth === 'header' ? HEADER_BYTES_MAX : undefined)
      const tally = new Tally(decoder, options, scans.length)
      tally.read(window, (error, header) => {
        const { found } = tally
        if (header !== undefined) scans.push({ ...file, ...found, header, bytes: window.size - found.roomBytes })
        opened.close(() => (error === undefined ? next() : done(error, scans)))
      })
    })
  }
  next()
}

type Found = { -readonly [K in Exclude<keyof FileScan, 'name' | 'bytes' | 'header'>]: FileScan[K] }

/** Collects the records and invalid ranges of one file. */
class Tally {
  readonly found: Found = {
    roomBytes: 0,
    records: 0,
    invalidRanges: [],
    invalidRangeCount: 0,
    behind: { records: 0, synced: -1 },
    through: undefined,
  }
  readonly #decoder: RecordDecoder
  readonly #options: ScanOptions
  readonly #at: number
  readonly #values = new LoggedValues()

  constructor(decoder: RecordDecoder, options: ScanOptions, at: number) {
    this.#decoder = decoder
    this.#options = options
    this.#at = at
  }

  read(window: FileWindow, done: (error: SystemError | undefined, header?: HeaderRead) => void): void {
    window.move(0, HEADER_BYTES_MAX, (error) => {
      if (error !== undefined) return done(error)
      const read = decodeHeader(window.bytes)
      if (this.#options.depth === 'header') this.found.through = 0
      if (this.#options.depth === 'header' || read.kind !== 'header') return done(undefined, read)
      walkRecords(window, placesAfter(read.header), this.#visitor(read.header), (failed) =>
        failed === undefined ? done(undefined, read) : done(failed),
      )
    })
  }

  #visitor({ base, headerBytes }: SegmentHeader): WalkVisitor {
    const { pause, isBusy } = this.#options
    return {
      record: (offset, bytes, from, to) => {
        // The frame provides the synced position even if its record is invalid.
        if (this.found.invalidRangeCount > 0) {
          const synced = syncedBefore(bytes, from - FRAME_BYTES, base + offset - headerBytes)
          this.found.behind.synced = Math.max(this.found.behind.synced, synced)
        }
        this.#addRecord(offset, bytes, from, to)
      },
      gap: (offset, end) => this.#addInvalidRange({ offset, bytes: end - offset, kind: 'broken' }),
      zeros: (offset, end) => {
        this.found.roomBytes = end - offset
      },
      pause,
      isBusy,
    }
  }

  #addRecord(offset: number, bytes: Buffer, from: number, to: number): void {
    const { depth, isPrefixOnly, record, values } = this.#options
    const isPassedOn = isPrefixOnly !== true || this.found.invalidRangeCount === 0
    this.found.through = undefined
    if (depth === 'frames') {
      if (bytes[from] === RECORD_TYPES.end) this.found.through = 0
    } else if (values !== undefined && this.#decoder.decodeValues(bytes, from, to, this.#values)) {
      if (isPassedOn) values(this.#values, this.#at)
    } else {
      const decoded = this.#decoder.decode(bytes, from, to)
      if (decoded.kind !== 'record') {
        const what = decoded.kind === 'unknown' ? decoded : ({ kind: 'nonsense' } as const)
        this.#addInvalidRange({ offset, bytes: FRAME_BYTES + to - from, ...what })
        return
      }
      if (decoded.record.kind === 'end') this.found.through = decoded.record.through
      if (isPassedOn) record?.(decoded.record, this.#at)
    }
    this.found.records += 1
    if (this.found.invalidRangeCount > 0) this.found.behind.records += 1
  }

  #addInvalidRange(range: InvalidRange): void {
    this.found.invalidRangeCount += 1
    if (this.found.invalidRangeCount <= INVALID_RANGES_MAX)
      this.found.invalidRanges = [...this.found.invalidRanges, range]
  }
}
