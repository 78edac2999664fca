/** The options and the state that the parts of a replica share. A part gets them as one parameter. */

import { FeatureSupport } from '../membership/feature-support.ts'
import { GossipSchedule } from '../membership/gossip-schedule.ts'
import { Membership } from '../membership/membership.ts'
import { unixMsFromHlc } from '../model/hybrid-clock.ts'
import type { OriginId } from '../model/origin.ts'
import type { ReplicaOptions } from '../protocol/options.ts'
import type { Now } from '../protocol/step.ts'
import { Effects } from '../state/effects.ts'
import { OwnRun } from '../state/own-run.ts'
import { PendingRecords } from '../state/pending-records.ts'
import { ReplicaState } from '../state/replica-state.ts'
import { SalvagedEntries } from '../state/salvaged-entries.ts'

export class ReplicaContext {
  readonly options: ReplicaOptions
  /** When the replica was made, in monotonic ms. */
  readonly createdMs: number
  readonly run: OwnRun
  readonly state: ReplicaState
  readonly membership: Membership
  readonly schedule: GossipSchedule
  readonly pendingRecords: PendingRecords = new PendingRecords()
  readonly effects: Effects = new Effects(this.pendingRecords)
  readonly salvagedEntries: SalvagedEntries = new SalvagedEntries()
  readonly featureSupport: FeatureSupport = new FeatureSupport()
  /** The peers with an open link. Only the replica changes the set. */
  protected readonly links: Set<string> = new Set()
  readonly linked: ReadonlySet<string> = this.links
  /** The linked peers that have not reported yet that they are established (`lifecycle/establishment.ts`). */
  readonly unestablishedPeers: Set<string> = new Set()

  constructor(options: ReplicaOptions, { monoMs }: Now) {
    this.options = options
    this.createdMs = monoMs
    this.state = new ReplicaState(options)
    this.run = new OwnRun(options, this.state, this.effects)
    this.membership = new Membership(options, this.state.coverage, this.effects, this.linked)
    this.schedule = new GossipSchedule(options.rng, monoMs)
  }

  /** The stable time (HLC): every write of every member up to it is on every member's disk. `undefined` while unknown. */
  stableTime(): number | undefined {
    return this.#knowsMembers ? this.membership.members.stableTime(this.effects.heartbeat) : undefined
  }

  get #knowsMembers(): boolean {
    return !this.salvagedEntries.isPending && !this.run.isJoining && !this.membership.isAlone
  }

  /**
   * An upper bound on replication lag: this node has every write that is older than the result. `undefined` without a
   * stable time, because the node may then be unaware of a member, or lack the writes of a previous run.
   *
   * It is the greater of two estimates. The one from timestamps is exact while all clocks agree, even if this machine
   * was suspended. The one from heartbeat ages remains valid when clocks differ.
   */
  stalenessMs(now: Now): number | undefined {
    // The stable time is unknown until the first heartbeat, but a lone node can lack nothing.
    if (this.membership.members.size === 0 && this.#knowsMembers) return 0
    if (this.stableTime() === undefined) return undefined
    const { versionVector } = this.state.coverage
    let stalenessMs = 0
    for (const { heartbeat, ages } of this.membership.members.values()) {
      const coveredTime = versionVector.get(heartbeat.origin)
      const byTimestampsMs = now.wallMs - unixMsFromHlc(coveredTime)
      const byHeartbeatsMs = ages.coveredAgeMs(coveredTime, now.monoMs)
      stalenessMs = Math.max(stalenessMs, byTimestampsMs, byHeartbeatsMs)
    }
    return Number.isFinite(stalenessMs) ? Math.round(stalenessMs) : undefined
  }

  /** Whether an origin is the current run of a member or of this node. */
  readonly isCurrent = (origin: OriginId): boolean =>
    origin === this.run.origin || this.membership.members.isCurrent(origin)
}
