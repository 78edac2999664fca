/**
 * The view hashes that this node has had recently. Its knowledge only grows, so a member whose heartbeat has one of them
 * knew no member, and no write of an ended run, that this node lacks.
 */

import type { Heartbeat } from '../protocol/message.ts'
import type { Coverage } from '../state/coverage.ts'
import type { MemberTable } from './member-table.ts'

/** At one view per tick, this outlasts the way of a heartbeat through a large cluster. */
const VIEWS_MAX = 64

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
  record(own: Heartbeat): void {
    const { membershipVersion } = this.#members
    if (membershipVersion === this.#membershipVersion && own === this.#heartbeat) return
    this.#membershipVersion = membershipVersion
    this.#heartbeat = own
    const viewHash = this.#members.viewHashOf(this.#coverage.versionVector, own.origin)
    this.#versions.delete(viewHash)
    this.#versions.set(viewHash, membershipVersion)
    const [oldest = ''] = this.#versions.keys()
    if (this.#versions.size > VIEWS_MAX) this.#versions.delete(oldest)
  }
}
