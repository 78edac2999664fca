/**
 * Decides when appended records are written and synced. Most are written at the end of their turn. Without
 * `fsync: 'always'`, the pushes of peers wait for the next tick, so that many share one system call. No record waits
 * for a timer while a caller waits for it.
 *
 * An idle node appends only the `vector` record of each heartbeat. Those wait for up to ten seconds, which protects flash
 * memory. To the replica that is just a slow disk: it promises only what is durable, and requests a sync when it needs one.
 */

import type { OriginId } from '../../core/model/origin.ts'
import type { LogRecord } from '../../core/protocol/log-record.ts'
import type { FsyncMode, Log } from '../../storage/log/log-options.ts'

/** Pushes are written before the next tick when their records exceed this size together. */
export const DEFERRED_BYTES_MAX: number = 32 * 1024

/** A node is idle after this long without other records, by which time its last write has normally become stable. */
export const IDLE_AFTER_MS = 5_000
/** How long the records of an idle node wait. */
export const IDLE_FLUSH_MS = 10_000

export class LogFlushes {
  /** The size of the records at the end of the log that wait because the node is idle. */
  idleBytes = 0
  readonly #fsync: FsyncMode
  readonly #defersPushes: boolean
  readonly #scheduleFlush: () => void
  #isSyncDue = false
  #deferredBytes = 0
  readonly #hasDisk: boolean
  /** The monotonic time of the latest tick. */
  #nowMs = 0
  /** The first tick after the latest activity; `undefined` before that tick. */
  #quietSinceMs: number | undefined
  /** When the oldest waiting record of an idle node was appended. */
  #waitingSinceMs: number | undefined
  #expiredMs = Number.NEGATIVE_INFINITY

  /** `scheduleFlush` arranges a call of `flush` at the end of the turn. */
  constructor(fsync: FsyncMode, hasDisk: boolean, scheduleFlush: () => void) {
    this.#fsync = fsync
    this.#hasDisk = hasDisk
    this.#defersPushes = fsync !== 'always' && hasDisk
    this.#scheduleFlush = scheduleFlush
  }

  /** Whether the record only says that time has passed on an idle node. */
  mayWait({ kind }: LogRecord): boolean {
    const quietMs = this.#nowMs - (this.#quietSinceMs ?? this.#nowMs)
    return kind === 'vector' && this.#hasDisk && quietMs >= IDLE_AFTER_MS
  }

  appended(record: LogRecord, bytes: number, ownOrigin: OriginId): void {
    if (this.mayWait(record)) {
      this.#waitingSinceMs ??= this.#nowMs
      this.idleBytes += bytes
      return
    }
    this.idleBytes = 0
    if (record.kind !== 'vector') this.#quietSinceMs = undefined
    // A run must be on the disk before its first write, and a vote before the voter answers.
    if (record.kind === 'origin' || record.kind === 'election') this.#isSyncDue = true
    const isPush = record.kind === 'write' && record.origin !== ownOrigin
    const fits = this.#deferredBytes + bytes <= DEFERRED_BYTES_MAX
    if (this.#defersPushes && isPush && fits) this.#deferredBytes += bytes
    else this.#scheduleFlush()
  }

  /** Syncs at the end of this turn, in every fsync mode. */
  requestSync(): void {
    this.#isSyncDue = true
    this.#scheduleFlush()
  }

  /** Makes all records durable without waiting for a timer. With `fsync: 'never'`, a written record counts as durable. */
  requestDurability(): void {
    if (this.#fsync === 'interval') this.#isSyncDue = true
    this.#scheduleFlush()
  }

  /** `expiredMs`: when a value last expired on this node. */
  tick(nowMs: number, expiredMs: number): void {
    // Only the logged time keeps an expired value from returning after a start with a clock that is behind.
    const hasExpiry = expiredMs !== this.#expiredMs
    this.#expiredMs = expiredMs
    this.#nowMs = nowMs
    if (hasExpiry || this.#quietSinceMs === undefined) this.#quietSinceMs = nowMs
    const sinceMs = this.#waitingSinceMs
    const isWaitOver = sinceMs !== undefined && (hasExpiry || nowMs - sinceMs >= IDLE_FLUSH_MS)
    if (this.#deferredBytes > 0 || isWaitOver) this.#scheduleFlush()
  }

  flush(log: Log | undefined): void {
    const mustSync = this.#isSyncDue
    this.#isSyncDue = false
    this.#deferredBytes = 0
    this.idleBytes = 0
    this.#waitingSinceMs = undefined
    log?.flush(mustSync)
  }
}
