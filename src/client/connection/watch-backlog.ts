/**
 * Buffers the events of a watch while its sink is full. It keeps the latest entry of each key in order of change, then
 * `ready`, then the latest cursor.
 *
 * If the reader asks for boundaries, later changes do not replace the entries before the first buffered boundary.
 * Otherwise a slow reader would never reach one.
 */

import { type Entry, entrySize } from '../../core/model/entry.ts'
import type { WatchCursor } from '../../core/state/watch-cursors.ts'
import type { WatchSink } from '../store/byte-store.ts'

/** The maximum number of keys in the backlog of one reader. */
const WATCH_KEYS_WAITING_MAX = 65_536
/** The maximum size of these keys and their values. */
const WATCH_BYTES_WAITING_MAX: number = 64 * 1024 * 1024

/** Items that the sink gets in the order of these fields. */
interface Section {
  readonly entries: Map<string, Entry>
  owesReady: boolean
  endsAtBoundary: boolean
  cursor: WatchCursor | undefined
}

export class WatchBacklog {
  readonly #sink: WatchSink
  /** The items up to the first waiting boundary. */
  #sealed: Section | undefined
  #open = emptySection()
  /** The size of the entries of `#open`. */
  #bytes = 0

  constructor(sink: WatchSink) {
    this.#sink = sink
  }

  get isEmpty(): boolean {
    return this.#sealed === undefined && this.#open.entries.size === 0
  }

  get isFull(): boolean {
    return this.#open.entries.size > WATCH_KEYS_WAITING_MAX || this.#bytes > WATCH_BYTES_WAITING_MAX
  }

  add(entry: Entry): void {
    if (this.isEmpty && !this.#open.owesReady && this.#sink.hasRoom) {
      this.#sink.push(entry)
      return
    }
    this.#remove(this.#open, entry.key)
    this.#open.entries.set(entry.key, entry)
    this.#open.endsAtBoundary = false
    this.#bytes += entrySize(entry)
  }

  ready(): void {
    this.#open.owesReady = true
    this.deliver()
  }

  boundary(): void {
    this.#open.endsAtBoundary = true
    this.deliver()
  }

  /** The cursor covers all entries that were added before it. */
  addCursor(cursor: WatchCursor): void {
    this.#open.cursor = cursor
    this.deliver()
  }

  /** Discards the backlog: the whole state follows. */
  reset(): void {
    this.#sealed = undefined
    this.#beginSection()
    this.#sink.push('reset')
  }

  /** Delivers items until the sink is full. */
  deliver(): void {
    if (this.#sealed !== undefined) {
      const isDelivered = this.#deliverSection(this.#sealed)
      if (!isDelivered) return
      this.#sealed = undefined
    }
    this.#deliverSection(this.#open)
    if (!this.#open.endsAtBoundary) return
    this.#sealed = this.#open
    this.#beginSection()
  }

  /** Returns whether the sink has accepted the whole section. */
  #deliverSection(section: Section): boolean {
    for (const [key, entry] of section.entries) {
      if (!this.#sink.hasRoom) return false
      this.#remove(section, key)
      this.#sink.push(entry)
    }
    const { owesReady, endsAtBoundary, cursor } = section
    section.owesReady = false
    section.endsAtBoundary = false
    section.cursor = undefined
    if (owesReady) this.#sink.push('ready')
    if (endsAtBoundary) this.#sink.boundary?.()
    if (cursor !== undefined) this.#sink.push(cursor)
    return true
  }

  #beginSection(): void {
    this.#open = emptySection()
    this.#bytes = 0
  }

  #remove(section: Section, key: string): void {
    const entry = section.entries.get(key)
    if (entry === undefined) return
    section.entries.delete(key)
    if (section === this.#open) this.#bytes -= entrySize(entry)
  }
}

function emptySection(): Section {
  return { entries: new Map(), owesReady: false, endsAtBoundary: false, cursor: undefined }
}
