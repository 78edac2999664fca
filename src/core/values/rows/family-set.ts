/** A set of families, by their numbers in the `FamilyTable`. A listed family needs one bit outside the heap. */

import { RowSet } from '../../store/table/row-set.ts'
import { FIRST_OBJECT, NO_FAMILY } from './family-table.ts'

export class FamilySet {
  readonly #heads = new RowSet()
  readonly #objects = new Set<number>()

  get size(): number {
    return this.#heads.size + this.#objects.size
  }

  has(number: number): boolean {
    return number !== NO_FAMILY && this.#partOf(number).has(number)
  }

  add(number: number): void {
    if (number !== NO_FAMILY) this.#partOf(number).add(number)
  }

  /** Returns whether the set had the family. */
  delete(number: number): boolean {
    return number !== NO_FAMILY && this.#partOf(number).delete(number)
  }

  /** Removes each family, and yields it. */
  *drain(): Generator<number, void> {
    for (let head = this.#heads.takeFrom(0); head !== NO_FAMILY; head = this.#heads.takeFrom(head)) yield head
    yield* this.#objects
    this.#objects.clear()
  }

  #partOf(number: number): RowSet | Set<number> {
    return number >= FIRST_OBJECT ? this.#objects : this.#heads
  }
}
