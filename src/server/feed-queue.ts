/**
 * The entries that a feed has not sent yet. Changes first wait in a set, where a later change of a key replaces an earlier
 * one. The feed then seals that set into a group, which no later change alters. So a slow watcher reaches the end of each
 * group, however fast the keys change.
 */

import { BACKLOG_BYTES_MAX } from '../budget/backlog.ts'
import type { ConnectionAccount } from '../budget/connection-account.ts'
import { invariant } from '../core/errors.ts'
import { type Entry, entrySize } from '../core/model/entry.ts'
import type { Progress, WatchCursor } from '../core/state/watch-cursors.ts'
import { CollectionEntry, measuredSize, queuedEntry, withValue } from '../core/values/visible-entries.ts'

/** Maximum entries in one call of the sink. */
export const FEED_ENTRIES_MAX = 1_000
/** Size of one part, bytes. One entry may exceed it. */
export const FEED_BYTES_MAX: number = 256 * 1024

/** Limits on the maps, sets and rankings that are copied for a queued group, because copying blocks the event loop. */
const COPIED_ELEMENTS_MAX = 10_000
const COPIED_BYTES_MAX: number = 1024 * 1024

/** The number of waiting keys over all feeds that share this budget. Only the feed that overflows exceeds `max`. */
export interface FeedBudget {
  readonly max: number
  waiting: number
}

/** What the entries of a group are, and what the watcher learns after the last of them. */
export type GroupHeader =
  | { readonly kind: 'changes'; readonly endsAtBoundary: boolean; readonly cursor?: WatchCursor }
  /** The changes since the cursor of a resumed watch. `cursor` is the position after them. */
  | { readonly kind: 'missed'; readonly isReady: boolean; cursor: WatchCursor | undefined }
  | { readonly kind: 'page'; readonly isReady: boolean; readonly progress: Progress | undefined }
  /** Replaces all pages for a watcher of changes only. It has no entries, and the changes begin at `cursor`. */
  | { readonly kind: 'start'; readonly cursor: WatchCursor | undefined }

interface Group {
  readonly header: GroupHeader
  entries: readonly Entry[]
  isCharged: boolean
}

interface Part {
  readonly entries: readonly Entry[]
  /** The last of them as it was queued. A collection may have changed its size since. */
  readonly lastQueued: Entry | undefined
  readonly isLast: boolean
}

export class FeedQueue {
  readonly #budget: FeedBudget
  readonly #account: ConnectionAccount | undefined
  /** The latest waiting change of each key, in the order of these changes. */
  readonly #waiting = new Map<string, Entry>()
  /** The sum of their `heldSize`. */
  #waitingBytes = 0
  /** At most three: changes and the page behind them, and one group with a cursor. */
  #groups: Group[] = []
  /** The number of groups that were ever added. */
  #addedCount = 0
  /** The entries that are charged to the account, because the sink did not accept them immediately. */
  readonly #charged = new Set<Entry>()

  constructor(budget: FeedBudget, account: ConnectionAccount | undefined) {
    this.#budget = budget
    this.#account = account
  }

  get waitingCount(): number {
    return this.#waiting.size
  }

  get nextGroup(): GroupHeader | undefined {
    return this.#groups[0]?.header
  }

  /** The number of the group that contains the latest entry, or will contain it once it is sealed. */
  get endMark(): number {
    return this.#addedCount + (this.#waiting.size > 0 ? 1 : 0)
  }

  /** Whether entries up to this `endMark` remain. */
  holdsUpTo(mark: number): boolean {
    const finishedCount = this.#addedCount - this.#groups.length
    return finishedCount < Math.min(mark, this.endMark)
  }

  get hasCursor(): boolean {
    return this.#groups.some(({ header }) => header.kind === 'changes' && header.cursor !== undefined)
  }

  /** The size of the waiting changes as a fraction of its limit. */
  get bytesShare(): number {
    return this.#waitingBytes / (this.#account?.backlog.bytesMax ?? BACKLOG_BYTES_MAX)
  }

