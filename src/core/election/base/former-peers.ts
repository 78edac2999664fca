/**
 * Tells whether this node may belong to a cluster that has not found it yet. A node that starts with an empty or old disk
 * does not know its former peers, but those that have it as a seed keep dialling its address.
 */

import type { ReplicaContext } from '../../context/replica-context.ts'
import { REDIAL_MS_MAX } from '../../membership/dialer.ts'
import type { Now } from '../../protocol/step.ts'

/** The time within which running nodes reconnect to a restarted seed. */
export const FOUND_BY_PEERS_MS: number = REDIAL_MS_MAX + 1_000

export class FormerPeers {
  readonly #node: ReplicaContext
  #silentSeeds: readonly string[] = []
  #memberCount = 0
  /** When the wait for former peers ends, monotonic ms; `undefined` before the first tick, when no peer can connect yet. */
  #foundMs: number | undefined

  constructor(node: ReplicaContext) {
    this.#node = node
  }

  /** The seed addresses at which no member answered, as of the latest tick. */
  get silentSeeds(): readonly string[] {
    return this.#silentSeeds
  }

  tick(silentSeeds: readonly string[], { monoMs }: Now): void {
    const memberCount = this.#node.membership.members.size
    // The seed may have just restarted, and the former peers of this node may know only its address.
    const mayHaveMetSeed = this.#silentSeeds.length > 0 && memberCount > this.#memberCount
    if (this.#foundMs === undefined || mayHaveMetSeed) this.#foundMs = monoMs + FOUND_BY_PEERS_MS
    this.#silentSeeds = silentSeeds
    this.#memberCount = memberCount
  }

  /** The rule `peers`. */
  mayStillArrive({ monoMs }: Now): boolean {
    if (this.#node.options.isAddressNew === true) return false
    return this.#foundMs === undefined || monoMs < this.#foundMs
  }
}
