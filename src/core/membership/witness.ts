/**
 * The rule `witness`: a node that was cut off has measured its own absence as the silence of others. So no timeout, neither
 * this node's nor that of a minority, ends the membership of a node that is known to have run within `forgetAfterMs`.
 * If the nodes differ in that option, the shortest one eventually applies (`minority.ts`).
 */

import { unixMsFromHlc } from '../model/hybrid-clock.ts'
import { nameOf, type OriginId } from '../model/origin.ts'
import type { Now } from '../protocol/step.ts'
import type { Coverage } from '../state/coverage.ts'
import { isAbove } from './forgotten-runs.ts'
import { isPresent, type Member, type MemberTable } from './member-table.ts'

/** A node passes on the notice that a member is missed at most this often. The node that misses it repeats it. */
const NOTICE_EVERY_MS = 3_000

export class Witness {
  readonly #members: MemberTable
  readonly #coverage: Coverage
  readonly #forgetAfterMs: number
  /** The run of a member → when this node last passed on that a peer misses it, in monotonic ms. */
  readonly #noticedMs = new Map<OriginId, number>()

  constructor(members: MemberTable, coverage: Coverage, forgetAfterMs: number) {
    this.#members = members
    this.#coverage = coverage
    this.#forgetAfterMs = forgetAfterMs === 0 ? Number.POSITIVE_INFINITY : forgetAfterMs
  }

  /** The latest HLC at which the member is known to have run. After a restart, only the version vector has it. */
  lastSignOf({ heartbeat }: Member): number {
    return Math.max(heartbeat.closedTime, this.#coverage.versionVector.get(heartbeat.origin))
  }

  /** A heartbeat proves that its member was running, whoever has passed it on. One from far in the future proves nothing. */
  hasRunRecently(member: Member, { wallMs }: Now): boolean {
    return Math.abs(wallMs - unixMsFromHlc(this.lastSignOf(member))) < this.#forgetAfterMs
  }

  /** Whether this node keeps the member of a run that a minority has forgotten. */
  vouchesFor(run: OriginId, now: Now): boolean {
    const member = this.#memberEndedBy(run)
    return member !== undefined && (isPresent(member.status) || this.hasRunRecently(member, now))
  }

  /**
   * Records that this node keeps the members of these missed runs. Returns those of which its peers are due to be told: each
   * once, and again while its member is running, so that the member starts a new run.
   */
  keep(runs: readonly OriginId[], { monoMs }: Now): OriginId[] {
    const notices: OriginId[] = []
    for (const run of runs) {
      const member = this.#memberEndedBy(run)
      if (member === undefined) continue
      const noticedMs = this.#noticedMs.get(member.heartbeat.origin)
      const isDue = noticedMs === undefined || (isPresent(member.status) && monoMs - noticedMs >= NOTICE_EVERY_MS)
      if (!isDue) continue
      this.#noticedMs.set(member.heartbeat.origin, monoMs)
      notices.push(run)
    }
    return notices
  }

  /** The current runs of the members that this node keeps, although others miss them. */
  get keptRuns(): OriginId[] {
    return [...this.#noticedMs.keys()]
  }

  /** Called with each heartbeat. */
  dropEndedRuns(): void {
    for (const run of this.#noticedMs.keys()) if (!this.#members.isCurrent(run)) this.#noticedMs.delete(run)
  }

  /** Whether all present members have this hash of forgotten runs. Any other may still wait for a run that this node misses. */
  isUnanimous(forgottenHash: string): boolean {
    const present = [...this.#members.values()].filter(({ status }) => isPresent(status))
    return present.every(({ heartbeat }) => heartbeat.forgottenHash === forgottenHash)
  }

  #memberEndedBy(run: OriginId): Member | undefined {
    const member = this.#members.get(nameOf(run))
    return member === undefined || isAbove(member.heartbeat.origin, run) ? undefined : member
  }
}
