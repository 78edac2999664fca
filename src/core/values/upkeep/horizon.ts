/** What the upkeep may assume that every member has. */

import type { Collection } from '../../model/collection.ts'
import { HLC_PER_MS } from '../../model/hybrid-clock.ts'

/** A write is stamped at most so much above the clock that its node has read for it, HLC. */
export const STAMP_SLACK: number = 4 * HLC_PER_MS

export interface Horizon {
  /** HLC: every write up to it is on the disk of every member. */
  readonly stable: number
  /** A member that is no longer waited for may bring counts that no node knows, or the stable time is unknown. */
  readonly isHeld: boolean
  /** The rule `backlog`: set while the backlog exceeds its budget. Garbage up to its floor waits for no member. */
  readonly early: Collection | undefined
  /** Whether this run writes no more, and every member has its last write. */
  hasEnded(run: string): boolean
}

/** HLC: garbage up to it waits no longer, either because every member has it, or because the budget is exceeded. */
export function waitedUpTo({ stable, early }: Horizon): number {
  return Math.max(stable, early?.floor ?? 0)
}
