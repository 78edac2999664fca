/**
 * Tracks the members that have no disk. Their data ends with their process, so waiting for them is pointless: a
 * deployment with new names would leave members behind that block the stable time and count towards every majority.
 * When one shuts down cleanly, this node forgets it, after a short delay in which it may restart under the same name.
 */

import type { OriginId } from '../model/origin.ts'
import type { FeatureSupport } from './feature-support.ts'
import type { MemberTable } from './member-table.ts'

/** A supervisor is expected to restart a process within this time. */
const RESTART_MS = 3_000

export class VolatileRuns {
  /** The peers whose latest linked process has no disk. */
  readonly #names = new Set<string>()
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

  /** Returns the runs to forget. Voters are kept, because their seat waits for the next node of the same name. */
  ended(members: MemberTable, isVoter: (name: string) => boolean, nowMs: number): readonly OriginId[] {
    const runs: OriginId[] = []
    for (const name of this.#names) {
      const member = members.get(name)
      if (member === undefined || !this.#processes.isCurrent(member)) {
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
