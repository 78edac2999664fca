/**
 * The entries that the device has received from nodes. An entry is replaced or removed only on the word of a node that
 * has itself received that entry. A node that lags or has lost writes therefore removes nothing from the device.
 *
 * Entries are saved in the wire format, in records that also contain the position of the watch.
 */

import { type HearsayError, invalidArgument, invariant } from '../core/errors.ts'
import {
  compareBytes,
  compareVersions,
  type Entry,
  type LiveEntry,
  liveEntry,
  tombstone,
  type Version,
} from '../core/model/entry.ts'
import { isOversized } from '../core/model/oversized-value.ts'
import { OLD_RUNS, type Progress, type WatchCursor } from '../core/state/watch-cursors.ts'
import { decodeNodeFrame } from '../wire/client/codec.ts'
import { sizeOf, toFrames } from './entry-frames.ts'
import { StagedEvents } from './staged-events.ts'
import type { Contact, EntriesRecord, Position } from './storage/device-storage.ts'

/** The maximum number of unconfirmed keys in a record. If there are more, the next start downloads the whole state. */
const UNCONFIRMED_MAX = 1_000

interface NodeEntriesOptions {
  readonly bytesMax: number
  /** Called when the visible value of this key may have changed. */
  changed(key: string): void
  /** Whether the device has an unsent change of this key. */
  hasChange(key: string): boolean
  /** Whether a late arrival of this key has yet to be checked, which needs its tombstone. */
  awaitsCheck?(key: string): boolean
  /** Called when `isFull` becomes true. */
  full(error: HearsayError): void
}

export class NodeEntries {
  /** The position from which the next watch resumes. */
  position: Position = {}
  /** Whether the entries have exceeded `bytesMax`, and are no longer kept up to date. */
  isFull = false
  /** The entries that no member has. Those hidden by a change remain here, because the change may still be rejected. */
  readonly lost: Set<Entry> = new Set()
  /** Whether the next record must contain all entries. */
  mustSaveAll = true
  #bytes = 0
  readonly #entries = new Map<string, Entry>()
  /** The keys of tombstones. A tombstone is kept until the watch has passed it and no change needs it. */
  readonly #deleted = new Set<string>()
  /** Maps each key whose entry the watch has not confirmed to the older entry that it delivered instead, if any. */
  readonly #unconfirmed = new Map<string, Entry | undefined>()
  /** The keys that the watch has delivered after `position`. */
  readonly #recent = new Set<string>()
  /** The keys that earlier watches delivered after `position`, and that the current watch has yet to deliver again. */
  readonly #expected = new Set<string>()
  readonly #staged = new StagedEvents()
  /**
   * The cursor from before a `reset`. It is kept until the node has caught up with the values that the device had then.
   */
  #cursorBeforeReset: WatchCursor | undefined
  /** Values that such a lagging node still reports, although they had been deleted as of that cursor. */
  readonly #revived = new Map<string, Entry>()
  /** The entries that have changed since the latest record. */
  readonly #unsaved = new Map<string, Entry>()
  /** If the latest record has a provisional position (`later`), it is saved again once the watch advances (`now`). */
  #owesPosition: 'no' | 'later' | 'now' = 'no'
  readonly #options: NodeEntriesOptions

  constructor(options: NodeEntriesOptions) {
    this.#options = options
  }

  get(key: string): Entry | undefined {
    return this.#entries.get(key)
  }

  live(key: string): LiveEntry | undefined {
    const entry = this.#entries.get(key)
    return entry?.kind === 'live' ? entry : undefined
  }

