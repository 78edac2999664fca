/**
 * Tracks which protocol features each member supports. For example, an older version cannot store a touch: it would
 * order entries by the time of the touch, and delete newer values on other nodes. The first touch or merged value
 * therefore waits until every member has announced the feature. From then on, nodes refuse links to older versions.
 */

import type { Refusal } from '../errors.ts'
import { nameOf, type OriginId } from '../model/origin.ts'
import type { Feature } from '../protocol/features.ts'
import type { MemberTable } from './member-table.ts'

export class FeatureSupport {
  /** Whether a peer with `evictPrefixes` has linked since the start. */
  hasEvictingPeer = false
  /** Member name → its most recently linked run, and the features that this run supports. */
  readonly #known = new Map<string, { readonly run: OriginId; readonly features: readonly Feature[] }>()

  linked(run: OriginId, features: readonly Feature[] = []): void {
    this.#known.set(nameOf(run), { run, features })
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
    const unsure = [...members.values()].filter(({ name, status, heartbeat }) => {
      const known = this.#known.get(name)
      return status !== 'left' && !(known?.run === heartbeat.origin && known.features.includes(feature))
    })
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
