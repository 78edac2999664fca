/**
 * Tells whether the log has space to postpone a checkpoint. That must be known in advance: a log that has grown until
 * its checkpoint no longer fits cannot shrink again.
 */

import type { Clock, Disk, DiskUsage, Logger } from '../../core/ports.ts'
import type { CheckpointReserve } from './checkpoint-reserve.ts'

/** The disk space that the manual asks for, in memory limits. A quota may enforce it without showing in `DiskUsage`. */
const SPACE_IN_MEMORY_LIMITS = 3
/** What a file system of that size leaves for files. */
const USABLE_SPACE_IN_MEMORY_LIMITS = 2.5
/** The log reserves space only if it could use this many times that much, so that most of it remains for others. */
const SPACE_IN_RESERVES = 8
/** On a disk that mostly holds other files, free space for this many copies of the log is enough. */
const FREE_LOG_COPIES = 5
/** The disk is measured this many times while a segment fills, and also at an interval, because others use it too. */
const MEASUREMENTS_IN_SEGMENT = 16
const INTERVAL_MS = 1_000

interface SpaceGaugeOptions {
  readonly disk: Disk
  readonly logger: Logger
  readonly clock: Pick<Clock, 'monoMs'>
  readonly segmentBytesMax: number
  readonly reserve: CheckpointReserve
}

export class SpaceGauge {
  readonly #options: SpaceGaugeOptions
  /**
   * The size of the log at which the disk becomes tight. It is infinite until the first measurement arrives, or most
   * starts would begin with a checkpoint.
   */
  #tightFromBytes = Number.POSITIVE_INFINITY
  /** The log, its reserve and the free space together; `undefined` until the first measurement arrives. */
  #usableBytes: number | undefined
  #measured: { readonly atMs: number; readonly logBytes: number } | undefined
  #isMemory = false
  #isMeasuring = false
  #hasWarned = false

  constructor(options: SpaceGaugeOptions) {
    this.#options = options
  }

  /** Whether less than half of the space is in use, both on the disk and of the space that the manual asks for. */
  isPlentiful(logBytes: number, memoryLimitBytes: number): boolean {
    return logBytes < Math.min(this.#tightFromBytes, (SPACE_IN_MEMORY_LIMITS * memoryLimitBytes) / 2)
  }

  /**
   * What keeps the space for a postponed checkpoint from being taken: a `reserve` if one fits beside the peak of the log,
   * or else the `sizing` of the disk as the manual asks. A reserve in memory would be taken from the node itself.
   */
  safeguard(
    reserveBytes: number,
    peakBytes: number,
    memoryLimitBytes: number,
  ): 'unknown' | 'reserve' | 'sizing' | 'none' {
    const usableBytes = this.#usableBytes
    if (usableBytes === undefined) return 'unknown'
    const fitsSizing = peakBytes + reserveBytes <= SPACE_IN_MEMORY_LIMITS * memoryLimitBytes
    const fitsDisk = usableBytes >= SPACE_IN_RESERVES * reserveBytes
    if (fitsSizing && fitsDisk && !this.#isMemory) return 'reserve'
    return usableBytes >= USABLE_SPACE_IN_MEMORY_LIMITS * memoryLimitBytes ? 'sizing' : 'none'
  }

  /** Measures the disk in the background, unless the latest measurement is recent. `logBytes` excludes queued records. */
  refresh(logBytes: number): void {
    if (this.#isMeasuring || this.#isRecent(logBytes)) return
    const { disk, clock, logger, reserve } = this.#options
    this.#isMeasuring = true
    this.#measured = { atMs: clock.monoMs(), logBytes }
    disk.usage((error, found) => {
      const usage = found && { usedBytes: found.usedBytes - reserve.bytes, freeBytes: found.freeBytes + reserve.bytes }
      this.#isMeasuring = false
      this.#isMemory = found?.isMemory === true
      this.#usableBytes = usage === undefined ? 0 : logBytes + usage.freeBytes
      this.#tightFromBytes = usage === undefined ? 0 : logBytes + growthBytesMax(usage, logBytes)
      if (error === undefined || this.#hasWarned) return
      this.#hasWarned = true
      logger.warn({ error: error.message }, 'The free disk space is unknown, so the log writes checkpoints more often')
    })
  }

  #isRecent(logBytes: number): boolean {
    if (this.#measured === undefined) return false
    const { clock, segmentBytesMax } = this.#options
    const changedBytes = Math.abs(logBytes - this.#measured.logBytes)
    const ageMs = clock.monoMs() - this.#measured.atMs
    return changedBytes < segmentBytesMax / MEASUREMENTS_IN_SEGMENT && ageMs < INTERVAL_MS
  }
}

/** Replicas that share a disk write their checkpoints at the same time. While half of it is free, all of them fit. */
function growthBytesMax({ usedBytes, freeBytes }: DiskUsage, logBytes: number): number {
  const untilHalfIsFree = (freeBytes - usedBytes) / 2
  const untilCopiesJustFit = (freeBytes + logBytes) / (1 + FREE_LOG_COPIES) - logBytes
  return Math.max(untilHalfIsFree, untilCopiesJustFit)
}
