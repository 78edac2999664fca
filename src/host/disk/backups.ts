/**
 * Online backups. A backup contains every entry of the store, plus all records that are logged while the client reads
 * it. It is therefore as complete as the log when it ends, and needs no copy of the store. If records accumulate faster
 * than the client reads them, the backup is frozen: it then represents the state at that instant, and the store copies
 * each entry that changes before the backup has read it.
 */

import { HearsayError } from '../../core/errors.ts'
import type { Checkpoint } from '../../core/lifecycle/checkpoint-records.ts'
import type { Rng } from '../../core/model/rng.ts'
import type { Clock } from '../../core/ports.ts'
import type { LogRecord } from '../../core/protocol/log-record.ts'
import { detachedEntry } from '../../core/store/table/detached-values.ts'
import { BackupEncoder } from '../../storage/checkpoint/backup-encoder.ts'
import { bodyBytesBound } from '../../storage/format/record-encoder.ts'
import type { Owner } from '../../storage/format/segment.ts'

/** The maximum number of concurrent backups. Further ones fail with `ERR_OVERLOADED`. */
export const BACKUPS_MAX = 4
/**
 * A backup is also frozen when its log records outweigh its store entries by this factor, because it might never end.
 */
const LOGGED_RATIO_MAX = 3
/** How much longer the queue of a backup may grow while the store merges a pull. */
const MERGING_QUEUE_FACTOR = 2
/** When the queued records exceed this size, writes are outpacing the client. */
const OUTPACED_BYTES: number = 1024 * 1024
/** A backup fails when its client has not read anything for this long. */
export const BACKUP_IDLE_MS = 60_000
/** The estimated memory overhead of a record, excluding its entries. */
const RECORD_BYTES = 256

/** A backup file, read sequentially. */
export interface Backup {
  /**
   * The next bytes of the file, at most `bytesMax`; `undefined` after the last. Throws the error that ended the backup
   * early: `ERR_OVERLOADED`, `ERR_CLOSED`, `ERR_DISK_FAILED`.
   */
  next(bytesMax: number): Uint8Array | undefined
  /** Whether writes arrive faster than the client reads. The longer the backup takes then, the more memory it needs. */
  readonly isOutpaced: boolean
  /** Cancels the backup. A second call has no effect. */
  close(): void
}

export interface BackupsOptions {
  readonly owner: Owner
  /**
   * The limit on the estimated size of the log records queued for one backup. Above it, the next tick freezes the
   * backup.
   */
  waitingBytesMax(): number
  readonly rng: Rng
  readonly clock: Pick<Clock, 'monoMs'>
  /** Records that rebuild the store; `undefined` while a joining node has no complete one. */
  snapshot(): Checkpoint | undefined
  /** Logs all visible writes of this turn, so that the backup receives their records. */
  endTurn(): void
  /** Whether the store is still merging a committed pull. */
  isApplying(): boolean
  /** Merges the rest of that pull immediately, which blocks the event loop. */
  endApplying(): void
  /** Whether copies of this size exceed the memory budget of a transfer. */
  isOutgrownBy(bytes: number): boolean
}

export class Backups {
  readonly #options: BackupsOptions
  readonly #open = new Set<OpenBackup>()

  constructor(options: BackupsOptions) {
    this.#options = options
  }

