/**
 * Keeps the snapshot of a scan alive while its reader makes progress. A node drops a snapshot that nobody has used for
 * 30 s, but a reader may need much longer for one page. So a slow reader renews the snapshot every few seconds. No timer
 * is involved, so an abandoned scan still expires.
 *
 * Invariant: a renewal reads no entry. So it buffers nothing, and losing it cannot change what the scan returns.
 */

import type { Clock } from '../../core/ports.ts'

/** Entries that a scan requests at one time. */
export const SCAN_PAGE_ENTRIES = 1_000
/** A reader that consumes an entry this long after the latest page or renewal renews the snapshot. */
export const RENEW_MS = 2_000

export interface ScanPage<T> {
  readonly items: readonly T[]
  readonly more: boolean
}

export class ScanPages<T> {
  readonly #read: (limit: number) => Promise<ScanPage<T>>
  readonly #clock: Clock
  #hasMore = true
  #usedMs = 0

  /** `read` returns the next entries of the snapshot, at most `limit`. With 0 it renews, as `PageReader.next` does. */
  constructor(read: (limit: number) => Promise<ScanPage<T>>, clock: Clock) {
    this.#read = read
    this.#clock = clock
  }

  /** The next page, which may be empty, or `undefined` at the end. */
  async next(): Promise<readonly T[] | undefined> {
    if (!this.#hasMore) return undefined
    const { items, more } = await this.#read(SCAN_PAGE_ENTRIES)
    this.#usedMs = this.#clock.monoMs()
    this.#hasMore = more
    return items
  }

  /** Check this before each entry, and await `renew` if it is true. */
  get needsRenewal(): boolean {
    return this.#hasMore && this.#clock.monoMs() - this.#usedMs >= RENEW_MS
  }

  /** Does not wait for the node. If the snapshot is gone, the next page reports that. */
  async renew(): Promise<void> {
    this.#usedMs = this.#clock.monoMs()
    await this.#read(0)
  }
}
