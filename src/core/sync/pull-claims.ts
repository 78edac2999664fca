/**
 * The part of a pull that describes this node: its version vector, and which entries it wants. A long vector is
 * shortened to the runs of the members and a hash of the rest.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import { RUNS_MAX } from '../membership/forgotten-runs.ts'
import type { VectorEntries } from '../model/version-vector.ts'
import type { PullClaim } from '../protocol/message.ts'

/** Up to this many origins the vector is sent in full, since a shorter one would save little. */
const FULL_VECTOR_MAX = 64

/** A damaged peer may keep declining to send its salvaged entries. After this many requests, an ordinary pull gets a turn. */
const SALVAGE_REQUESTS_MAX = 3

export class PullClaims {
  readonly #context: ReplicaContext
  /** The peers whose version vector differs from this node's for past runs. */
  readonly #needFullVector = new Set<string>()
  /** Peer → the number of consecutive pulls that have asked for its salvaged entries. */
  readonly #salvageRequests = new Map<string, number>()

  constructor(context: ReplicaContext) {
    this.#context = context
  }

  /** The next request to `peer` carries the full vector. */
  requireFullVector(peer: string): void {
    this.#needFullVector.add(peer)
  }

  forgetPeer(peer: string): void {
    this.#needFullVector.delete(peer)
    this.#salvageRequests.delete(peer)
  }

  forPull(peer: string): PullClaim {
    const { membership, run, salvagedEntries } = this.#context
    const heartbeat = membership.members.get(peer)?.heartbeat
    const isSalvage =
      !run.isJoining && heartbeat !== undefined && salvagedEntries.nextPullScope(heartbeat) === 'salvaged'
    const requests = this.#salvageRequests.get(peer) ?? 0
    if (!isSalvage || requests >= SALVAGE_REQUESTS_MAX) {
      this.#salvageRequests.delete(peer)
      return this.forReconciliation(peer)
    }
    this.#salvageRequests.set(peer, requests + 1)
    return { versionVector: [], restHash: undefined, scope: 'salvaged' }
  }

  forReconciliation(peer: string): PullClaim {
    const { state, run, membership } = this.#context
    const { versionVector } = state.coverage
    const scope = run.isJoining ? 'all' : 'missing'
    if (this.#needFullVector.delete(peer) || versionVector.size <= FULL_VECTOR_MAX)
      return { versionVector: versionVector.toEntries(), restHash: undefined, scope }
    const runs = membership.members.runs(run.origin)
    return { versionVector: versionVector.toEntriesOf(runs), restHash: versionVector.hashWithout(runs), scope }
  }

  /**
   * Returns whether the node may merge this vector, and logs a warning if not. The limit keeps out only new nodes. A
   * member would diverge if it refused, and pushes add origins to its vector anyway.
   */
  checkOriginCount(versionVector: VectorEntries): boolean {
    if (!this.#context.run.isJoining) return true
    const known = this.#context.state.coverage.versionVector
    let size = known.size
    for (const [origin] of versionVector) if (!known.has(origin)) size++
    if (size <= RUNS_MAX) return true
    this.#context.effects.log(
      'warn',
      { origins: size },
      'A peer reports more node instances than a cluster can have: this node discards its entries',
    )
    return false
  }
}