  /** Throws `ERR_OVERLOADED`, `ERR_NOT_READY`. */
  begin(): Backup {
    const { endTurn } = this.#options
    if (this.#open.size >= BACKUPS_MAX) {
      throw new HearsayError('ERR_OVERLOADED', `${BACKUPS_MAX} backups of this node are running already`)
    }
    // The snapshot then covers every write so far, and every later write arrives as a record.
    endTurn()
    const state = this.#options.snapshot()
    if (state === undefined)
      throw new HearsayError('ERR_NOT_READY', 'the node is still joining: it copies the entries of its peers')
    const backup = new OpenBackup(this.#options, state, () => this.#open.delete(backup))
    this.#open.add(backup)
    return backup
  }

  /** Adds a record of the log to every running backup. */
  recordAppended(record: LogRecord): void {
    for (const backup of this.#open) backup.recordAppended(record)
  }

  tick(nowMs: number): void {
    for (const backup of [...this.#open]) backup.tick(nowMs)
  }

  failAll(error: HearsayError): void {
    for (const backup of [...this.#open]) backup.fail(error)
  }
}

class OpenBackup implements Backup {
  /** When the client last read. */
  #readMs: number
  readonly #encoder: BackupEncoder
  readonly #options: BackupsOptions
  readonly #ended: () => void
  /** Records of the store that are not encoded yet; `undefined` after the last. */
  #state: Checkpoint | undefined
  /** Logged records that are not encoded yet. */
  #waiting: LogRecord[] = []
  /** The logged records that are being encoded, in reverse order. */
  #batch: LogRecord[] = []
  #waitingBytes = 0
  /** The estimated sizes of the log records and of the store records encoded so far. */
  #loggedBytes = 0
  #stateBytes = 0
  /** A frozen backup ignores further log records. */
  #isFrozen = false
  #isEnded = false
  #failure: HearsayError | undefined

  constructor(options: BackupsOptions, state: Checkpoint, ended: () => void) {
    this.#encoder = new BackupEncoder(options.owner, Math.floor(options.rng() * 0x1_0000_0000))
    this.#state = state
    this.#options = options
    this.#ended = ended
    this.#readMs = options.clock.monoMs()
  }

  next(bytesMax: number): Uint8Array | undefined {
    this.#readMs = this.#options.clock.monoMs()
    while (this.#failure === undefined && !this.#isEnded && this.#encoder.bytes < bytesMax) this.#encodeNext()
    if (this.#failure !== undefined) throw this.#failure
    return this.#encoder.bytes === 0 ? undefined : this.#encoder.take(bytesMax)
  }

  get isOutpaced(): boolean {
    return this.#isFrozen || this.#waitingBytes > OUTPACED_BYTES
  }

  close(): void {
    this.fail(new HearsayError('ERR_CLOSED', 'the backup was closed'))
  }

  fail(error: HearsayError): void {
    if (this.#isEnded) return
    this.#failure ??= error
    this.#state?.close()
    this.#state = undefined
    this.#waiting = []
    this.#batch = []
    this.#ended()
  }

  recordAppended(record: LogRecord): void {
    if (this.#isFrozen) return
    this.#waiting.push(detachedRecord(record))
    this.#waitingBytes += waitingBytesOf(record)
  }

  tick(nowMs: number): void {
    if (nowMs - this.#readMs > BACKUP_IDLE_MS) {
      this.fail(new HearsayError('ERR_CLOSED', `the client has not read the backup for ${BACKUP_IDLE_MS / 1_000} s`))
    } else if (this.#options.isOutgrownBy(this.#state?.memoryBytes ?? 0)) {
      const reason = 'the node has no memory left for the entries that changed before this client read them'
      this.fail(new HearsayError('ERR_OVERLOADED', reason))
    } else if (!this.#isFrozen && this.#isOverrun) this.#freeze()
  }

  get #isOverrun(): boolean {
    const crowdingBytes = this.#loggedBytes - LOGGED_RATIO_MAX * this.#stateBytes
    const { isApplying } = this.#options
    const waitingBytesMax = this.#options.waitingBytesMax()
    // Freezing would finish the merge in one turn, so it waits for the merge as long as the queue allows.
    if (isApplying()) return this.#waitingBytes > MERGING_QUEUE_FACTOR * waitingBytesMax
    return Math.max(this.#waitingBytes, crowdingBytes) > waitingBytesMax
  }

  /** At the instant of freezing, the store must contain exactly what the records so far describe. */
  #freeze(): void {
    this.#options.endApplying()
    this.#options.endTurn()
    this.#isFrozen = true
    this.#state?.freeze()
  }

  /** Encodes one record only: many would block the event loop. */
  #encodeNext(): void {
    if (this.#batch.length === 0 && this.#waiting.length > 0) {
      this.#batch = this.#waiting.reverse()
      this.#waiting = []
    }
    const logged = this.#batch.pop()
    if (logged !== undefined) {
      const bytes = waitingBytesOf(logged)
      this.#waitingBytes -= bytes
      this.#loggedBytes += bytes
      this.#encoder.add(logged)
      return
    }
    const next = this.#state?.next()
    if (next !== undefined && next.done !== true) {
      this.#stateBytes += waitingBytesOf(next.value)
      this.#encoder.add(next.value)
      return
    }
    this.#state = undefined
    // The store may contain visible writes that are not logged yet. The backup needs their records too.
    this.#options.endTurn()
    if (this.#waiting.length > 0) return
    this.#encoder.end()
    this.#isEnded = true
    this.#ended()
  }
}

/** The entries of an exchange may be views that keep chunks of the store alive. Those of a write never are. */
function detachedRecord(record: LogRecord): LogRecord {
  if (record.kind === 'write' || !('entries' in record)) return record
  return { ...record, entries: record.entries.map(detachedEntry) }
}

function waitingBytesOf(record: LogRecord): number {
  return RECORD_BYTES + bodyBytesBound(record)
}
