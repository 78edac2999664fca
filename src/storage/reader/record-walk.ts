/**
 * Visits the records of one file in order, and skips everything else. All readers of a log use this walk. It judges
 * only bytes; `integrity-report.ts` decides what a gap means.
 */

import type { SystemError } from '../../core/ports.ts'
import type { FileWindow } from '../format/file-window.ts'
import { FRAME_BYTES, frameLength, isFrameAt, isFrameWhole } from '../format/record-frame.ts'
import type { SegmentHeader } from '../format/segment.ts'

const ZEROS = Buffer.alloc(4_096)

/** The offsets in a file at which records may begin. */
interface RecordPlaces {
  /** The offset at which the walk starts. */
  readonly offset: number
  /** Salt of the log. A record of another log is not valid here. */
  readonly salt: number
  /**
   * Whether a record may begin at `at` in `bytes`, which is at `offset` in the file. The walk asks this first, because
   * the checksum takes far longer.
   */
  mayBeRecord(bytes: Buffer, at: number, offset: number): boolean
}

/** Lets the receiver of records slow a walk down. */
export interface Backpressure {
  /** Called before the walk continues or ends, so that the receiver can delay it. */
  readonly pause?: ((goOn: () => void) => void) | undefined
  /** Whether the walk must pause before the next record. */
  readonly isBusy?: (() => boolean) | undefined
}

export interface WalkVisitor extends Backpressure {
  /**
   * Called for a valid frame at `offset`. Its type and body are in `bytes` between `from` and `to`, and are valid only
   * during the call.
   */
  record(offset: number, bytes: Buffer, from: number, to: number): void
  /** Called for a range without records. `end` is the beginning of the next record or of the zeros after it. */
  gap(offset: number, end: number): void
  /** Called for the zeros after the last record and gap: the file was longer than its content. */
  zeros?(offset: number, end: number): void
}

/** Accepts the records after this header only at the log position that is stored in their frame. */
export function placesAfter({
  headerBytes,
  base,
  salt,
}: Pick<SegmentHeader, 'headerBytes' | 'base' | 'salt'>): RecordPlaces {
  const start = base - headerBytes
  return { offset: headerBytes, salt, mayBeRecord: (bytes, at, offset) => isFrameAt(bytes, at, start + offset) }
}

/** Walks from `places.offset` to the end of the file. */
export function walkRecords(
  window: FileWindow,
  places: RecordPlaces,
  visitor: WalkVisitor,
  done: (error: SystemError | undefined) => void,
): void {
  let { offset } = places
  let gapAt = -1
  /** End of the last byte in the gap that is not zero. */
  let gapEnd = -1
  let readAgainAt = -1
  const { pause = (goOn) => goOn(), isBusy } = visitor
  const go = (): void => {
    readAhead(window, offset, places)
    while (offset < window.size) {
      const end = frameEnd(window, offset, places)
      if (!window.holds(offset, end) || isBusy?.() === true) {
        window.move(offset, end - offset, (error) => (error === undefined ? pause(go) : done(error)))
        return
      }
      const at = offset - window.start
      const length = end - offset - FRAME_BYTES
      if (length === 0 || !isFrameWhole(window.bytes, at, length, places.salt)) {
        if (gapAt < 0) gapAt = gapEnd = offset
        if (window.bytes[at] !== 0) gapEnd = ++offset
        else offset += zerosFrom(window.bytes, at)
        continue
      }
      // A running node may have written to its preallocated space since an earlier read, so the gap is read again.
      if (gapAt >= 0 && gapAt < window.start && gapAt !== readAgainAt) {
        offset = readAgainAt = gapAt
        gapAt = -1
        continue
      }
      if (gapAt >= 0) visitor.gap(gapAt, offset)
      gapAt = -1
      visitor.record(offset, window.bytes, at + FRAME_BYTES, at + FRAME_BYTES + length)
      offset = end
    }
    if (gapAt >= 0 && gapEnd > gapAt) visitor.gap(gapAt, gapEnd)
    if (gapAt >= 0 && gapEnd < window.size) visitor.zeros?.(gapEnd, window.size)
    pause(() => done(undefined))
  }
  go()
}

/** Prefetches the data after the last complete record in the window, unless no further record follows. */
function readAhead(window: FileWindow, offset: number, places: RecordPlaces): void {
  let end = frameEnd(window, offset, places)
  while (end > offset + FRAME_BYTES && window.holds(offset, end)) {
    offset = end
    end = frameEnd(window, offset, places)
  }
  if (!window.holds(offset, end)) window.readAhead(offset, end - offset)
}

/** How many offsets can be skipped from the zero at `at`, because a frame there would have length 0. */
function zerosFrom(bytes: Buffer, at: number): number {
  const isZero = bytes.length >= at + ZEROS.length && ZEROS.compare(bytes, at, at + ZEROS.length) === 0
  return isZero ? ZEROS.length - FRAME_BYTES : 1
}

/**
 * Returns the end of the record at `offset`. If there is no record, or the window does not hold the frame, returns the
 * end of an empty frame.
 */
function frameEnd(window: FileWindow, offset: number, { mayBeRecord }: RecordPlaces): number {
  const bare = offset + FRAME_BYTES
  if (bare > window.size || !window.holds(offset, bare)) return bare
  const at = offset - window.start
  const length = frameLength(window.bytes, at)
  const isWithin = length > 0 && bare + length <= window.size
  return isWithin && mayBeRecord(window.bytes, at, offset) ? bare + length : bare
}
