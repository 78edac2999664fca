/**
 * Tracks which protocol features each member supports. For example, an older version cannot store a touch: it would
 * order entries by the time of the touch, and delete newer values on other nodes. The first touch or merged value
 * is refused while a member is known to lack the feature, because it would shut that member out. A member whose version
 * is unknown delays nothing. The rule `shielded` protects it if it is too old (`host/links/link-refusal.ts`).
 */

import type { Refusal } from '../errors.ts'
import { nameOf, type OriginId } from '../model/origin.ts'
import type { Feature, StrictFeature } from '../protocol/features.ts'
import { isAbove } from './forgotten-runs.ts'
import type { Member, MemberTable } from './member-table.ts'

export class FeatureSupport {
  /** Whether a peer with `evictPrefixes` has linked since the start. */
  hasEvictingPeer = false
  /** Member name → the latest run of the process that has linked last, and the features of that process. */
  readonly #known = new Map<string, { run: OriginId; readonly features: readonly Feature[] }>()

  linked(run: OriginId, features: readonly Feature[] = []): void {
    this.#known.set(nameOf(run), { run, features })
  }

  /**
   * Called for each message of a peer. A process may replace its run while its link stays open, for example after a
   * restart with an empty disk. The facts of its hello then hold for the new run.
   */
  heard(peer: string, run: OriginId): void {
    const known = this.#known.get(peer)
    if (known !== undefined && isAbove(run, known.run)) known.run = run
  }

  /** A forgotten node that is still linked may start another run without a new hello. */
  dropFormerMembers(members: MemberTable, linked: ReadonlySet<string>): void {
    if (this.#known.size <= members.size) return
    for (const name of this.#known.keys())
      if (members.get(name) === undefined && !linked.has(name)) this.#known.delete(name)
  }

  /** Whether the member's current run belongs to the process that has linked last, so that its hello still applies. */
  isCurrent({ name, heartbeat }: Member): boolean {
    return this.#known.get(name)?.run === heartbeat.origin
  }

  /** Whether the peer supported the feature when it last linked. */
  has(peer: string, feature: Feature): boolean {
    return this.#known.get(peer)?.features.includes(feature) === true
  }

  /** Whether the peer lacked the feature when it last linked. False for a peer that has never linked. */
  lacks(peer: string, feature: Feature): boolean {
    return this.#known.get(peer)?.features.includes(feature) === false
  }

  /** Whether a member has linked with a version that lacks the feature, even if it has restarted since. */
  isLacked(feature: Feature, members: MemberTable): boolean {
    return this.#lacking(feature, members).length > 0
  }

  /** The name of a member whose current run is known to lack the feature. A later run may have been upgraded. */
  outdatedMember(feature: Feature, members: MemberTable): string | undefined {
    return this.#lacking(feature, members).find((member) => this.isCurrent(member))?.name
  }

  #lacking(feature: Feature, members: MemberTable): readonly Member[] {
    return [...members.values()].filter(({ name, status }) => status !== 'left' && this.lacks(name, feature))
  }
}

/** The error for the first touch or merged value. */
export function refusalByOutdated(member: string, feature: StrictFeature): Refusal {
  const what = feature === 'touch' ? 'a touch' : 'the first merged value'
  const reason = `${what} needs every member to support it, and ${member} has an older version`
  // After `ERR_NOT_READY`, clients would leave this node, and the next one would refuse the touch too.
  return { code: 'ERR_UNREACHABLE', reason }
}
