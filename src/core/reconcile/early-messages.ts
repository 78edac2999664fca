/**
 * Defers the messages that make a reconciliation take a snapshot, while the store's sketch has many pending updates.
 * Applying them all in one step would block the node. To the reconciliation, such a message merely appears to arrive
 * later.
 */

import type { OriginId } from '../model/origin.ts'
import type { ReconcileBody } from '../protocol/reconcile-message.ts'
import type { Store } from '../store/store.ts'

interface Received {
  readonly from: string
  /** The current run of `from`. */
  readonly run: OriginId
  readonly body: ReconcileBody
}

export class EarlyMessages {
  readonly #store: Store
  /** The latest request and the latest reply of each peer. */
  readonly #held = new Map<string, Received>()

  constructor(store: Store) {
    this.#store = store
  }

  /** Whether messages wait for background work. */
  get isBusy(): boolean {
    return this.#held.size > 0
  }

  /**
   * Defers a message if it needs a snapshot and the sketch is not ready. Returns false if the caller can process it
   * now.
   */
  hold(received: Received): boolean {
    const { from, body } = received
    const needsSnapshot = (body.kind === 'cellsRequest' || body.kind === 'cellsReply') && body.from === 0
    if (!needsSnapshot || !this.#store.summary.prepare()) return false
    this.#held.set(`${body.kind} ${from}`, received)
    return true
  }

  /** Does a slice of the work. Returns the messages that the caller can process now. */
  runBackgroundWork(): readonly Received[] {
    if (!this.isBusy || this.#store.summary.prepare()) return []
    const ready = [...this.#held.values()]
    this.#held.clear()
    return ready
  }

  forgetPeer(peer: string): void {
    for (const [name, { from }] of this.#held) if (from === peer) this.#held.delete(name)
  }
}
