/**
 * Tracks the members that have no disk. Their data ends with their process, so waiting for them is pointless: a
 * deployment with new names would leave members behind that block the stable time and count towards every majority.
 * When one shuts down cleanly, this node forgets it, after a short delay in which it may restart under the same name.
 */

import { nameOf, type OriginId } from '../model/origin.ts'
import type { FeatureSupport } from './feature-support.ts'
import type { Member, MemberTable } from './member-table.ts'

/** A supervisor is expected to restart a process within this time. */
const RESTART_MS = 3_000

export class VolatileRuns {
  /** The peers whose latest linked process has no disk. */
  readonly #names = new Set<string>()
  /** Runs without a disk that a stopping peer has reported. This node may never have linked to them. */
  readonly #reported = new Set<OriginId>()
  readonly #processes: Pick<FeatureSupport, 'isCurrent'>
  readonly #linked: ReadonlySet<string>

  constructor(processes: Pick<FeatureSupport, 'isCurrent'>, linked: ReadonlySet<string>) {
    this.#processes = processes
    this.#linked = linked
  }

  linked(peer: string, isVolatile: boolean): void {
    if (isVolatile) this.#names.add(peer)
    else this.#names.delete(peer)
  }

  has(name: string): boolean {
    return this.#names.has(name)
  }

  reported(run: OriginId): void {
    this.#reported.add(run)
  }

  /** Whether the member's current run is known to have no disk. */
  hasRunOf(member: Member): boolean {
    if (this.#reported.has(member.heartbeat.origin)) return true
    return this.#names.has(member.name) && this.#processes.isCurrent(member)
  }

  /** Returns the runs to forget. Voters are kept, because their seat waits for the next node of the same name. */
  ended(members: MemberTable, isVoter: (name: string) => boolean, nowMs: number): readonly OriginId[] {
    const runs: OriginId[] = []
    for (const run of this.#reported) if (!members.isCurrent(run)) this.#reported.delete(run)
    for (const name of new Set([...this.#names, ...Array.from(this.#reported, nameOf)])) {
      const member = members.get(name)
      if (member === undefined || !this.hasRunOf(member)) {
        // A linked process is about to begin a run above the known one.
        if (!this.#linked.has(name)) this.#names.delete(name)
        continue
      }
      const hasEnded = member.status === 'left' && nowMs - member.statusChangedMs >= RESTART_MS
      if (hasEnded && !isVoter(name)) runs.push(member.heartbeat.origin)
    }
    return runs
  }
}