  all(): readonly Entry[] {
    return [...this.#entries.values()]
  }

  unconfirmed(): readonly Entry[] {
    return [...this.#unconfirmed.keys()].flatMap((key) => this.#entries.get(key) ?? [])
  }

  /** Whether the watch has delivered an event of this key that the application does not see yet. */
  isStaged(key: string): boolean {
    return this.#staged.has(key)
  }

  checkFull(): boolean {
    if (this.isFull || this.#bytes + this.#staged.growthBytes <= this.#options.bytesMax) return this.isFull
    this.isFull = true
    this.#options.full(invalidArgument(`the mirror has grown beyond bytesMax, ${this.#options.bytesMax}`))
    return true
  }

  /** Prepares for a watch that resumes from `position`, and therefore repeats the events after it. */
  resume(): void {
    for (const key of this.#recent) {
      this.#expected.add(key)
      if (this.#entries.has(key) && !this.#unconfirmed.has(key)) this.#unconfirmed.set(key, undefined)
    }
    this.#recent.clear()
  }

  /**
   * Whether the watch failed to repeat some of those events. Only the whole state reveals what the node has instead.
   */
  get needsReset(): boolean {
    return this.#expected.size > 0
  }

  /** Prepares to receive the whole state of the keys under this prefix. */
  reset(prefix: string): void {
    this.#cursorBeforeReset = joinCursors(this.#cursorBeforeReset, this.position.cursor)
    for (const key of this.#revived.keys()) if (key.startsWith(prefix)) this.#revived.delete(key)
    this.position = {}
    for (const key of this.#entries.keys()) if (key.startsWith(prefix)) this.#unconfirmed.set(key, undefined)
    for (const key of this.#expected) if (key.startsWith(prefix)) this.#expected.delete(key)
    for (const entry of this.#staged.drain()) {
      if (entry.key.startsWith(prefix)) this.#recent.delete(entry.key)
      else this.#stage(entry)
    }
  }

  /** The rule `wholeBatch`: an event of the watch is staged, and applied at the next boundary. */
  stageEvent(entry: Entry): void {
    this.#expected.delete(entry.key)
    this.#recent.add(entry.key)
    this.#stage(entry)
  }

  /** Called when the watch reaches a boundary. */
  applyStaged(): void {
    for (const entry of this.#staged.drain()) {
      const { key } = entry
      const held = this.#entries.get(key)
      // A tombstone from `discard` has the version of the removed value, so the actual delete may be newer than this entry.
      const isAbsent = held === undefined || (held.kind === 'tombstone' && compareVersions(held, entry) <= 0)
      const isRevived = isAbsent && entry.kind === 'live' && covers(this.#cursorBeforeReset, entry)
      if (isRevived) {
        this.#unconfirmed.delete(key)
        this.#revived.set(key, entry)
        continue
      }
      // The rule `noStepBack`: keep the newer entry until a cursor proves that the node has received it.
      if (this.#unconfirmed.has(key) && held !== undefined && isOlder(entry, held)) {
        this.#unconfirmed.set(key, entry)
        this.#recent.delete(key)
      } else {
        this.#unconfirmed.delete(key)
        this.#set(entry)
      }
    }
  }

  /**
   * The rule `wholeBatch`: deleted values that a node still reports stay hidden while the device keeps any unconfirmed
   * value that may have been written in the same batch as their delete.
   */
  releaseRevived(): void {
    if (this.#cursorBeforeReset === undefined || this.position.cursor === undefined) return
    if (this.unconfirmed().some((entry) => this.isUnconfirmed(entry) && covers(this.#cursorBeforeReset, entry))) return
    this.#cursorBeforeReset = undefined
    for (const entry of this.#revived.values()) this.#set(entry)
  }

  /** Merges an entry that came from a response or from another tab, rather than from the watch. */
  merge(entry: Entry): void {
    const { key } = entry
    const held = this.#entries.get(key)
    if (held === undefined ? covers(this.position.cursor, entry) : isOlder(entry, held)) return
    // A touch changes the expiry of a value, but not its version.
    const isKnown = held?.kind === entry.kind && compareVersions(entry, held) === 0
    if (!isKnown && !this.#unconfirmed.has(key)) this.#unconfirmed.set(key, held)
    if (!isKnown || entry.expiresAt !== held.expiresAt) this.#set(entry)
  }

  progressed(scope: string, progress: Progress): void {
    this.#setPosition({ scope, cursor: this.position.cursor, progress })
  }

  /** Called when the watch has delivered everything up to this cursor. */
  reached(scope: string, cursor: WatchCursor): void {
    this.applyStaged()
    for (const held of this.unconfirmed()) {
      const isGoneForBoth = held.kind === 'tombstone' && this.#unconfirmed.get(held.key)?.kind !== 'live'
      if (isGoneForBoth) this.#unconfirmed.delete(held.key)
      else if (covers(cursor, held)) this.discard(held)
    }
    this.#setPosition({ scope, cursor })
    this.releaseRevived()
    for (const key of this.#deleted) {
      if (this.#options.hasChange(key) || this.#options.awaitsCheck?.(key) || this.#unconfirmed.has(key)) continue
      invariant(this.live(key) === undefined, 'a device collects only tombstones')
      this.#deleted.delete(key)
      this.#entries.delete(key)
    }
  }

  /** Whether the cursor may omit this entry's run. Runs that have not written for an hour appear only in its hash. */
  isOld({ time }: Entry, cursor: WatchCursor | undefined = this.position.cursor): boolean {
    return cursor?.restHash !== undefined && time <= cursor.at - OLD_RUNS
  }

  /** Whether the application sees this entry although the watch has not confirmed it. */
  isUnconfirmed(entry: Entry): boolean {
    const { key } = entry
    return this.#entries.get(key) === entry && this.#unconfirmed.has(key) && !this.#options.hasChange(key)
  }

  /** Replaces an unconfirmed entry with the one that the watch delivered, or with a tombstone if there was none. */
  discard(entry: Entry): void {
    const { key, time, origin } = entry
    if (this.#entries.get(key) !== entry || !this.#unconfirmed.has(key)) return
    const shown = this.#unconfirmed.get(key)
    this.#unconfirmed.delete(key)
    this.#set(shown ?? tombstone(key, time, origin))
  }

  /**
   * Returns the next record, or `undefined` if there is nothing to save. With `isLast`, even a cursor alone is saved.
   */
  takeRecord(contact: Contact, isLast: boolean): EntriesRecord | undefined {
    const isWhole = this.mustSaveAll
    const hasNews = this.#unsaved.size > 0 || this.#staged.hasUnsaved || this.#owesPosition === 'now'
    if (!isWhole && !isLast && !hasNews) return undefined
    // The rule `oneStep`: a position is saved with all entries before it.
    const frames = toFrames(isWhole ? this.all() : [...this.#unsaved.values()], 'shown')
    const { entries: staged, keepsStaged } = this.#staged.takeUnsaved(isWhole)
    if (staged.length > 0) frames.push(...toFrames(staged, 'staged'))
    this.mustSaveAll = false
    this.#unsaved.clear()
    const unconfirmed = this.#keysToConfirm()
    this.#owesPosition = unconfirmed?.length !== 0 || this.position.progress || !this.position.cursor ? 'later' : 'no'
    const position = unconfirmed === undefined ? {} : { ...this.position, unconfirmed }
    // Without a position, the next start begins with a `reset`.
    const formerCursor = joinCursors(
      this.#cursorBeforeReset,
      unconfirmed === undefined ? this.position.cursor : undefined,
    )
    return { record: { frames, isWhole }, contact: { ...contact, position, keepsStaged, formerCursor } }
  }

  /** The keys that the watch must confirm after the next start, or `undefined` if there are too many for a record. */
  #keysToConfirm(): readonly string[] | undefined {
    if (Math.max(this.#recent.size, this.#expected.size, this.#unconfirmed.size - this.#staged.size) > UNCONFIRMED_MAX)
      return undefined
    const unstaged = [...this.#unconfirmed.keys()].filter((key) => !this.#staged.has(key))
    const keys = [...new Set([...unstaged, ...this.#recent, ...this.#expected, ...this.#revived.keys()])]
    return keys.length > UNCONFIRMED_MAX ? undefined : keys
  }

  /** Replaces all entries by saved ones. Format 1 has its cursor among the frames. */
  restore(records: readonly EntriesRecord[]): void {
    const position = records.at(-1)?.contact.position
    const former = [...this.#entries.keys()]
    for (const all of [this.#entries, this.#deleted, this.#unconfirmed, this.#recent, this.#expected, this.#unsaved])
      all.clear()
    this.#staged.drain()
    this.#revived.clear()
    this.#cursorBeforeReset = records.at(-1)?.contact.formerCursor
    this.#bytes = 0
    this.position = {}
    this.mustSaveAll = position === undefined
    for (const record of records) this.#restoreRecord(record)
    this.#staged.markSaved()
    // A staged event may be older than the entry of its key.
    for (const key of this.#entries.keys()) if (this.#staged.has(key)) this.#unconfirmed.set(key, undefined)
    this.position = position ?? this.position
    for (const key of position?.unconfirmed ?? []) this.#recent.add(key)
    for (const key of [...former, ...this.#entries.keys()]) this.#options.changed(key)
  }

  #restoreRecord({ record, contact }: EntriesRecord): void {
    if (contact.keepsStaged !== true) this.#staged.drain()
    for (const message of record.frames.flatMap(decodeNodeFrame)) {
      if (message.kind === 'cursor') this.position = { cursor: message.cursor }
      if (message.kind !== 'events') continue
      const isStaged = !message.ready && contact.keepsStaged !== undefined
      for (const entry of message.entries) {
        if (isStaged) this.#stage(entry)
        else this.#put(entry)
      }
    }
  }

  #stage(entry: Entry): void {
    this.#staged.add(entry, this.#entries.get(entry.key))
  }

  #setPosition(position: Position): void {
    this.position = position
    this.#recent.clear()
    if (this.#owesPosition === 'later') this.#owesPosition = 'now'
  }

  #set(entry: Entry): void {
    this.#revived.delete(entry.key)
    this.#put(entry)
    // Bound `#unsaved`: in a tab that never saves, it would accumulate every deleted key.
    this.mustSaveAll ||= this.#unsaved.size > this.#entries.size + UNCONFIRMED_MAX
    if (!this.mustSaveAll) this.#unsaved.set(entry.key, entry)
    this.#options.changed(entry.key)
  }

  #put(entry: Entry): void {
    const { key } = entry
    const held = this.#entries.get(key)
    this.#bytes += sizeOf(entry) - sizeOf(held)
    this.#entries.set(key, held === undefined ? entry : withBytesOf(held, entry))
    if (entry.kind === 'tombstone') this.#deleted.add(key)
    else this.#deleted.delete(key)
  }
}

/**
 * Reuses the existing bytes if they are equal. They identify the cached decoded value, which thus keeps its identity.
 */
function withBytesOf(held: Entry, entry: Entry): Entry {
  if (held.kind !== 'live' || entry.kind !== 'live' || compareBytes(held.value, entry.value) !== 0) return entry
  if (isOversized(held) !== isOversized(entry)) return entry
  const { key, time, origin, prior, expiresAt } = entry
  return liveEntry(key, time, origin, held.value, prior, expiresAt)
}

/** Whether the cursor explicitly includes this write. */
function covers(cursor: WatchCursor | undefined, { time, origin }: Version): boolean {
  return cursor?.latestWrites.some(([run, latest]) => run === origin && time <= latest) === true
}

/** Returns a cursor that covers the writes of both. */
function joinCursors(earlier: WatchCursor | undefined, later: WatchCursor | undefined): WatchCursor | undefined {
  if (earlier === undefined || later === undefined) return earlier ?? later
  const missing = earlier.latestWrites.filter(([origin, time]) => !covers(later, { origin, time }))
  return { ...later, latestWrites: [...new Map([...later.latestWrites, ...missing])] }
}

/** A tombstone wins over a value of the same version, because an expiry keeps the version of the value. */
function isOlder(entry: Entry, held: Entry): boolean {
  const order = compareVersions(entry, held)
  return order < 0 || (order === 0 && held.kind === 'tombstone' && entry.kind === 'live')
}
