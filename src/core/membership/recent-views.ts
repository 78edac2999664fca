/**
 * Tells whether a peer's heartbeat can be trusted to bound this node's staleness: the rule `view` of `README.md`.
 *
 * A node's *view* is its list of members, with the writes that it has of ended runs, and each heartbeat carries a hash of
 * it. A peer with another view may know a member, and thus writes, that this node has never heard of. The heartbeat
 * may have been under way while the view changed, so this class remembers the node's latest hashes, not only the current
 * one. Invariant: a peer that has sent one of them knew no member, and no write of an ended run, that this node lacks.
 */

import type { OriginId } from '../model/origin.ts'
import type { Heartbeat } from '../protocol/message.ts'
import type { Coverage } from '../state/coverage.ts'
import { hashOfView, type MemberTable } from './member-table.ts'

/** At one view per tick, this outlasts the way of a heartbeat through a large cluster. */
const VIEWS_MAX = 64

/** The version of a view that this node has not had itself. It is below every version of the member table. */
const FOREIGN_VERSION = -1

/** The runs that some nodes miss, while others keep them as members by the rule `witness`. */
export interface Disputes {
  /** The runs that this node misses. */
  readonly missedRuns: readonly OriginId[]
  /** The runs of its members that other nodes miss. */
  readonly keptRuns: readonly OriginId[]
}

export class RecentViews {
  readonly #members: MemberTable
  readonly #coverage: Coverage
  /** View hash → the latest version of the member table that had it, oldest first. */
  readonly #versions = new Map<string, number>()
  #membershipVersion = -1
  #heartbeat: Heartbeat | undefined

  constructor(members: MemberTable, coverage: Coverage) {
    this.#members = members
    this.#coverage = coverage
  }

  versionOf(viewHash: string): number | undefined {
    return this.#versions.get(viewHash)
  }

  /** A hash visits all members, so it is computed only after they have changed, and for each `own` heartbeat. */
  record(own: Heartbeat, disputes: Disputes): void {
    const { membershipVersion } = this.#members
    if (membershipVersion === this.#membershipVersion && own === this.#heartbeat) return
    this.#membershipVersion = membershipVersion
    this.#heartbeat = own
    for (const runs of this.#otherSidesOf(disputes, own.origin))
      this.#add(hashOfView(runs, this.#coverage.latestWrites), FOREIGN_VERSION)
    this.#add(this.#members.viewHashOf(this.#coverage.versionVector, own.origin), membershipVersion)
  }

  /**
   * The members as the other side of a dispute lists them. A dispute lasts until the absent member returns or is forgotten,
   * which can take days, and says nothing about the writes of the others.
   */
  #otherSidesOf({ missedRuns, keptRuns }: Disputes, self: OriginId): OriginId[][] {
    const sides: OriginId[][] = []
    const kept = new Set(keptRuns)
    if (missedRuns.length > 0) sides.push([...this.#members.runs(self), ...missedRuns])
    if (kept.size > 0) sides.push(this.#members.runs(self).filter((run) => !kept.has(run)))
    return sides
  }

  #add(viewHash: string, version: number): void {
    this.#versions.delete(viewHash)
    this.#versions.set(viewHash, version)
    const [oldest = ''] = this.#versions.keys()
    if (this.#versions.size > VIEWS_MAX) this.#versions.delete(oldest)
  }
}
