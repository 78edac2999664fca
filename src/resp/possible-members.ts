/**
 * The members that a set or sorted set may have at some point of a transaction that has not run yet: the stored ones,
 * and all that earlier commands may have added. Commands such as `SUNIONSTORE` and `SPOP` write at most these.
 */

import { type Collection, inPages } from '../core/values/collection.ts'
import type { RangeUnit } from './commands/sorted-ranges.ts'

/** Consecutive ranks of the stored members, in the order of their names or scores. */
export interface Ranks {
  readonly unit: RangeUnit
  readonly start: number
  readonly end: number
}

export class PossibleMembers {
  readonly stored: Collection | undefined
  /** The members that may be new, or have a new score. */
  readonly added: Set<string> = new Set()
  /** The number of members that may have been added or removed, and so the most by which a rank has shifted. */
  changes = 0
  /** The number of members that were ever present, without those whose removal is already charged. */
  removable: number
  #mayLackStored = false
  /** The members that were added since the latest removal of a range. */
  readonly #uncharged: string[] = []
  /** The stored members for which such removals were charged last. */
  #charged: Ranks | undefined

  constructor(stored: Collection | undefined) {
    this.stored = stored
    this.removable = stored?.size ?? 0
  }

  get size(): number {
    return (this.stored?.size ?? 0) + this.added.size
  }

  mayHave(name: string): boolean {
    return this.added.has(name) || this.stored?.get(name) !== undefined
  }

  surelyHas(name: string): boolean {
    return !this.#mayLackStored && this.stored?.get(name) !== undefined
  }

  *all(): Iterable<string> {
    for (const [name] of this.stored?.list() ?? []) if (!this.added.has(name)) yield name
    yield* this.added
  }

  *storedAt({ unit, start, end }: Ranks): Iterable<string> {
    const { stored } = this
    if (stored === undefined) return
    const first = Math.max(0, start)
    const length = Math.max(0, Math.min(end, stored.size) - first)
    const read = (offset: number, count: number): ReturnType<Collection['byName']> =>
      unit === 'name' ? stored.byName(first + offset, count) : stored.byScore(first + offset, count)
    for (const [name] of inPages(length, read)) yield name
  }

  add(name: string): void {
    this.added.add(name)
    this.#uncharged.push(name)
    this.changes++
    this.removable++
  }

  /** Notes that up to `count` members may be gone. */
  noteRemovals(count: number): void {
    this.changes += count
    this.#mayLackStored ||= count > 0
  }

  /** Charges a removal of up to `count` members. Returns how many of these earlier removals do not already cover. */
  takeAny(count: number): number {
    const taken = Math.max(0, Math.min(count, this.removable))
    this.removable -= taken
    this.noteRemovals(taken)
    return taken
  }

  /** The members that a range of scores or names may remove, without those that the previous range has covered. */
  *takeRange(ranks: Ranks): Iterable<string> {
    const { unit, start, end } = ranks
    const former = this.#charged
    const overlaps = former?.unit === unit && start <= former.end && end >= former.start
    const covered = overlaps ? former : { start: end, end }
    this.#charged = { unit, start: Math.min(start, covered.start), end: Math.max(end, covered.end) }
    const before = { unit, start, end: covered.start }
    const after = { unit, start: covered.end, end }
    for (const names of [this.storedAt(before), this.storedAt(after), this.#uncharged.splice(0)]) {
      for (const name of names) {
        this.noteRemovals(1)
        yield name
      }
    }
  }
}
