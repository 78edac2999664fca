/**
 * Assigns rows to a few classes. It counts the rows of each class, and finds the row of a given rank by skipping whole
 * pages, so a uniformly random row costs microseconds. A row takes one byte.
 */

import { invariant } from '../../errors.ts'

const PAGE_BITS = 12
const PAGE_MASK: number = 2 ** PAGE_BITS - 1

/** The default class, whose rows are not counted. */
export const NO_CLASS = 0

interface Page {
  readonly classes: Uint8Array
  /** By class. */
  readonly counts: Uint16Array
}

export class RowClasses {
  readonly #pages: Page[] = []
  /** By class. Invariant: the sums of the counts of all pages. */
  readonly #counts: Uint32Array

  /** The classes are the numbers from 1 to `greatest`, at most 255. */
  constructor(greatest: number) {
    this.#counts = new Uint32Array(greatest + 1)
  }

  countOf(rowClass: number): number {
    return this.#counts[rowClass] ?? 0
  }

  set(row: number, rowClass: number): void {
    const former = this.#pages[row >>> PAGE_BITS]?.classes[row & PAGE_MASK] ?? NO_CLASS
    if (former === rowClass) return
    const page = this.#pageOf(row)
    page.classes[row & PAGE_MASK] = rowClass
    this.#count(page, former, -1)
    this.#count(page, rowClass, 1)
  }

  /** The row at the zero-based position `rank` within its class. `rank` must be below `countOf(rowClass)`. */
  rowAt(rowClass: number, rank: number): number {
    invariant(rank < this.countOf(rowClass), 'a rank is below the count of its class')
    let left = rank
    for (const [index, { classes, counts }] of this.#pages.entries()) {
      const count = counts[rowClass] ?? 0
      if (left >= count) {
        left -= count
        continue
      }
      for (let at = 0; at < classes.length; at++) {
        if (classes[at] !== rowClass) continue
        if (left === 0) return (index << PAGE_BITS) + at
        left--
      }
    }
    invariant(false, 'the pages have all rows of a class')
  }

  #count({ counts }: Page, rowClass: number, by: 1 | -1): void {
    if (rowClass === NO_CLASS) return
    counts[rowClass] = (counts[rowClass] ?? 0) + by
    this.#counts[rowClass] = this.countOf(rowClass) + by
  }

  #pageOf(row: number): Page {
    let page = this.#pages[row >>> PAGE_BITS]
    while (page === undefined) {
      this.#pages.push({ classes: new Uint8Array(2 ** PAGE_BITS), counts: new Uint16Array(this.#counts.length) })
      page = this.#pages[row >>> PAGE_BITS]
    }
    return page
  }
}
