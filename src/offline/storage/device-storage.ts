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
  /** Frames as of a node. `isWhole`: the record replaces all earlier ones. */
  readonly record: { readonly frames: readonly Uint8Array[]; readonly isWhole: boolean }
  readonly contact: Contact
}

/** How far the watch has come. Without a cursor and a progress, the next one asks for the whole state. */
export interface Position {
  /** The parts of the prefix that the token allowed; empty: all. */
  readonly scope?: string
  readonly cursor?: WatchCursor | undefined
  readonly progress?: Progress
  /** The keys whose entries the watch has not shown by then. */
  readonly unconfirmed?: readonly string[]
}

/** The device notes this with each record. Format 1 lacks `id` and `position`. */
export interface Contact {
  readonly id?: string
  readonly position?: Position | undefined
  /** Whether the staged entries of the earlier records still count. Versions that stage nothing leave it out. */
  readonly keepsStaged?: boolean
  /** How far the watch had come before a `reset`, while the node may still be behind that. */
  readonly formerCursor?: WatchCursor | undefined
  /** When the entries were current, by the clock of the device, Unix ms. */
  readonly savedMs: number | undefined
  /** How far that clock was behind the nodes, ms. */
  readonly behindMs: number | undefined
  /** The longest value that the node took, bytes. */
  readonly valueBytesMax: number
}

/** One caller makes one call at a time. */
export interface DeviceStorage {
  /** Names the place that could not be read whole. */
  readonly damage?: string | undefined
  /** The result holds until the next call. */
  load(): Promise<StoreLines>
  /** The complete records from the latest whole one on. */
  loadEntries(): Promise<readonly EntriesRecord[]>
  /** One transaction shows the saved changes to `linesOver`, and appends its lines. */
  update(linesOver: (saved: StoreLines) => readonly StoreLine[]): Promise<void>
  /** Resolves with false if the record must be whole: the latest one has not the id `after`, or there are too many. */
  record(record: EntriesRecord, after: string | undefined): Promise<boolean>
  dropEntries(): Promise<void>
  close(): Promise<void>
  /** Removes everything, and closes the storage. */
  wipe(): Promise<void>
}

/** Holds the latest change of each key and author until the storage has it. Its calls take effect at once, and never throw. */
export interface Journal {
  add(key: string, change: Change): void
  remove(key: string, change: Change): void
  read(): readonly (readonly [key: string, change: Change])[]
}

/** Why a device cannot save, as the application sees it. */
export function toStorageError(cause: unknown): HearsayError {
  if (cause instanceof HearsayError) return cause
  const { name, message } = (cause ?? {}) as Partial<SystemError>
  const lacksRoom = name === 'QuotaExceededError' || isFull(cause as SystemError | undefined)
  const why = `the device cannot save: ${message || name}`
  return new HearsayError(lacksRoom ? 'ERR_DISK_FULL' : 'ERR_DISK_FAILED', why, { cause })
}
