/**
 * Tells whether this node may belong to a cluster that has not found it yet, or rejects it. A node that starts with an
 * empty or old disk does not know its former peers, but those that have it as a seed keep dialling its address.
 */

import type { ReplicaContext } from '../../context/replica-context.ts'
import type { ErrorCode } from '../../errors.ts'
import { REDIAL_MS_MAX } from '../../membership/dialer.ts'
import { nameOf, type OriginId } from '../../model/origin.ts'
import type { Now } from '../../protocol/step.ts'
import { FORGET_RISK, firstFew } from './advice.ts'

/** The time within which running nodes reconnect to a restarted seed. */
export const FOUND_BY_PEERS_MS: number = REDIAL_MS_MAX + 1_000
/** The longest time for which one call waits out the initial delay, which each new member begins again. */
export const INITIAL_DELAY_MS_MAX = 10_000
/** The time that a lone node needs to begin voting after its wait: it notices the end at a tick, and writes its log. */
const RESUME_MS = 200
/** The time that several members need to select voters after their waits. They repeat their requests every second. */
const SELECTION_MS = 1_500

export class FormerPeers {
  readonly #node: ReplicaContext
  #silentSeeds: readonly string[] = []
  #rejectingSeeds: readonly string[] = []
  #memberCount = 0
  /** When the wait for former peers ends, monotonic ms; `undefined` before the first tick, when no peer can connect yet. */
  #foundMs: number | undefined
  /** The runs whose hello said that they know voters. At most one for each member. */
  #runsWithVoters: readonly OriginId[] = []

  constructor(node: ReplicaContext) {
    this.#node = node
  }

  /** The seed addresses at which no member answered, as of the latest tick. */
  get silentSeeds(): readonly string[] {
    return this.#silentSeeds
  }

  /**
   * The code for a call that fails because the cluster could not select its first voters. A seed that rejects this node
   * needs an operator. Every other obstacle ends by itself, or when absent nodes return, just like a missing quorum.
   */
  get codeWithoutVoters(): ErrorCode {
    return this.#rejectingSeeds.length === 0 ? 'ERR_NO_MAJORITY' : 'ERR_NO_VOTERS'
  }

  /** Whether a member has announced voters whose list has not arrived yet. */
  get awaitsList(): boolean {
    return this.#rejectingSeeds.length === 0 && this.signOfOtherVoters !== undefined
  }

  /**
   * The rule `outside`: why the cluster may have voters that this node does not know, with the remedy. `undefined` if
   * there is no such evidence.
   */
  get signOfOtherVoters(): string | undefined {
    if (this.#rejectingSeeds.length > 0)
      return `this node may be outside its cluster, because it is rejected at ${firstFew(this.#rejectingSeeds)}: correct the secret, the cluster name, the TLS settings or the seeds`
    const run = this.#runsWithVoters.find((one) => this.#node.membership.members.isCurrent(one))
    if (run === undefined) return undefined
    // The link broke between the hello and the list.
    return `${nameOf(run)} knows voters, but its list has not arrived: reconnect it, or forget it if it is gone for good; ${FORGET_RISK}`
  }

  /** Called when the hello of this run announces voters. */
  metRunWithVoters(run: OriginId): void {
    const others = this.#runsWithVoters.filter((one) => one !== run && this.#node.membership.members.isCurrent(one))
    this.#runsWithVoters = [...others, run]
  }

  tick({ monoMs }: Now): void {
    const memberCount = this.#node.membership.members.size
    // The seed may have just restarted, and the former peers of this node may know only its address.
    const mayHaveMetSeed = this.#silentSeeds.length > 0 && memberCount > this.#memberCount
    if (this.#foundMs === undefined || mayHaveMetSeed) this.#foundMs = monoMs + FOUND_BY_PEERS_MS
    this.#silentSeeds = this.#node.seeds.silent
    this.#rejectingSeeds = this.#node.seeds.rejecting(monoMs)
    this.#memberCount = memberCount
  }

  /** The rule `peers`. */
  mayStillArrive({ monoMs }: Now): boolean {
    if (this.#node.options.isAddressNew === true) return false
    return this.#foundMs === undefined || monoMs < this.#foundMs
  }

  /** The time until this node's own wait is over and it can vote, or 0. */
  ownDelayMs({ monoMs }: Now): number {
    if (this.#node.options.isAddressNew === true) return 0
    const foundMs = this.#foundMs ?? monoMs + FOUND_BY_PEERS_MS
    return Math.max(0, foundMs + RESUME_MS - monoMs)
  }

  /** The time until the waits of all members are over and they can have selected voters, or 0. */
  clusterDelayMs(now: Now): number {
    if (this.#node.options.isAddressNew === true) return 0
    let delayMs = this.ownDelayMs(now)
    // A member has started before this node learned of its run, so its wait ends by then.
    for (const { knownMs } of this.#node.membership.members.values())
      delayMs = Math.max(delayMs, knownMs + FOUND_BY_PEERS_MS + SELECTION_MS - now.monoMs)
    return delayMs
  }
}
