/**
 * The entries that the nodes have shown. An entry stays until a node that has received it shows another one, or none. So a
 * node that is behind, or has lost writes, removes nothing from the device.
 *
 * Entries are saved in the form in which nodes send them, in records that also say how far the watch has come.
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
import { OLD_RUNS, type Progress, type WatchCursor } from '../core/state/watch-cursors.ts'
import { decodeNodeFrame } from '../wire/client/codec.ts'
import { sizeOf, toFrames } from './entry-frames.ts'
import { StagedEvents } from './staged-events.ts'
import type { Contact, EntriesRecord, Position } from './storage/device-storage.ts'

/** A record names so many unconfirmed keys. With more, the next start asks for the whole state. */
const UNCONFIRMED_MAX = 1_000

interface NodeEntriesOptions {
  readonly bytesMax: number
  /** The application may see another value of this key. */
  changed(key: string): void
  /** Whether a change of this device waits for the key. */
  hasChange(key: string): boolean
  /** `isFull` is set. */
  full(error: HearsayError): void
}

export class NodeEntries {
  /** The next watch goes on from here. */
  position: Position = {}
  /** The entries have taken more than `bytesMax`, and follow the nodes no more. */
  isFull = false
  /** The entries that no member has. One below a change counts again if that change ends without arriving. */
  readonly lost: Set<Entry> = new Set()
  /** The next record must hold all entries. */
  mustSaveAll = true
  #bytes = 0
  readonly #entries = new Map<string, Entry>()
  /** The keys of tombstones. They stay until the watch has passed them, and no change needs them. */
  readonly #deleted = new Set<string>()
  /** The keys whose entry the watch has not shown → the older entry that it has shown, if any. */
  readonly #unconfirmed = new Map<string, Entry | undefined>()
  /** The keys that the watch has shown behind its position. */
  readonly #recent = new Set<string>()
  /** The same of earlier watches, until the present one has shown them. */
  readonly #expected = new Set<string>()
  readonly #staged = new StagedEvents()
  /** The cursor before a `reset`, until the node has caught up with the values that the device had then. */
  #formerCursor: WatchCursor | undefined
  /** Values that such a node still shows, although they had been deleted by that cursor. */
  readonly #revived = new Map<string, Entry>()
  /** The changes since the latest record. */
  readonly #unsaved = new Map<string, Entry>()
  /** The latest record has unconfirmed keys, and the watch has gone on since. */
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

