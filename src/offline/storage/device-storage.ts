/**
 * The storage of a device, which all tabs of a browser share. Changes and notes survive a power loss. Records of entries need
 * not, since a node can send them again.
 */

import { HearsayError } from '../../core/errors.ts'
import { isFull, type SystemError } from '../../core/ports.ts'
import type { Progress, WatchCursor } from '../../core/state/watch-cursors.ts'
import type { Change } from '../change.ts'
import type { StoreLine, StoreLines } from './store-lines.ts'

export interface EntriesRecord {
  /** Frames in the wire format. A record with `isWhole` is a snapshot, which replaces all earlier records. */
  readonly record: { readonly frames: readonly Uint8Array[]; readonly isWhole: boolean }
  readonly contact: Contact
}

/** The position of the watch. Without `cursor` and `progress`, the next watch requests the whole state. */
export interface Position {
  /** The parts of the prefix that the token allowed, or empty if it allowed all of it. */
  readonly scope?: string
  readonly cursor?: WatchCursor | undefined
  readonly progress?: Progress
  /** The keys whose entries the watch had not confirmed at this position. */
  readonly unconfirmed?: readonly string[]
}

/** The metadata saved with each record. Format 1 lacks `id` and `position`. */
export interface Contact {
  readonly id?: string
  readonly position?: Position | undefined
  /** Whether the staged entries of earlier records remain valid. Releases without staging omit this field. */
  readonly keepsStaged?: boolean
  /** The cursor from before a `reset`, while the node may not have caught up with it. */
  readonly formerCursor?: WatchCursor | undefined
  /** The Unix time at which the entries were last up to date, by the device's clock. */
  readonly savedMs: number | undefined
  /** How far the device's clock was behind cluster time. */
  readonly behindMs: number | undefined
  /** The node's size limit for values. */
  readonly valueBytesMax: number
}

/** Calls must not overlap. */
export interface DeviceStorage {
  /** Describes the damaged file, if there is one. */
  readonly damage?: string | undefined
  /** The result is valid until the next call. */
  load(): Promise<StoreLines>
  /** Returns the latest snapshot and the complete records after it. */
  loadEntries(): Promise<readonly EntriesRecord[]>
  /** Passes the saved state to `linesOver` and appends the returned lines, in one transaction. */
  update(linesOver: (saved: StoreLines) => readonly StoreLine[]): Promise<void>
  /**
   * Resolves with false if a snapshot is required, because the latest record's id is not `after` or the log is too
   * long.
   */
  record(record: EntriesRecord, after: string | undefined): Promise<boolean>
  dropEntries(): Promise<void>
  close(): Promise<void>
  /** Removes everything, and closes the storage. */
  wipe(): Promise<void>
}

/**
 * Keeps the latest change of each key and author until the storage has it. Its methods are synchronous and never throw.
 */
export interface Journal {
  add(key: string, change: Change): void
  remove(key: string, change: Change): void
  read(): readonly (readonly [key: string, change: Change])[]
}

/** Converts a storage failure into the error that the application sees. */
export function toStorageError(cause: unknown): HearsayError {
  if (cause instanceof HearsayError) return cause
  const { name, message } = (cause ?? {}) as Partial<SystemError>
  const lacksRoom = name === 'QuotaExceededError' || isFull(cause as SystemError | undefined)
  const why = `the device cannot save: ${message || name}`
  return new HearsayError(lacksRoom ? 'ERR_DISK_FULL' : 'ERR_DISK_FAILED', why, { cause })
}
