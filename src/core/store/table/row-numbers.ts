/** An off-heap array with one number per row, initially 0. A page is allocated when it first gets a non-zero number. */

const PAGE_BITS = 10
const PAGE_ROWS = 2 ** PAGE_BITS

type Page = Uint32Array | Float64Array

export class RowNumbers {
  readonly #pages: (Page | undefined)[] = []
  readonly #Page: new (
    length: number,
  ) => Page

  /** The type of the pages decides which numbers fit. */
  constructor(page: new (length: number) => Page) {
    this.#Page = page
  }

  get(row: number): number {
    return this.#pages[row >>> PAGE_BITS]?.[row & (PAGE_ROWS - 1)] ?? 0
  }

  set(row: number, number: number): void {
    const at = row >>> PAGE_BITS
    if (number === 0 && this.#pages[at] === undefined) return
    while (this.#pages.length <= at) this.#pages.push(undefined)
    const page = this.#pages[at] ?? new this.#Page(PAGE_ROWS)
    this.#pages[at] = page
    page[row & (PAGE_ROWS - 1)] = number
  }
}
