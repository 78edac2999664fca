/**
 * The rule `missed`: remembers when this node lost contact with the members that it misses. They may still renew the values
 * that existed then, so the garbage of these keys is spared. Only two losses are kept, which bounds that garbage however
 * many members die. All times are HLC.
 */

import type { MemberNotesRecord } from '../protocol/log-record.ts'
import type { Effects } from '../state/effects.ts'

/** Members that fell silent at about the same time. */
interface Loss {
  /** This node has their writes up to this time. */
  readonly from: number
  /** They were still running at this time, and may have the values written until then. */
  readonly to: number
  /** The number of these members. */
  readonly size: number
}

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

  /** The cuts of a `Collection`. They begin a little earlier, since a touch that shortened an expiry may not have arrived. */
  get cuts(): number[] {
    return [...new Set(this.#losses.flatMap(({ from, to }) => [Math.max(0, from - this.#slack), from, to]))]
  }

  /** The latest time at which a missed member is known to have run; `-Infinity` without a loss. */
  get lastSign(): number {
    return this.#losses.at(-1)?.to ?? Number.NEGATIVE_INFINITY
  }

  recover({ notes }: MemberNotesRecord): void {
    const numbers = new Map(notes)
    this.#losses = Array.from({ length: Math.min(2, numbers.get('losses') ?? 0) }, (_, index) => ({
      from: numbers.get(`from${index}`) ?? 0,
      to: numbers.get(`to${index}`) ?? 0,
      size: numbers.get(`size${index}`) ?? 0,
    }))
  }

  /** The records for a checkpoint. */
  records(): readonly MemberNotesRecord[] {
    return this.isEmpty ? [] : [this.#record]
  }

  /** Notes members that this node is about to miss. */
  add(members: readonly Pick<Loss, 'from' | 'to'>[]): void {
    if (members.length > 0) this.#merge(members.map((member) => ({ ...member, size: 1 })))
  }

  /**
   * For a node that misses `size` members without having lost them itself, such as one that has joined a minority. The oldest
   * garbage that it has copied was spared for them, and so ended soon after their loss.
   */
  infer(size: number, latestWrite: number, oldestGarbage: number): void {
    this.#merge([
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

  /** Keeps the latest loss, and the largest of the others, because that one most probably separates it from the cluster. */
  #merge(added: readonly Loss[]): void {
    const losses: Loss[] = []
    for (const loss of [...this.#losses, ...added].sort((one, other) => one.to - other.to)) {
      const previous = losses.at(-1)
      if (previous === undefined || loss.to - previous.to > this.#slack) losses.push(loss)
      else losses[losses.length - 1] = joined(previous, loss)
    }
    const largestFirst = losses.slice(0, -1).sort((one, other) => other.size - one.size)
    this.#set([...largestFirst.slice(0, 1), ...losses.slice(-1)])
  }

  #set(losses: readonly Loss[]): void {
    this.#losses = losses
    this.#reunitedAt = Number.POSITIVE_INFINITY
    this.#effects.append(this.#record)
  }

  get #record(): MemberNotesRecord {
    const notes: [string, number][] = [['losses', this.#losses.length]]
    for (const [index, { from, to, size }] of this.#losses.entries())
      notes.push([`from${index}`, from], [`to${index}`, to], [`size${index}`, size])
    return { kind: 'memberNotes', topic: 'missedCuts', notes }
  }
}

function joined(earlier: Loss, later: Loss): Loss {
  return { from: Math.min(earlier.from, later.from), to: later.to, size: earlier.size + later.size }
}