  /** The share of the tighter limit, keys or bytes. Above 1, the feed overflows. */
  get share(): number {
    return Math.max(this.#budget.waiting / this.#budget.max, this.bytesShare)
  }

  /** The estimated size of the next part of changes. */
  get nextPartBytes(): number {
    const sealed = this.#groups[0]?.entries
    const [first] = sealed ?? this.#waiting.values()
    const bytes = sealed === undefined ? this.#waitingBytes : totalSize(sealed.slice(0, FEED_ENTRIES_MAX))
    return Math.max(first === undefined ? 0 : measuredSize(first), Math.min(bytes, FEED_BYTES_MAX))
  }

  addChange(entry: Entry): void {
    const former = this.#waiting.get(entry.key)
    if (former === undefined) this.#budget.waiting++
    else {
      // The key moves to the end, so that the map stays in the order of the changes.
      this.#waiting.delete(entry.key)
      this.#waitingBytes -= heldSize(former)
      this.#discharge(former)
    }
    this.#waiting.set(entry.key, entry)
    this.#waitingBytes += heldSize(entry)
  }

  /** Turns the waiting changes into a group. */
  seal(header: GroupHeader): void {
    this.addGroup(header, [...this.#waiting.values()])
    this.#clearWaiting()
  }

  addGroup(header: GroupHeader, entries: readonly Entry[]): void {
    this.#addedCount++
    this.#groups.push({ header, entries, isCharged: false })
  }

  /** Dequeues the first entries of the next group, and removes the group once it is empty. */
  takePart(bytesMax: number): Part {
    const [group] = this.#groups
    invariant(group !== undefined, 'a part is taken from a group')
    const entries = firstPart(group.entries, bytesMax)
    if (this.#charged.size > 0) for (const entry of group.entries.slice(0, entries.length)) this.#discharge(entry)
    const lastQueued = group.entries[entries.length - 1]
    const isLast = entries.length === group.entries.length
    if (isLast) this.#groups.shift()
    else group.entries = group.entries.slice(entries.length)
    return { entries, lastQueued, isLast }
  }

  /** Charges the account for the groups that remain, and for those of these changes that still wait. */
  chargeUnsent(changes: readonly Entry[]): void {
    if (this.#groups.length + this.#waiting.size === 0) return
    const formerCount = this.#charged.size
    for (const group of this.#groups) {
      if (group.isCharged) continue
      group.isCharged = true
      // The values of a page still point into the store.
      if (group.header.kind === 'page') group.entries = group.entries.map(queuedEntry)
      else group.entries = this.#withCopiedCollections(group.entries)
      for (const entry of group.entries) this.#charge(entry)
    }
    for (const entry of changes) if (this.#waiting.get(entry.key) === entry) this.#charge(entry)
    if (this.#charged.size > formerCount) this.#account?.update()
  }

  clear(): void {
    this.#clearWaiting()
    this.#groups = []
    for (const entry of this.#charged) this.#discharge(entry)
  }

  /** Copies collections, because their JSON is built lazily and could otherwise include part of a later batch. */
  #withCopiedCollections(entries: readonly Entry[]): readonly Entry[] {
    let elementsLeft = COPIED_ELEMENTS_MAX
    let bytesLeft = Math.min(COPIED_BYTES_MAX, this.#account?.backlog.roomBytes ?? COPIED_BYTES_MAX)
    return entries.map((entry) => {
      if (!(entry instanceof CollectionEntry) || entry.size > elementsLeft || bytesLeft <= 0) return entry
      elementsLeft -= entry.size
      bytesLeft -= entrySize(entry)
      if (bytesLeft < 0) return entry
      this.#discharge(entry)
      return withValue(entry)
    })
  }

  #clearWaiting(): void {
    this.#budget.waiting -= this.#waiting.size
    this.#waiting.clear()
    this.#waitingBytes = 0
  }

  #charge(entry: Entry): void {
    if (this.#account === undefined || this.#charged.has(entry)) return
    this.#charged.add(entry)
    this.#account.backlog.add(entry, heldSize(entry))
  }

  #discharge(entry: Entry): void {
    if (this.#charged.delete(entry)) this.#account?.backlog.remove(entry, heldSize(entry))
  }
}

/** The memory of a queued entry. A collection counts only its key, because its JSON is built when it is sent. */
function heldSize(entry: Entry): number {
  return entry instanceof CollectionEntry ? entry.key.length : entrySize(entry)
}

export function totalSize(entries: readonly Entry[]): number {
  return entries.reduce((bytes, entry) => bytes + heldSize(entry), 0)
}

/** Builds the JSON of collections, but stops at `bytesMax`. */
export function isLargerThan(entries: readonly Entry[], bytesMax: number): boolean {
  let bytes = 0
  for (const entry of entries) {
    bytes += measuredSize(entry)
    if (bytes > bytesMax) return true
  }
  return false
}

/** The first entries, as many as one call of the sink may carry. A large entry does not delay those before it. */
export function firstPart(all: readonly Entry[], bytesMax: number): readonly Entry[] {
  const entries: Entry[] = []
  let bytes = 0
  for (const entry of all) {
    bytes += entrySize(entry)
    if (entries.length >= FEED_ENTRIES_MAX || (entries.length > 0 && bytes > bytesMax)) break
    entries.push(withValue(entry))
  }
  return entries
}
