/**
 * Tracks which protocol features each member supports. For example, an older version cannot store a touch: it would
 * order entries by the time of the touch, and delete newer values on other nodes. The first touch or merged value
 * therefore waits until every member has announced the feature. From then on, nodes refuse links to older versions.
 */

import type { Refusal } from '../errors.ts'
import { nameOf, type OriginId } from '../model/origin.ts'
import type { Feature } from '../protocol/features.ts'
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

  /** Whether a member has linked with a version that lacks the feature. */
  isLacked(feature: Feature, members: MemberTable): boolean {
    return this.missing(feature, members).some((name) => this.lacks(name, feature))
  }

  /** The members whose current run has not announced the feature, except for stopped ones. */
  missing(feature: Feature, members: MemberTable): readonly string[] {
    const hasAnnounced = (member: Member): boolean => this.isCurrent(member) && this.has(member.name, feature)
    const unsure = [...members.values()].filter((member) => member.status !== 'left' && !hasAnnounced(member))
    return unsure.map(({ name }) => name)
  }
}

/** The error for the first touch or merged value, unless `oldMembers` is empty. */
export function refusalOfFeature(feature: Feature, oldMembers: readonly string[]): Refusal | undefined {
  if (oldMembers.length === 0) return undefined
  const what = feature === 'touch' ? 'a touch' : 'the first merged value'
  const reason = `${what} needs every member, and ${oldMembers[0]} has an older version or has not linked yet`
  // After `ERR_NOT_READY`, clients would leave this node, and the next one would refuse the touch too.
  return { code: 'ERR_UNREACHABLE', reason }
}
