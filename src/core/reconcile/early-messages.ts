/**
 * Defers the messages of exchanges for which the store is not ready. Replies wait while it merges another commit.
 * Messages that make a reconciliation take a snapshot wait while the store's sketch has many pending updates, because
 * applying them all in one step would block the node. To its exchange, such a message merely appears to arrive later.
 */

import type { OriginId } from '../model/origin.ts'
import type { Piece } from '../protocol/message.ts'
import type { ReconcileBody } from '../protocol/reconcile-message.ts'
import type { Store } from '../store/store.ts'

export interface Received {
  readonly from: string
  /** The current run of `from`. */
  readonly run: OriginId
  readonly body: ReconcileBody | Piece
}

/** Well above the windows of all exchanges. A further reply is dropped, and its requester asks again. */
const REPLIES_MAX = 4_096

export class EarlyMessages {
  readonly #store: Store
  /** The latest request of each peer. */
  readonly #requests = new Map<string, Received>()
  /** In the order of their arrival. */
  #replies: Received[] = []

  constructor(store: Store) {
    this.#store = store
  }

  /** Whether messages wait for background work. */
  get isBusy(): boolean {
    return this.#requests.size > 0 || this.holdsReplies
  }

  get holdsReplies(): boolean {
    return this.#replies.length > 0
  }

  /** Defers a message if necessary. Returns false if the caller can process it now. */
  hold(received: Received): boolean {
    if ('responder' in received.body) {
      if (!this.holdsReplies && this.#isReadyFor(received)) return false
      if (this.#replies.length < REPLIES_MAX) this.#replies.push(received)
    } else {
      if (this.#isReadyFor(received)) return false
      this.#requests.set(received.from, received)
    }
    return true
  }

  /** Does a slice of the work. Returns a message that the caller can process now. */
  runBackgroundWork(): Received | undefined {
    const [request] = this.#requests.values()
    if (request !== undefined && this.#isReadyFor(request)) {
      this.#requests.delete(request.from)
      return request
    }
    const [reply] = this.#replies
    return reply !== undefined && this.#isReadyFor(reply) ? this.#replies.shift() : undefined
  }

  /** Applies a slice of the sketch's pending updates if the message needs that. */
  #isReadyFor({ body }: Received): boolean {
    if ('responder' in body && this.#store.isApplying) return false
    const needsSnapshot = (body.kind === 'cellsRequest' || body.kind === 'cellsReply') && body.from === 0
    return !needsSnapshot || !this.#store.summary.prepare()
  }

  forgetPeer(peer: string): void {
    this.#requests.delete(peer)
    this.#replies = this.#replies.filter(({ from }) => from !== peer)
  }
}
