/**
 * Coalesces additions to the same counter within one turn. The first is an ordinary write. The following ones *join*
 * it: their results are computed immediately, and a single write applies them all. A hot counter therefore costs two
 * writes per turn instead of one per call.
 *
 * An addition can join only if the store has not changed since the previous one. The joined additions are applied
 * before any other write, and before any read that needs more than this counter's total.
 */

import type { AckRequirement, Addition, Change, ChangeResult } from '../model/write-request.ts'
import type { Now, WriteInput } from '../protocol/step.ts'

interface JoinedCall {
  readonly op: number
  readonly results: readonly ChangeResult[]
  readonly ackRequirement: AckRequirement | undefined
}

/** Several additions, combined into one write. */
export interface JointWrite {
  readonly change: Addition
  readonly calls: readonly JoinedCall[]
  readonly now: Now
}

export class JoinedAdditions {
  /** The latest addition of the turn, if others may join it. */
  #latest: Addition | undefined
  /** The total that it returned. */
  #sum = 0
  /** The store's change count after that addition. */
  #storeChanges = 0
  /** The sum of the joined additions. */
  #by = 0
  #calls: JoinedCall[] = []
  #now: Now | undefined

  get isWaiting(): boolean {
    return this.#calls.length > 0
  }

  /** Records a completed write. If it was a single integer addition, later additions may join it. */
  begin([change, second]: readonly Change[], [sum]: readonly ChangeResult[], storeChanges: number): void {
    const isAddition = change?.kind === 'add' && second === undefined && Number.isSafeInteger(sum)
    this.#latest = isAddition && Number.isSafeInteger(change.by) && change.reverts === undefined ? change : undefined
    this.#sum = Number(sum)
    this.#storeChanges = storeChanges
  }

  /** The current total of a counter, or `undefined` unless additions to it can currently join. */
  sumOf(key: string, element: string, storeChanges: number): number | undefined {
    const latest = this.#latest
    const isKnown = latest?.key === key && latest.element === element && this.#storeChanges === storeChanges
    return isKnown ? this.#sum : undefined
  }

  /**
   * Whether the write can join. A write with an idempotency key cannot, because a push associates each idempotency key
   * with an entry of its own.
   */
  canJoin({ changes, options }: WriteInput, storeChanges: number): boolean {
    if (this.#latest === undefined) return false
    const [change] = changes
    if (change?.kind !== 'add' || change.reverts !== undefined || changes.length > 1) return false
    const { key, element, by, ifVersion } = change
    const isConditional = ifVersion !== undefined || options?.condition !== undefined
    if (options?.idempotencyKey !== undefined || isConditional || !Number.isSafeInteger(this.#by + by)) return false
    return Number.isSafeInteger((this.sumOf(key, element, storeChanges) ?? Number.NaN) + by)
  }

  join({ op, changes: [change] }: WriteInput, ackRequirement: AckRequirement | undefined, now: Now): void {
    const by = change?.kind === 'add' ? change.by : 0
    this.#by += by
    this.#sum += by
    this.#calls.push({ op, results: [this.#sum], ackRequirement })
    this.#now = now
  }

  /** Stops coalescing. Returns the combined write that the caller must apply, if any. */
  end(): JointWrite | undefined {
    const change = this.#latest
    if (change === undefined) return undefined
    this.#latest = undefined
    if (this.#now === undefined || this.#calls.length === 0) return undefined
    const joint = { change: { ...change, by: this.#by }, calls: this.#calls, now: this.#now }
    this.#by = 0
    this.#calls = []
    return joint
  }
}
