/**
 * Queues the rows of tombstones and expiring values by their *end*: the time from which they may be collected. A
 * collection affects merges immediately, but drops its rows in slices. What it drops depends only on the `Collection`
 * and on the entries at its start, so a replay of the log drops the same entries.
 */

import { invariant } from '../errors.ts'
import { type Collection, collectionUpTo, isDue, isSpared } from '../model/collection.ts'
import { DeadlineHeap } from './indexes/deadline-heap.ts'

export interface QueuedRows {
  /** Whether the row still has an entry that ends at this time. Items in the queue may be stale. */
  endsAt(row: number, at: number): boolean
  heldSince(row: number): number
  /** Called for each row that a collection spares. Returns whether it still has bytes that a stub would free. */
  spare(row: number, makesStub: boolean): boolean
}

export class CollectionQueue {
  readonly #rows: QueuedRows
  readonly #waiting = new DeadlineHeap()
  /** The heaps that a collection reads: `#waiting`, and previously spared rows that must be examined again. */
  #sources: DeadlineHeap[] = [this.#waiting]
  /** Rows that were due, but that the collection `#sparedFor` has spared. */
  #spared = new DeadlineHeap()
  #sparedFor = collectionUpTo(0)
  /** Whether `#spared` may have values that are no stubs yet. */
  #sparesValues = false
  /** The number of rows with a tombstone or an expiring value. */
  #count = 0
  #running: Collection | undefined
  /** Rows that received a due entry after the running collection started, which therefore skips them. */
  readonly #arrivedSince = new Set<number>()
  #skipped: (readonly [at: number, row: number])[] = []

  constructor(rows: QueuedRows) {
    this.#rows = rows
  }

  get count(): number {
    return this.#count
  }

  get isRunning(): boolean {
    return this.#running !== undefined
  }

  /** The least floor at which an entry may be collected. */
  get oldest(): number {
    return Math.min(this.#earliestSource.peekAt(), this.#spared.peekAt())
  }

  /** Whether this collection has rows to examine. */
  hasWorkFor(collection: Collection): boolean {
    const oldest = this.#sparesLess(collection) ? this.oldest : this.#earliestSource.peekAt()
    return oldest <= collection.floor
  }

  /**
   * Queues a row whose new entry ends at `at`. With `hasItem`, the previous entry's item has that time and is reused.
   */
  add(row: number, at: number, hasItem: boolean): void {
    this.#count++
    if (at <= (this.#running?.floor ?? -1)) this.#arrivedSince.add(row)
    if (!hasItem) this.#waiting.add(at, row)
  }

  /** Call this before the entry of a queued row is replaced or dropped. */
  remove(row: number): void {
    this.#count--
    this.#arrivedSince.delete(row)
    for (const heap of this.#sources) heap.prune(this.#count, this.#rows.endsAt)
    // A spared key may be rewritten and deleted many times while the member is absent, each time leaving a stale item.
    this.#spared.prune(this.#count, this.#rows.endsAt)
  }

  start(collection: Collection): void {
    invariant(this.#running === undefined, 'a collection starts when the former one is done')
    if (this.#sparesLess(collection) && this.#spared.size > 0) {
      this.#sources.push(this.#spared)
      this.#spared = new DeadlineHeap()
      this.#sparesValues = false
    }
    this.#sparedFor = collection
    if (this.hasWorkFor(collection)) this.#running = collection
  }

  /** Whether the running collection will drop the entry of this row, which ends at `at`. */
  willDrop(row: number, at: number): boolean {
    if (this.#running === undefined || at > this.#running.floor || this.#arrivedSince.has(row)) return false
    return isDue(this.#running, at, this.#rows.heldSince(row))
  }

  /** Examines up to `max` rows of the running collection, and passes those that are due to `drop`. */
  advance(max: number, drop: (row: number) => void): void {
    for (let taken = 0; taken < max && this.#running !== undefined; taken++) {
      const source = this.#earliestSource
      const at = source.peekAt()
      const row = at <= this.#running.floor ? source.take() : undefined
      if (row === undefined) this.#finish()
      else if (!this.#rows.endsAt(row, at)) continue
      else if (this.#arrivedSince.has(row)) this.#skipped.push([at, row])
      else if (isSpared(this.#running, at, this.#rows.heldSince(row))) this.#spare(row, at, this.#running)
      else drop(row)
    }
  }

  #spare(row: number, at: number, { makesStubs }: Collection): void {
    this.#spared.add(at, row)
    const hasValue = this.#rows.spare(row, makesStubs === true)
    this.#sparesValues ||= hasValue
  }

  #finish(): void {
    this.#running = undefined
    this.#arrivedSince.clear()
    for (const [at, row] of this.#skipped) this.#waiting.add(at, row)
    this.#skipped = []
    this.#sources = this.#sources.filter((heap) => heap === this.#waiting || heap.size > 0)
  }

  #sparesLess({ cuts, slack, makesStubs }: Collection): boolean {
    if (makesStubs && this.#sparesValues) return true
    const former = this.#sparedFor
    return former.cuts.some((cut) => !cuts.includes(cut) || slack < former.slack)
  }

  get #earliestSource(): DeadlineHeap {
    let earliest = this.#waiting
    for (const heap of this.#sources) if (heap.peekAt() < earliest.peekAt()) earliest = heap
    return earliest
  }
}
