/**
 * The entries that the nodes have shown. An entry stays until a node that has received it shows another one, or none. So a
 * node that is behind, or has lost writes, removes nothing from the device.
 *
 * Entries are saved in the form in which nodes send them, in records that also say how far the watch has come.
 */

import { type HearsayError, invalidArgument } from '../core/errors.ts'
import {
  compareBytes,
  compareVersions,
  type Entry,
  entrySize,
  type LiveEntry,
  liveEntry,
  tombstone,
} from '../core/model/entry.ts'
import { OLD_RUNS, type Progress, type WatchCursor } from '../core/state/watch-cursors.ts'
import { decodeNodeFrame } from '../wire/client/codec.ts'
import { packEvents } from '../wire/client/reply-codec.ts'
import { packFrame } from '../wire/encoding/frame-writer.ts'
import type { Contact, EntriesRecord, Position } from './storage/device-storage.ts'
import { PIECE_KEY } from './yjs-parts.ts'

/** Entries of one frame take about this many bytes. */
const FRAME_BYTES = 1024 * 1024
/** Memory that a key takes beside its text and its value, bytes. */
const KEY_BYTES = 200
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
  /**
   * The tombstones of Yjs pieces that wait for the next cursor, by key. A watch may show the deletes of a compaction before the
   * update that replaces them, and only a cursor proves that both have arrived (see `neverLess` in `adapters/yjs/README.md`).
   */
  readonly #deferredDeletes = new Map<string, Entry>()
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

  isDeleteDeferred(key: string): boolean {
    return this.#deferredDeletes.has(key)
  }

  checkFull(): boolean {
    if (this.isFull || this.#bytes <= this.#options.bytesMax) return this.isFull
    this.isFull = true
    this.#options.full(invalidArgument(`the mirror has grown beyond bytesMax, ${this.#options.bytesMax}`))
    return true
  }

  /** A watch begins at the position, and shows again what lies behind it. */
  resume(): void {
    for (const key of this.#recent) {
      this.#expected.add(key)
      if (!this.#unconfirmed.has(key)) this.#unconfirmed.set(key, undefined)
    }
    this.#recent.clear()
  }

  /** The watch has not shown again what lay behind its position. Only the whole state tells what the node has instead. */
  get needsReset(): boolean {
    return this.#expected.size > 0
  }

  /** The whole state of the keys with this prefix follows. */
  reset(prefix: string): void {
    this.position = {}
    for (const key of this.#entries.keys()) if (key.startsWith(prefix)) this.#unconfirmed.set(key, undefined)
    for (const key of this.#expected) if (key.startsWith(prefix)) this.#expected.delete(key)
    for (const key of this.#deferredDeletes.keys()) if (key.startsWith(prefix)) this.#deferredDeletes.delete(key)
  }

  /** Takes an event of the watch. */
  watched(entry: Entry): void {
    const { key } = entry
    const held = this.#entries.get(key)
    this.#expected.delete(key)
    // The rule `noStepBack`: only a cursor tells whether the node has received the newer entry.
    if (this.#unconfirmed.has(key) && held !== undefined && isOlder(entry, held)) this.#unconfirmed.set(key, entry)
    else {
      this.#unconfirmed.delete(key)
      this.#recent.add(key)
      const deletesPiece = entry.kind === 'tombstone' && held?.kind === 'live' && PIECE_KEY.test(key)
      if (deletesPiece) this.#deferredDeletes.set(key, entry)
      else this.#set(entry)
    }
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
    for (const deferred of this.#deferredDeletes.values()) {
      this.#unconfirmed.delete(deferred.key)
      this.#set(deferred)
    }
    for (const held of this.unconfirmed()) {
      const isGoneForBoth = held.kind === 'tombstone' && this.#unconfirmed.get(held.key)?.kind !== 'live'
      if (isGoneForBoth) this.#unconfirmed.delete(held.key)
      else if (covers(cursor, held)) this.giveUp(held)
    }
    this.#goTo({ scope, cursor })
    for (const key of this.#deleted) {
      if (this.#options.hasChange(key) || this.#unconfirmed.has(key)) continue
      this.#deleted.delete(key)
      this.#entries.delete(key)
    }
  }

  /** Whether the cursor is silent on this entry: its hash stands for runs that have written nothing for an hour. */
  isOld({ time }: Entry): boolean {
    const { cursor } = this.position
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
    if (!isWhole && !isLast && this.#unsaved.size === 0 && this.#owesPosition !== 'now') return undefined
    // The rule `oneStep`: a position is saved with all entries before it.
    const frames = toFrames(isWhole ? this.all() : [...this.#unsaved.values()])
    this.mustSaveAll = false
    this.#unsaved.clear()
    // A deferred delete is not saved, so the next start has to ask for its key again.
    const doubts = this.#unconfirmed.size + this.#recent.size + this.#deferredDeletes.size
    this.#owesPosition = doubts > 0 || this.position.progress || !this.position.cursor ? 'later' : 'no'
    const doubted = (): string[] => [...this.#unconfirmed.keys(), ...this.#recent, ...this.#deferredDeletes.keys()]
    const position = doubts > UNCONFIRMED_MAX ? {} : { ...this.position, unconfirmed: doubted() }
    return { record: { frames, isWhole }, contact: { ...contact, position } }
  }

  /** Replaces all entries by saved ones. Format 1 has its cursor among the frames. */
  restore(records: readonly EntriesRecord[]): void {
    const position = records.at(-1)?.contact.position
    const former = [...this.#entries.keys()]
    for (const all of [this.#entries, this.#deleted, this.#unconfirmed, this.#recent, this.#expected, this.#unsaved])
      all.clear()
    this.#deferredDeletes.clear()
    this.#bytes = 0
    this.position = {}
    this.mustSaveAll = position === undefined
    for (const message of records.flatMap(({ record }) => record.frames.flatMap(decodeNodeFrame))) {
      if (message.kind === 'cursor') this.position = { cursor: message.cursor }
      else if (message.kind === 'events') for (const entry of message.entries) this.#put(entry)
    }
    this.position = position ?? this.position
    for (const key of position?.unconfirmed ?? []) this.#recent.add(key)
    for (const key of [...former, ...this.#entries.keys()]) this.#options.changed(key)
  }

  #goTo(position: Position): void {
    this.position = position
    this.#recent.clear()
    if (this.#owesPosition === 'later') this.#owesPosition = 'now'
  }

  #set(entry: Entry): void {
    this.#deferredDeletes.delete(entry.key)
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
function covers(cursor: WatchCursor | undefined, { time, origin }: Entry): boolean {
  return cursor?.latestWrites.some(([run, latest]) => run === origin && time <= latest) === true
}

/** The removal of a value that has expired has the version of the value. */
function isOlder(entry: Entry, held: Entry): boolean {
  const order = compareVersions(entry, held)
  return order < 0 || (order === 0 && held.kind === 'tombstone' && entry.kind === 'live')
}

function sizeOf(entry: Entry | undefined): number {
  return entry?.kind === 'live' ? entrySize(entry) + KEY_BYTES : 0
}

function toFrames(entries: readonly Entry[]): readonly Uint8Array[] {
  const frames: Uint8Array[] = []
  let to = 0
  do {
    const from = to
    for (let bytes = 0; to < entries.length && bytes < FRAME_BYTES; to++) bytes += sizeOf(entries[to]) || KEY_BYTES
    const events = packEvents({ kind: 'events', id: 1, ready: true, reset: false, entries: entries.slice(from, to) })
    frames.push(packFrame(events))
  } while (to < entries.length)
  return frames
}
