/**
 * Tracks the members that have no disk. Their data ends with their process, so waiting for them is pointless: a
 * deployment with new names would leave members behind that block the stable time and count towards every majority.
 * When one shuts down cleanly, this node forgets it, after a short delay in which it may restart under the same name.
 */

import { nameOf, type OriginId } from '../model/origin.ts'
import type { MemberTable } from './member-table.ts'

/** A supervisor is expected to restart a process within this time. */
const RESTART_MS = 3_000

export class VolatileRuns {
  /** Name of a member → its run without a disk. */
  readonly #runs = new Map<string, OriginId>()

  linked(run: OriginId, isVolatile: boolean): void {
    if (isVolatile) this.#runs.set(nameOf(run), run)
    else this.#runs.delete(nameOf(run))
  }

  has(name: string): boolean {
    return this.#runs.has(name)
  }

  /** Returns the runs to forget. Voters are kept, because their seat waits for the next node of the same name. */
  ended(members: MemberTable, isVoter: (name: string) => boolean, nowMs: number): readonly OriginId[] {
    for (const [name, run] of this.#runs) if (!members.isCurrent(run)) this.#runs.delete(name)
    return [...this.#runs].flatMap(([name, run]) => {
      const { status, statusChangedMs = nowMs } = members.get(name) ?? {}
      return status === 'left' && nowMs - statusChangedMs >= RESTART_MS && !isVoter(name) ? [run] : []
    })
  }
}
