/**
 * Keeps the snapshot of a scan alive while its reader makes progress. A node drops a snapshot that nobody has read for
 * 30 s, but a reader may need much longer for one page. So a slow reader requests one entry ahead every few seconds,
 * which nodes of every version count as a read. No timer is involved, so an abandoned scan still expires.
 *
 * Invariant: at most one entry is read ahead for each entry that the reader consumes, so the buffer never exceeds a page.
 */

import type { Clock } from '../../core/ports.ts'

/** Entries that a scan requests at one time. */
export const SCAN_PAGE_ENTRIES = 1_000
/** A reader that consumes an entry this long after the latest reply renews the snapshot. */
const RENEW_MS = 2_000

export interface ScanPage<T> {
  readonly items: readonly T[]
  readonly more: boolean
}

export class ScanPages<T> {
  readonly #read: (limit: number) => Promise<ScanPage<T>>
  readonly #clock: Clock
  #state: { readonly kind: 'open' | 'complete' } | { readonly kind: 'failed'; readonly error: unknown } = {
    kind: 'open',
  }
  #ahead: T[] = []
  #readMs = 0

  /** `read` returns the next entries of the snapshot, at most `limit`. */
  constructor(read: (limit: number) => Promise<ScanPage<T>>, clock: Clock) {
    this.#read = read
    this.#clock = clock
  }

  /** The next page, which may be empty, or `undefined` at the end. An error follows all entries read before it. */
  async next(): Promise<readonly T[] | undefined> {
    if (this.#ahead.length > 0) return this.#ahead.splice(0)
    if (this.#state.kind === 'failed') throw this.#state.error
    return this.#state.kind === 'open' ? this.#readItems(SCAN_PAGE_ENTRIES) : undefined
  }

  /** Check this before each entry, and await `renew` if it is true. */
  get needsRenewal(): boolean {
    return this.#state.kind === 'open' && this.#clock.monoMs() - this.#readMs >= RENEW_MS
  }

  async renew(): Promise<void> {
    try {
      this.#ahead.push(...(await this.#readItems(1)))
    } catch (error) {
      this.#state = { kind: 'failed', error }
    }
  }

  async #readItems(limit: number): Promise<readonly T[]> {
    const { items, more } = await this.#read(limit)
    // Measured from the reply, or on a slow network every entry would need a renewal.
    this.#readMs = this.#clock.monoMs()
    if (!more) this.#state = { kind: 'complete' }
    return items
  }
}
