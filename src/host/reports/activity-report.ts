/** The measurements of a node that are exposed as metrics but are not part of `status`. */

import type { DurationCounts } from './duration-histogram.ts'

export interface ActivityReport {
  /** The number of single-key reads. */
  readonly reads: number
  /** The number of keys in all acknowledged writes. */
  readonly keysWritten: number
  /** The latency of successful writes, from the call to the acknowledgement. */
  readonly writes: DurationCounts
  /** Time that the disk took to write and sync a group of log records. */
  readonly logSyncs: DurationCounts
  /** How late timers of this process are. */
  readonly eventLoopDelays: DurationCounts
  readonly watches: number
  readonly leasesHeld: number
  /** Approximate size of all entries. */
  readonly entryBytes: number
  /** Size of the log on disk; `undefined` without a data folder, and before the log is open. */
  readonly logBytes: number | undefined
  /** The round-trip time of probes, by peer. */
  readonly roundTripsMs: Readonly<Record<string, number>>
}
