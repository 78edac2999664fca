/**
 * Decides when appended records are written and synced. Most are written at the end of their turn. Without
 * `fsync: 'always'`, the pushes of peers wait for the next tick, so that many share one system call. No record waits
 * for a timer while a caller waits for it.
 */

import type { OriginId } from '../../core/model/origin.ts'
import type { LogRecord } from '../../core/protocol/log-record.ts'
import type { FsyncMode, Log } from '../../storage/log/log-options.ts'

/** Pushes are written before the next tick when their records exceed this size together. */
export const DEFERRED_BYTES_MAX: number = 32 * 1024

export class LogFlushes {
  readonly #fsync: FsyncMode
  readonly #defersPushes: boolean
  readonly #scheduleFlush: () => void
  #isSyncDue = false
  #deferredBytes = 0

  /** `scheduleFlush` arranges a call of `flush` at the end of the turn. */
  constructor(fsync: FsyncMode, hasDisk: boolean, scheduleFlush: () => void) {
    this.#fsync = fsync
    this.#defersPushes = fsync !== 'always' && hasDisk
    this.#scheduleFlush = scheduleFlush
  }

  appended(record: LogRecord, bytes: number, ownOrigin: OriginId): void {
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

  tick(): void {
    if (this.#deferredBytes > 0) this.#scheduleFlush()
  }

  flush(log: Log | undefined): void {
    const mustSync = this.#isSyncDue
    this.#isSyncDue = false
    this.#deferredBytes = 0
    log?.flush(mustSync)
  }
}
