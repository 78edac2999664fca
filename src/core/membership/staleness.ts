/**
 * An upper bound on replication lag: this node has every write that a member accepted longer ago than its staleness.
 *
 * The node can measure that only while the members agree on their runs, and they disagree for a second or two after each
 * restart or join. A bound stays true if the elapsed time is added to it, so the node continues from its latest one.
 */

import { parseOrigin } from '../model/origin.ts'
import type { Heartbeat } from '../protocol/message.ts'
import type { Now } from '../protocol/step.ts'
import type { Coverage } from '../state/coverage.ts'
import { isPresent, type Member, type MemberTable } from './member-table.ts'

const UNKNOWN = Number.POSITIVE_INFINITY

export class Staleness {
  readonly #members: MemberTable
  readonly #coverage: Coverage
  #latest: { readonly boundMs: number; readonly at: Now } | undefined

  constructor(members: MemberTable, coverage: Coverage) {
    this.#members = members
    this.#coverage = coverage
  }

  /** `own` is this node's heartbeat. Returns `undefined` if the node may lack writes of any age. */
  boundMs(own: Heartbeat, now: Now): number | undefined {
    const boundMs = Math.min(this.#measuredMs(own, now), this.#continuedMs(now))
    return boundMs === UNKNOWN ? undefined : Math.round(boundMs)
  }

  /** The lag behind the members that are neither dead nor stopped. Unlike `boundMs`, it guarantees nothing. */
  liveLagMs(now: Now): number {
    let lagMs = 0
    for (const member of this.#members.values())
      if (isPresent(member.status)) lagMs = Math.max(lagMs, this.#ofCurrentRunMs(member, now))
    return lagMs
  }

  /** Keeps the current bound for the time in which none can be measured. */
  remember(own: Heartbeat, now: Now): void {
    const measuredMs = this.#measuredMs(own, now)
    if (measuredMs < this.#continuedMs(now)) this.#latest = { boundMs: measuredMs, at: now }
  }

  #measuredMs(own: Heartbeat, now: Now): number {
    let boundMs = 0
    for (const member of this.#members.values()) {
      const { joining, viewHash, localStableTime } = member.heartbeat
      // Otherwise this node may be unaware of a member, or lack the writes of a previous run.
      const hasSameView = viewHash === own.viewHash && localStableTime >= 0 && own.localStableTime >= 0
      if (!hasSameView && !joining) return UNKNOWN
      boundMs = Math.max(boundMs, this.#ofCurrentRunMs(member, now))
    }
    return boundMs
  }

  #continuedMs(now: Now): number {
    if (this.#latest === undefined) return UNKNOWN
    const { at } = this.#latest
    // The monotonic clock stops while the machine is suspended.
    let boundMs = this.#latest.boundMs + Math.max(now.monoMs - at.monoMs, now.wallMs - at.wallMs)
    for (const member of this.#members.values()) {
      const mayBringOlderWrites = member.knownMs >= at.monoMs && !member.wasJoining
      if (!mayBringOlderWrites) continue
      const hasPreviousRuns = parseOrigin(member.heartbeat.origin)?.run !== 1
      boundMs = Math.max(boundMs, hasPreviousRuns ? UNKNOWN : this.#ofCurrentRunMs(member, now))
    }
    return boundMs
  }

  #ofCurrentRunMs({ heartbeat, ages }: Member, now: Now): number {
    return ages.lagMs(this.#coverage.versionVector.get(heartbeat.origin), now)
  }
}
