/**
 * Tracks the members that have begun a clean shutdown, which is final for their run. Only stopping nodes send this
 * knowledge: to warn peers against relying on them, to find the members that stay, and so that it outlives them.
 */

import { nameOf, type OriginId } from '../model/origin.ts'
import type { StoppingRun } from '../protocol/message.ts'
import type { Member } from './member-table.ts'
import type { Membership } from './membership.ts'
import type { VolatileRuns } from './volatile-runs.ts'

export class StoppingRuns {
  /** Current runs of members, so at most `MEMBERS_MAX`. */
  readonly #runs = new Set<OriginId>()
  readonly #membership: Membership
  readonly #volatileRuns: VolatileRuns

  constructor(membership: Membership, volatileRuns: VolatileRuns) {
    this.#membership = membership
    this.#volatileRuns = volatileRuns
  }

  receive(runs: readonly StoppingRun[], from: string): void {
    for (const { run, isVolatile } of runs) {
      if (!this.#membership.members.isCurrent(run)) continue
      this.#runs.add(run)
      // The sender has described itself in its hello.
      if (isVolatile && nameOf(run) !== from) this.#volatileRuns.reported(run)
    }
  }

  /** Whether the member is shutting down, or has done so. */
  has({ status, heartbeat }: Member): boolean {
    return status === 'left' || this.#runs.has(heartbeat.origin)
  }

  hasName(name: string): boolean {
    const member = this.#membership.members.get(name)
    return member !== undefined && this.has(member)
  }

  all(): StoppingRun[] {
    const members = [...this.#membership.members.values()].filter((member) => this.has(member))
    return members.map((member) => ({ run: member.heartbeat.origin, isVolatile: this.#volatileRuns.hasRunOf(member) }))
  }

  /** The rule `remember`. A member seems dead if its last announcement reached only peers that stopped too. */
  tick(nowMs: number): void {
    const { members, memberGossip } = this.#membership
    for (const run of this.#runs) {
      const member = members.get(nameOf(run))
      if (member?.heartbeat.origin !== run) this.#runs.delete(run)
      else if (member.status === 'dead') {
        members.setStatus(member, 'left', '', nowMs)
        memberGossip.spread(member.name, undefined)
      }
    }
  }
}
