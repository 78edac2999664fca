/**
 * A starting node serves no client with a token until it has the revocations of every member that it has reached. That
 * normally takes one round trip, and ends before the node serves at all. Once the node has served tokens, the gate stays
 * open, because a new link must not interrupt the clients of a healthy node.
 *
 * A node that refuses this one counts as reached: the cluster is running, and may have revoked tokens.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import type { RevocationExchange } from '../sync/revocation-exchange.ts'
import type { Readiness } from './readiness.ts'

interface Progress {
  readonly isServing: boolean
  readonly isReady: boolean
  readonly readiness: Readiness
}

export class TokenGate {
  readonly #context: ReplicaContext
  readonly #revocations: RevocationExchange
  /** Peer → when its link was last seen open, in monotonic ms. */
  readonly #awaited = new Map<string, number>()
  #isRefused = false
  #staysOpen = false

  constructor(context: ReplicaContext, revocations: RevocationExchange) {
    this.#context = context
    this.#revocations = revocations
  }

  get isClosed(): boolean {
    return this.#isRefused || this.#awaited.size > 0
  }

  linked(peer: string, nowMs: number): void {
    if (!this.#staysOpen) this.#awaited.set(peer, nowMs)
  }

  /** Called after each step. */
  settle({ isServing, isReady, readiness }: Progress, nowMs: number): void {
    if (this.#staysOpen) return
    this.#isRefused = this.#context.seeds.isRefusedByNode(nowMs)
    for (const [peer, linkedMs] of this.#awaited) {
      // A catch-up includes the peer's revocations.
      const hasCaughtUp = isReady || readiness.hasCaughtUpWith(peer)
      const isAwaited = this.#revocations.isBehind(peer) || (!hasCaughtUp && this.#mayHaveMore(peer, nowMs - linkedMs))
      if (!isAwaited) this.#awaited.delete(peer)
      else if (this.#context.linked.has(peer)) this.#awaited.set(peer, nowMs)
    }
    this.#staysOpen = isServing && !this.isClosed
  }

  #mayHaveMore(peer: string, unlinkedForMs: number): boolean {
    const { linked, membership, options } = this.#context
    // A broken link usually reopens. If it does not, this node is isolated and must serve.
    if (!linked.has(peer)) return unlinkedForMs < options.joinTimeoutMs
    if (this.#revocations.knowsOfferOf(peer)) return false
    return membership.members.get(peer)?.heartbeat.joining !== true
  }
}
