/**
 * The entries that a version vector did not cover at one instant, read once while writes continue. A cursor walks the
 * store's index by origin, so an unchanged entry costs no memory. An unread entry is copied when it changes, and copies
 * are read first. They therefore accumulate only while the store is written faster than the snapshot is read.
 */

import { type Entry, type EntryHead, encodedSize } from '../model/entry.ts'
import type { OriginId } from '../model/origin.ts'
import type { VersionVector } from '../model/version-vector.ts'
import { DeadlineHeap } from './indexes/deadline-heap.ts'
import type { OriginIndex } from './indexes/origin-index.ts'
import type { Snapshot } from './store-snapshot.ts'
import { EntryRecords } from './table/entry-records.ts'
import { RowSet } from './table/row-set.ts'

export interface PullSnapshotOptions {
  /** Must not change while the snapshot is read. */
  readonly seen: Pick<VersionVector, 'get'>
  /** Includes each origin with an entry that `seen` does not cover, once. By default all origins are searched. */
  readonly origins?: Iterable<OriginId>
  /** Whether there is memory for a copy of this entry. If not, the reader gets the entry that has replaced it. */
  mayCopy(entry: Entry): boolean
}

/** The unread entries of an origin have times in (`readUpTo`, `lastTime`]. */
interface OriginCursor {
  readonly origin: OriginId
  readUpTo: number
  lastTime: number
}

/** The entries of one `take`. */
class Batch {
  readonly entries: Entry[] = []
  #bytesLeft: number

  constructor(bytesMax: number) {
    this.#bytesLeft = bytesMax
  }

  get isFull(): boolean {
    return this.#bytesLeft <= 0
  }

  add(entry: Entry): void {
    this.entries.push(entry)
    this.#bytesLeft -= encodedSize(entry)
  }
}

export class PullSnapshot implements Snapshot {
  readonly #records: EntryRecords
  readonly #index: OriginIndex
  readonly #seen: PullSnapshotOptions['seen']
  readonly #mayCopy: PullSnapshotOptions['mayCopy']
  readonly #cursorOf = new Map<OriginId, OriginCursor>()
  readonly #cursors: readonly OriginCursor[]
  /**
   * The indexes of the unfinished cursors, by time. The oldest entries are read first, since they are evicted first.
   */
  readonly #unfinished = new DeadlineHeap()
  /** Rows that a cursor has yet to reach, but whose entries arrived after the snapshot was taken. */
  readonly #lateRows = new RowSet()
  /** Rows whose unread entry was replaced without a copy. */
  readonly #replacedRows = new RowSet()
  readonly #copies: EntryRecords
  readonly #copyRows: number[] = []

  constructor(records: EntryRecords, index: OriginIndex, { seen, origins, mayCopy }: PullSnapshotOptions) {
    this.#records = records
    this.#copies = new EntryRecords(records.allocateChunk)
    this.#index = index
    this.#seen = seen
    this.#mayCopy = mayCopy
    for (const origin of origins ?? index.origins) {
      const cursor = { origin, readUpTo: seen.get(origin), lastTime: index.lastTimeOf(origin) }
      if (cursor.readUpTo >= cursor.lastTime) continue
      this.#unfinished.add(cursor.readUpTo, this.#cursorOf.size)
      this.#cursorOf.set(origin, cursor)
    }
    this.#cursors = [...this.#cursorOf.values()]
  }

  get memoryBytes(): number {
    return this.#copies.liveBytes
  }

  get isDone(): boolean {
    return this.#copyRows.length + this.#replacedRows.size + this.#unfinished.size === 0
  }

  note(row: number, former: EntryHead | undefined, next: EntryHead | undefined): void {
    const wasLate = this.#lateRows.delete(row)
    if (this.#isAheadOfCursor(next)) this.#lateRows.add(row)
    const isUnread = this.#replacedRows.has(row) || (!wasLate && this.#isAheadOfCursor(former))
    if (!isUnread) return
    const entry = this.#records.borrowAt(row)
    // The rule `successor`. A dropped entry has no successor and is always copied, since the reader may have an older
    // value of its key. The same holds if a stub replaces it, which not every reader can receive.
    if (next !== undefined && !next.isStub && !this.#mayCopy(entry)) {
      this.#replacedRows.add(row)
      return
    }
    this.#replacedRows.delete(row)
    if (this.#isUnseen(entry)) this.#copyRows.push(this.#copies.add(entry))
  }

  /**
   * Reads more entries, ending with the one that reaches `bytesMax`. No key is returned twice. The values are borrowed.
   */
  take(bytesMax: number, first: 'oldest' | 'newest' = 'oldest'): readonly Entry[] {
    const batch = new Batch(bytesMax)
    // The rule `copiesFirst`.
    this.#takeCopies(batch)
    this.#takeSuccessors(batch)
    if (first === 'newest') this.#takeNewest(batch)
    while (!batch.isFull && this.#unfinished.size > 0) this.#advanceOldestCursor(batch)
    return batch.entries
  }

  /** A successor may be a write that the reader already has. */
  #isUnseen({ origin, time }: EntryHead): boolean {
    return time > this.#seen.get(origin)
  }

  #isAheadOfCursor(entry: EntryHead | undefined): boolean {
    if (entry === undefined) return false
    const cursor = this.#cursorOf.get(entry.origin)
    return cursor !== undefined && entry.time > cursor.readUpTo && entry.time <= cursor.lastTime
  }

  #takeCopies(batch: Batch): void {
    while (!batch.isFull) {
      const copy = this.#copyRows.pop()
      if (copy === undefined) return
      batch.add(this.#copies.borrowAt(copy))
      this.#copies.free(copy)
    }
  }

  #takeSuccessors(batch: Batch): void {
    let row = 0
    while (!batch.isFull && this.#replacedRows.size > 0) {
      row = this.#replacedRows.takeFrom(row)
      const successor = this.#records.borrowAt(row)
      if (this.#isUnseen(successor)) batch.add(successor)
    }
  }

  /** Reads backwards from the end of the origin with the newest unread entry. */
  #takeNewest(batch: Batch): void {
    const unread = this.#cursors.filter(({ readUpTo, lastTime }) => readUpTo < lastTime)
    if (unread.length === 0) return
    const cursor = unread.reduce((newest, other) => (other.lastTime > newest.lastTime ? other : newest))
    let previousTime = Number.POSITIVE_INFINITY
    let lastUnreadTime = cursor.readUpTo
    this.#index.walkDownFrom(cursor.origin, cursor.lastTime, (row) => {
      const time = this.#records.timeAt(row)
      if (time <= cursor.readUpTo) return false
      if (batch.isFull && time < previousTime) {
        lastUnreadTime = time
        return false
      }
      previousTime = time
      if (!this.#lateRows.has(row)) batch.add(this.#records.borrowAt(row))
      return true
    })
    cursor.lastTime = lastUnreadTime
  }

  #advanceOldestCursor(batch: Batch): void {
    const number = this.#unfinished.take() ?? -1
    const cursor = this.#cursors[number]
    if (cursor === undefined) return
    this.#index.walkAbove(cursor.origin, cursor.readUpTo, (row) => {
      const time = this.#records.timeAt(row)
      if (time > cursor.lastTime) return false
      // A cloned process can give two entries one version, and the cursor cannot stop between them.
      if (batch.isFull && time > cursor.readUpTo) {
        this.#unfinished.add(time, number)
        return false
      }
      cursor.readUpTo = time
      if (!this.#lateRows.has(row)) batch.add(this.#records.borrowAt(row))
      return true
    })
  }
}
