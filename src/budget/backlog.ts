/** Charges the changes and messages that wait for one client. The budget counts each once, however many clients wait for it. */

import type { Ledger } from './ledger.ts'

/** The overhead of a queued item, and of each reference to it in a client's queue. */
const ITEM_BYTES = 256
const PLACE_BYTES = 96
/** How far one watch or subscriber may fall behind, however large the budget is. */
export const BACKLOG_BYTES_MAX: number = 64 * 1024 * 1024

export class Backlog {
  /** The memory of the items, as if no other client shared them. */
  bytes = 0
  readonly #ledger: Ledger
  /** How often each item is queued. */
  readonly #places = new Map<object, number>()
  #isClosed = false

  constructor(ledger: Ledger) {
    this.#ledger = ledger
  }

  get bytesMax(): number {
    return Math.min(BACKLOG_BYTES_MAX, this.#ledger.size.bytes / 2)
  }

  /** How much may be added without displacing other clients. */
  get roomBytes(): number {
    return Math.min(this.bytesMax, this.#ledger.roomBytes)
  }

  add(item: object, bytes: number): void {
    if (this.#isClosed) return
    const places = this.#places.get(item) ?? 0
    this.#places.set(item, places + 1)
    this.#ledger.backlogBytes += PLACE_BYTES
    this.bytes += PLACE_BYTES
    if (places > 0) return
    this.#ledger.share(item, ITEM_BYTES + bytes)
    this.bytes += ITEM_BYTES + bytes
  }

  /** Takes the same arguments as `add`. */
  remove(item: object, bytes: number): void {
    const places = this.#places.get(item)
    if (places === undefined) return
    this.#ledger.backlogBytes -= PLACE_BYTES
    this.bytes -= PLACE_BYTES
    if (places > 1) {
      this.#places.set(item, places - 1)
      return
    }
    this.#places.delete(item)
    this.#ledger.unshare(item)
    this.bytes -= ITEM_BYTES + bytes
  }

  close(): void {
    for (const [item, places] of this.#places) {
      this.#ledger.backlogBytes -= places * PLACE_BYTES
      this.#ledger.unshare(item)
    }
    this.#places.clear()
    this.bytes = 0
    this.#isClosed = true
  }
}
