/**
 * Maps each row to the reference of its record. It uses arrays of bounded size, because growing a single array would
 * copy it, which with a million rows would block the event loop.
 */

const PART_BITS = 12
const PART_ROWS: number = 2 ** PART_BITS
const PART_MASK: number = PART_ROWS - 1
/** The first array starts small, so that small stores need little memory. */
const FIRST_PART_ROWS_MIN = 16
const NO_ROWS: Uint32Array = new Uint32Array(0)

export class RowReferences {
  /** All parts but the first have `PART_ROWS` rows. */
  readonly #parts: Uint32Array[] = [new Uint32Array(FIRST_PART_ROWS_MIN)]

  /** 0 for a row without a record. */
  get(row: number): number {
    return (this.#parts[row >>> PART_BITS] ?? NO_ROWS)[row & PART_MASK] ?? 0
  }

  /** New rows must be added in ascending order. */
  set(row: number, reference: number): void {
    const number = row >>> PART_BITS
    let part = this.#parts[number] ?? NO_ROWS
    const isFull = (row & PART_MASK) >= part.length
    if (isFull) {
      const former = part
      part = new Uint32Array(number > 0 ? PART_ROWS : 2 * former.length)
      part.set(former)
      this.#parts[number] = part
    }
    part[row & PART_MASK] = reference
  }
}
