/**
 * The rule `missed`: remembers when this node lost contact with the members that it misses. They may still renew the values
 * that existed then, so the garbage of these keys is spared. Only two losses are kept, which bounds that garbage however
 * many members die. All times are HLC.
 */

import type { MemberNotesRecord } from '../protocol/log-record.ts'
import type { Loss } from '../protocol/message.ts'
import type { Effects } from '../state/effects.ts'
import { cutsOf, keptLosses, lossesOf, recordOf } from './losses.ts'

const LOSSES_MAX = 2

export class MissedCuts {
  readonly #effects: Effects
  readonly #slack: number
  /** At most two, the earlier one first. */
  #losses: readonly Loss[] = []
  /** Since when this node has missed no member. */
  #reunitedAt = Number.POSITIVE_INFINITY

  /** `slack`: a member may have received writes for this long after it was last heard. */
  constructor(effects: Effects, slack: number) {
    this.#effects = effects
    this.#slack = slack
  }

  get isEmpty(): boolean {
    return this.#losses.length === 0
  }

  get cuts(): number[] {
    return cutsOf(this.#losses, this.#slack)
  }

  /** The latest time at which a missed member is known to have run; `-Infinity` without a loss. */
  get lastSign(): number {
    return this.#losses.at(-1)?.to ?? Number.NEGATIVE_INFINITY
  }

  recover(record: MemberNotesRecord): void {
    this.#losses = lossesOf(record, LOSSES_MAX)
  }

  /** The records for a checkpoint. */
  records(): readonly MemberNotesRecord[] {
    return this.isEmpty ? [] : [recordOf('missedCuts', this.#losses)]
  }

  /** Notes members that this node is about to miss. */
  add(losses: readonly Loss[]): void {
    if (losses.length > 0) this.#set(keptLosses([...this.#losses, ...losses], this.#slack, LOSSES_MAX))
  }

  /**
   * For a node that misses `size` members without having lost them itself, such as one that has joined a minority. The oldest
   * garbage that it has copied was spared for them, and so ended soon after their loss.
   */
  infer(size: number, latestWrite: number, oldestGarbage: number): void {
    this.add([
      { from: latestWrite, to: latestWrite, size: 0 },
      { from: oldestGarbage, to: oldestGarbage + this.#slack, size },
    ])
  }

  /**
   * Called before each collection. The cuts outlast the minority until the stable time has passed its end, because the
   * renewals arrive later than the members do.
   */
  settle(missesMembers: boolean, stableTime: number | undefined, clock: number): void {
    this.#reunitedAt = missesMembers ? Number.POSITIVE_INFINITY : Math.min(this.#reunitedAt, clock)
    const hasAllRenewals = stableTime !== undefined && stableTime > this.#reunitedAt
    if (hasAllRenewals && !this.isEmpty) this.#set([])
  }

  #set(losses: readonly Loss[]): void {
    this.#losses = losses
    this.#reunitedAt = Number.POSITIVE_INFINITY
    this.#effects.append(recordOf('missedCuts', this.#losses))
  }
}
