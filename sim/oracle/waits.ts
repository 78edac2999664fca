/**
 * How long the checkers have waited for internal clean-up and recovery. The manual promises no time for these, so one
 * generous deadline applies to all of them, and an unusual time is only counted (`history/checks.ts`).
 */

/** If a correct cluster misses it, make the cluster faster: it is several times the longest wait of a sweep. */
export const DEADLINE_MS = 180_000
/** Begins the name of the counter with the longest wait of a run for one goal, in ms. */
export const WAIT_PREFIX = 'ms until '

export class Waits {
  /** Only the goals that were not met at once. */
  readonly counts: Record<string, number> = {}
  /** Goal → when the current wait for it began. */
  readonly #beganMs = new Map<string, number>()

  /** The first call for a goal begins the wait. */
  isOverdue(goal: string, nowMs: number): boolean {
    return nowMs - this.#beganMs.getOrInsertComputed(goal, () => nowMs) >= DEADLINE_MS
  }

  end(goal: string, nowMs: number): void {
    const beganMs = this.#beganMs.get(goal)
    if (beganMs === undefined) return
    this.#beganMs.delete(goal)
    this.add(goal, nowMs - beganMs)
  }

  /** Records a wait that has a deadline of its own. */
  add(goal: string, waitedMs: number): void {
    const name = WAIT_PREFIX + goal
    this.counts[name] = Math.max(this.counts[name] ?? 0, Math.round(waitedMs))
  }
}
