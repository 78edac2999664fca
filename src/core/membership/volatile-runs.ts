/**
 * Members that keep nothing on disk. Such a run ends for good with its process, so no member may wait for it: a deploy
 * with new names would leave members that hold back every majority and the stable time. When such a member has stopped
 * cleanly, this node forgets it after a moment, in which the member may be back under its name.
 */

import { nameOf, type OriginId } from '../model/origin.ts'
import type { MemberTable } from './member-table.ts'

/** A supervisor starts a process again within this time, ms. */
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

  /** Returns the runs to forget. The seat of a voter waits for the next node of its name. */
  ended(members: MemberTable, isVoter: (name: string) => boolean, nowMs: number): readonly OriginId[] {
    for (const [name, run] of this.#runs) if (!members.isCurrent(run)) this.#runs.delete(name)
    return [...this.#runs].flatMap(([name, run]) => {
      const { status, statusChangedMs = nowMs } = members.get(name) ?? {}
      return status === 'left' && nowMs - statusChangedMs >= RESTART_MS && !isVoter(name) ? [run] : []
    })
  }
}
