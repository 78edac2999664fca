/**
 * Which members understand touches and merged values. A member of an older version cannot hold a touch: it would order
 * entries by the time of the touch, and delete newer values elsewhere. So the first write of such a feature waits until
 * every member has said that it understands it. From then on such nodes refuse links to older versions.
 */

import { nameOf, type OriginId } from '../model/origin.ts'
import type { Feature } from '../protocol/features.ts'
import type { MemberTable } from './member-table.ts'

export class FeatureSupport {
  /** Whether a peer with `evictPrefixes` has linked since the start. */
  hasEvictingPeer = false
  /** Name of a member → its linked run, and the features that this run knows. */
  readonly #known = new Map<string, { readonly run: OriginId; readonly features: readonly Feature[] }>()

  linked(run: OriginId, features: readonly Feature[] = []): void {
    this.#known.set(nameOf(run), { run, features })
  }

  /** Whether the latest run of the peer that has linked knows the feature. */
  has(peer: string, feature: Feature): boolean {
    return this.#known.get(peer)?.features.includes(feature) === true
  }

  /** Whether the latest run of the peer that has linked lacks the feature. False for a peer that has never linked. */
  lacks(peer: string, feature: Feature): boolean {
    return this.#known.get(peer)?.features.includes(feature) === false
  }

  /** Whether a member has linked with a version that lacks the feature. */
  isLacked(feature: Feature, members: MemberTable): boolean {
    return this.missing(feature, members).some((name) => this.lacks(name, feature))
  }

  /** The members that have not said yet that they know the feature. */
  missing(feature: Feature, members: MemberTable): readonly string[] {
    const unsure = [...members.values()].filter(({ name, status, heartbeat }) => {
      const known = this.#known.get(name)
      return status !== 'left' && !(known?.run === heartbeat.origin && known.features.includes(feature))
    })
    return unsure.map(({ name }) => name)
  }
}
