/**
 * Queues the garbage of cache keys separately from all other garbage. A full cache is collected many times a second,
 * and those collections must not visit the other rows.
 */

import { invariant } from '../errors.ts'
import { isEvictable } from '../model/cache-keys.ts'
import type { Collection } from '../model/collection.ts'
import { collectableFrom } from '../model/entry.ts'
import { CollectionQueue, type QueuedRows } from './collection-queue.ts'
import type { EntryRecords } from './table/entry-records.ts'
import { RowSet } from './table/row-set.ts'

interface Rows extends Pick<QueuedRows, 'heldSince' | 'spare'> {
  /** The bytes that `countGarbage` has added for the current entry of the row. */
  garbageBytes(row: number): number
}

export class CollectionQueues {
  /** The memory of all tombstones and expired values, and of those at cache keys. Read-only for other classes. */
  garbageBytes = 0
  cacheGarbageBytes = 0
  readonly #records: EntryRecords
  readonly #rows: Rows
  #cachePrefixes: readonly string[] = []
  /** The rows whose latest `add` went to `#cache`. */
  readonly #cacheRows = new RowSet()
  readonly #cache: CollectionQueue = this.#newQueue(true)
  readonly #others: CollectionQueue = this.#newQueue(false)

  constructor(records: EntryRecords, rows: Rows) {
    this.#records = records
    this.#rows = rows
  }

  get count(): number {
    return this.#cache.count + this.#others.count
  }

  get isRunning(): boolean {
    return this.#cache.isRunning || this.#others.isRunning
  }

  /** The least floor at which an entry may be collected. */
  get oldest(): number {
    return Math.min(this.#cache.oldest, this.#others.oldest)
  }

  get oldestOfCache(): number {
    return this.#cache.oldest
  }

  /** Scans all rows if the prefixes change, which happens only while a log is replayed. */
  setCachePrefixes(prefixes: readonly string[]): void {
    const present = this.#cachePrefixes
    if (prefixes.length === present.length && prefixes.every((prefix, at) => prefix === present[at])) return
    invariant(!this.isRunning, 'the prefixes of the cache change between collections')
    this.#cachePrefixes = prefixes
    for (let row = 0; row < this.#records.rowsEnd; row++) {
      const at = this.#endOf(row)
      if (at === Number.POSITIVE_INFINITY) continue
      const bytes = this.#rows.garbageBytes(row)
      this.countGarbage(row, -bytes)
      this.remove(row)
      this.add(row, at, true)
      this.countGarbage(row, bytes)
    }
  }

  /** Queues a row whose new entry ends at `at`. `hasItem` means that its previous entry ended at the same time. */
  add(row: number, at: number, hasItem: boolean): void {
    const formerQueue = this.#queueOf(row)
    if (isEvictableRow(this.#cachePrefixes, this.#records, row)) this.#cacheRows.add(row)
    else this.#cacheRows.delete(row)
    const queue = this.#queueOf(row)
    queue.add(row, at, hasItem && queue === formerQueue)
  }

  /** Call this before the entry of a queued row is replaced or dropped. */
  remove(row: number): void {
    this.#queueOf(row).remove(row)
  }

  /** Accounts for a queued row that has become garbage or, with negative `bytes`, is no longer garbage. */
  countGarbage(row: number, bytes: number): void {
    this.garbageBytes += bytes
    if (this.#cacheRows.has(row)) this.cacheGarbageBytes += bytes
  }

  hasWorkFor(collection: Collection): boolean {
    if (this.#cache.hasWorkFor(collection)) return true
    return collection.cachePrefixes === undefined && this.#others.hasWorkFor(collection)
  }

  start(collection: Collection): void {
    if (collection.cachePrefixes === undefined) this.#others.start(collection)
    else this.setCachePrefixes(collection.cachePrefixes)
    this.#cache.start(collection)
  }

  /** Whether the running collection will drop the entry of this row, which ends at `at`. */
  willDrop(row: number, at: number): boolean {
    return this.#queueOf(row).willDrop(row, at)
  }

  /** Examines up to `max` rows of each queue, and passes those that are due to `drop`. */
  advance(max: number, drop: (row: number) => void): void {
    this.#cache.advance(max, drop)
    this.#others.advance(max, drop)
  }

  /** Whether the entry of a queued row belongs to the cache. */
  isCached(row: number): boolean {
    return this.#cacheRows.has(row)
  }

  #newQueue(isCache: boolean): CollectionQueue {
    return new CollectionQueue({
      endsAt: (row, at) => this.#cacheRows.has(row) === isCache && this.#endOf(row) === at,
      heldSince: (row) => this.#rows.heldSince(row),
      spare: (row, makesStub) => this.#rows.spare(row, makesStub),
    })
  }

  #queueOf(row: number): CollectionQueue {
    return this.#cacheRows.has(row) ? this.#cache : this.#others
  }

  #endOf(row: number): number {
    return this.#records.isUsed(row) ? collectableFrom(this.#records.headAt(row)) : Number.POSITIVE_INFINITY
  }
}

/** `isEvictable` for the entry of a row. */
export function isEvictableRow(cachePrefixes: readonly string[], records: EntryRecords, row: number): boolean {
  if (cachePrefixes.length === 0) return false
  return isEvictable(cachePrefixes, { key: records.keyAt(row), isAgreed: records.headAt(row).isAgreed })
}