  /** A watch begins at the position, and shows again what lies behind it. */
  resume(): void {
    for (const key of this.#recent) {
      this.#expected.add(key)
      if (this.#entries.has(key) && !this.#unconfirmed.has(key)) this.#unconfirmed.set(key, undefined)
    }
    this.#recent.clear()
  }

  /** The watch has not shown again what lay behind its position. Only the whole state tells what the node has instead. */
  get needsReset(): boolean {
    return this.#expected.size > 0
  }

  /** The whole state of the keys with this prefix follows. */
  reset(prefix: string): void {
    this.#formerCursor = joinCursors(this.#formerCursor, this.position.cursor)
    for (const key of this.#revived.keys()) if (key.startsWith(prefix)) this.#revived.delete(key)
    this.position = {}
    for (const key of this.#entries.keys()) if (key.startsWith(prefix)) this.#unconfirmed.set(key, undefined)
    for (const key of this.#expected) if (key.startsWith(prefix)) this.#expected.delete(key)
    for (const entry of this.#staged.drain()) {
      if (entry.key.startsWith(prefix)) this.#recent.delete(entry.key)
      else this.#stage(entry)
    }
  }

  /** Takes an event of the watch. The rule `wholeBatch`: it takes effect at the next boundary. */
  watched(entry: Entry): void {
    this.#expected.delete(entry.key)
    this.#recent.add(entry.key)
    this.#stage(entry)
  }

  /** The watch has reached a boundary. */
  applyStaged(): void {
    for (const entry of this.#staged.drain()) {
      const { key } = entry
      const held = this.#entries.get(key)
      // A tombstone from `giveUp` has the version of the removed value, so the actual delete may be newer than this entry.
      const isAbsent = held === undefined || (held.kind === 'tombstone' && compareVersions(held, entry) <= 0)
      const isRevived = isAbsent && entry.kind === 'live' && covers(this.#formerCursor, entry)
      if (isRevived) {
        this.#unconfirmed.delete(key)
        this.#revived.set(key, entry)
        continue
      }
      // The rule `noStepBack`: only a cursor tells whether the node has received the newer entry.
      if (this.#unconfirmed.has(key) && held !== undefined && isOlder(entry, held)) {
        this.#unconfirmed.set(key, entry)
        this.#recent.delete(key)
      } else {
        this.#unconfirmed.delete(key)
        this.#set(entry)
      }
    }
  }

  /** The rule `wholeBatch`: deleted values return only once the device keeps no value that may share a batch with their delete. */
  releaseRevived(): void {
    if (this.#formerCursor === undefined || this.position.cursor === undefined) return
    if (this.unconfirmed().some((entry) => this.isUnconfirmed(entry) && covers(this.#formerCursor, entry))) return
    this.#formerCursor = undefined
    for (const entry of this.#revived.values()) this.#set(entry)
  }

  /** Takes an entry that did not come by the watch: the answer to a call, or the entry of another tab. */
  meet(entry: Entry): void {
    const { key } = entry
    const held = this.#entries.get(key)
    if (held === undefined ? covers(this.position.cursor, entry) : isOlder(entry, held)) return
    // A touch changes the end of a value, and not its version.
    const isKnown = held?.kind === entry.kind && compareVersions(entry, held) === 0
    if (!isKnown && !this.#unconfirmed.has(key)) this.#unconfirmed.set(key, held)
    if (!isKnown || entry.expiresAt !== held.expiresAt) this.#set(entry)
  }

  progressed(scope: string, progress: Progress): void {
    this.#goTo({ scope, cursor: this.position.cursor, progress })
  }

  /** The watch has shown everything up to this cursor. */
  reached(scope: string, cursor: WatchCursor): void {
    this.applyStaged()
    for (const held of this.unconfirmed()) {
      const isGoneForBoth = held.kind === 'tombstone' && this.#unconfirmed.get(held.key)?.kind !== 'live'
      if (isGoneForBoth) this.#unconfirmed.delete(held.key)
      else if (covers(cursor, held)) this.giveUp(held)
    }
    this.#goTo({ scope, cursor })
    this.releaseRevived()
    for (const key of this.#deleted) {
      if (this.#options.hasChange(key) || this.#unconfirmed.has(key)) continue
      invariant(this.live(key) === undefined, 'a device collects only tombstones')
      this.#deleted.delete(key)
      this.#entries.delete(key)
    }
  }

  /** Whether the cursor is silent on this entry: its hash stands for runs that have written nothing for an hour. */
  isOld({ time }: Entry, cursor: WatchCursor | undefined = this.position.cursor): boolean {
    return cursor?.restHash !== undefined && time <= cursor.at - OLD_RUNS
  }

  /** Whether the application sees this entry, and the watch has not shown it. */
  isUnconfirmed(entry: Entry): boolean {
    const { key } = entry
    return this.#entries.get(key) === entry && this.#unconfirmed.has(key) && !this.#options.hasChange(key)
  }

  /** Replaces an unconfirmed entry by what the watch has shown. */
  giveUp(entry: Entry): void {
    const { key, time, origin } = entry
    if (this.#entries.get(key) !== entry || !this.#unconfirmed.has(key)) return
    const shown = this.#unconfirmed.get(key)
    this.#unconfirmed.delete(key)
    this.#set(shown ?? tombstone(key, time, origin))
  }

  /** `undefined` if there is nothing to save. `isLast`: the cursor alone is worth a record. */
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
    const unconfirmed = this.#doubtedKeys()
    this.#owesPosition = unconfirmed?.length !== 0 || this.position.progress || !this.position.cursor ? 'later' : 'no'
    const position = unconfirmed === undefined ? {} : { ...this.position, unconfirmed }
    // Without a position, the next start begins with a `reset`.
    const formerCursor = joinCursors(this.#formerCursor, unconfirmed === undefined ? this.position.cursor : undefined)
    return { record: { frames, isWhole }, contact: { ...contact, position, keepsStaged, formerCursor } }
  }

  /** The keys that the watch must show again after the next start; `undefined` if they are too many for a record. */
  #doubtedKeys(): readonly string[] | undefined {
    if (Math.max(this.#recent.size, this.#unconfirmed.size - this.#staged.size) > UNCONFIRMED_MAX) return undefined
    const unstaged = [...this.#unconfirmed.keys()].filter((key) => !this.#staged.has(key))
    const keys = [...unstaged, ...this.#recent, ...this.#revived.keys()]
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
    this.#formerCursor = records.at(-1)?.contact.formerCursor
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

  #goTo(position: Position): void {
    this.position = position
    this.#recent.clear()
    if (this.#owesPosition === 'later') this.#owesPosition = 'now'
  }

  #set(entry: Entry): void {
    this.#revived.delete(entry.key)
    this.#put(entry)
    // A tab that saves nothing would collect every deleted key.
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

/** Decoded values belong to their bytes, so an application keeps its object when a value comes again. */
function withBytesOf(held: Entry, entry: Entry): Entry {
  if (held.kind !== 'live' || entry.kind !== 'live' || compareBytes(held.value, entry.value) !== 0) return entry
  const { key, time, origin, prior, expiresAt } = entry
  return liveEntry(key, time, origin, held.value, prior, expiresAt)
}

/** Whether the cursor says that it includes this write. */
function covers(cursor: WatchCursor | undefined, { time, origin }: Version): boolean {
  return cursor?.latestWrites.some(([run, latest]) => run === origin && time <= latest) === true
}

/** A cursor that names the writes of both. */
function joinCursors(earlier: WatchCursor | undefined, later: WatchCursor | undefined): WatchCursor | undefined {
  if (earlier === undefined || later === undefined) return earlier ?? later
  const missing = earlier.latestWrites.filter(([origin, time]) => !covers(later, { origin, time }))
  return { ...later, latestWrites: [...new Map([...later.latestWrites, ...missing])] }
}

/** The removal of a value that has expired has the version of the value. */
function isOlder(entry: Entry, held: Entry): boolean {
  const order = compareVersions(entry, held)
  return order < 0 || (order === 0 && held.kind === 'tombstone' && entry.kind === 'live')
}
