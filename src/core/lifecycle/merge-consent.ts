/**
 * The rule `apart`: decides whether a node with other founders may link to this one, which merges the two clusters
 * permanently. `README.md` in this folder lists the cases.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import type { Election } from '../election/election.ts'
import type { Member } from '../membership/member-table.ts'
import type { VolatileRuns } from '../membership/volatile-runs.ts'
import { birthOf, nameOf, type OriginId } from '../model/origin.ts'
import type { Heartbeat } from '../protocol/message.ts'
import type { ClusterIdentity } from './cluster-identity.ts'
import type { FolderPlace } from './folder-place.ts'
import type { ReachedSeeds } from './reached-seeds.ts'

/** A node that shares no founder with this one, as its hello describes it. */
export interface Stranger {
  readonly heartbeat: Heartbeat
  readonly founders: readonly OriginId[]
  /** It has neither entries nor voters. */
  readonly isBlank: boolean
  readonly isVolatile: boolean
  /** The seed at which it has answered; `undefined` if it has dialled this node. */
  readonly seed: string | undefined
}

interface Parts {
  readonly clusterIdentity: ClusterIdentity
  readonly place: FolderPlace
  readonly reachedSeeds: ReachedSeeds
  readonly volatileRuns: Pick<VolatileRuns, 'hasRunOf'>
  readonly election: Pick<Election, 'hasVoters'>
}

export class MergeConsent {
  readonly #context: ReplicaContext
  readonly #parts: Parts

  constructor(context: ReplicaContext, parts: Parts) {
    this.#context = context
    this.#parts = parts
  }

  /** Whether this node's cluster has neither entries nor voters. A joining node does not know that yet. */
  get isBlank(): boolean {
    const { run, state } = this.#context
    const hasEntries = state.store.heldCount > 0 || state.store.isApplying
    return !run.isJoining && !hasEntries && !this.#parts.election.hasVoters
  }

  admits(stranger: Stranger): boolean {
    const { run, options } = this.#context
    // A joining node may have followed a wrong seed, and would connect any two clusters that both accept it.
    if (stranger.heartbeat.joining) return false
    // The node that dials its seed has decided.
    if (stranger.seed === undefined && !run.isJoining) return true
    const isOrdered = options.merge && !this.#parts.clusterIdentity.hasMerged
    if (isOrdered || this.isBlank || this.#hasStartedWithout(stranger.seed)) return true
    // A test server is empty at first too, so only a node that is looking for its cluster accepts an empty one.
    const isLooking = run.isJoining || this.#parts.place.isRestored
    if (stranger.isBlank && isLooking) return true
    return this.#hasMetBeforeFounding(stranger) || this.#isRestartedMember(stranger) || this.#isReplacedFleet(stranger)
  }

  /** Whether this node's cluster has begun alone, and has never found a member at this seed. */
  #hasStartedWithout(seed: string | undefined): boolean {
    const { run, options } = this.#context
    const mayHaveStartedAlone = options.startAlone || !run.isEstablished
    if (seed === undefined || run.isJoining || !mayHaveStartedAlone) return false
    return !this.#parts.reachedSeeds.has(seed)
  }

  /**
   * Whether the stranger, or a founder of its cluster, is a run that this node knows. The two have then met as new nodes.
   * Founding is not agreed, so a node that was counted towards one majority can miss the news, and be part of another.
   */
  #hasMetBeforeFounding({ heartbeat, founders }: Stranger): boolean {
    const { members } = this.#context.membership
    const isKnown = (run: OriginId): boolean => members.get(nameOf(run))?.heartbeat.origin === run
    return isKnown(heartbeat.origin) || founders.some(isKnown)
  }

  /** Whether the stranger is a member that has lost its data. Another cluster may use the same node names. */
  #isRestartedMember({ heartbeat: { origin }, founders, isVolatile }: Stranger): boolean {
    const knownRun = this.#knownRunOf(nameOf(origin), isVolatile)
    if (knownRun === undefined) return false
    // This very process has found its disk empty, so no clock is needed.
    if (founders.join() === origin) return true
    const lastSeen = Math.max(birthOf(knownRun), this.#context.state.coverage.versionVector.get(knownRun))
    return founders.every((founder) => birthOf(founder) > lastSeen)
  }

  /** A node without a disk is forgotten at each shutdown, and a minority forgets the members that it merely misses. */
  #knownRunOf(name: string, isVolatile: boolean): OriginId | undefined {
    const { members, forgottenRuns, forgetting } = this.#context.membership
    const forgotten = forgottenRuns.of(name)
    const mayReturn = isVolatile || forgetting.minority.missedRuns.some((run) => run === forgotten)
    return members.get(name)?.heartbeat.origin ?? (mayReturn ? forgotten : undefined)
  }

  /** Pods without disks have new names at each deploy, and found a cluster whenever they reach no older one. */
  #isReplacedFleet({ isVolatile, seed }: Stranger): boolean {
    const { options, seeds, membership } = this.#context
    if (!isVolatile) return false
    if (seed !== undefined && seeds.isSharedWithSelf(seed)) return true
    // Otherwise one pod would connect a test server to the servers of its cluster.
    const hasNoDisk = (member: Member): boolean => this.#parts.volatileRuns.hasRunOf(member)
    return options.isVolatile === true && [...membership.members.values()].every(hasNoDisk)
  }
}
