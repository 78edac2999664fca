/**
 * Rows of a store whose entry has changed since the sketch took it in, each with the weight that the sketch still has for
 * it. A row has one possible place, so a search reads one number. The table grows with the rows that a burst overwrites,
 * up to a maximum. A row that finds its place taken stays out, and the sketch is updated at once.
 */

/** Powers of two. A place takes 12 bytes. */
const PLACES_MIN = 16_384
const PLACES_MAX = 262_144

export class OutdatedRows {
  /** The row in each place, plus 1; 0 marks a free place. */
  #rows = new Uint32Array(PLACES_MIN)
  #weights = new Int32Array(PLACES_MIN)
  /** The rows in all places. */
  #list = new Uint32Array(PLACES_MIN)
  length = 0

  has(row: number): boolean {
    return this.#rows[this.#placeOf(row)] === row + 1
  }

  /** The weight that the sketch has for a row of this list. */
  weightOf(row: number): number {
    return this.#weights[this.#placeOf(row)] ?? 0
  }

  /** Sets the weight of a row. Returns false if another row has its place. */
  set(row: number, weight: number): boolean {
    const places = this.#rows.length
    if (2 * this.length > places && places < PLACES_MAX) this.#grow()
    const place = this.#placeOf(row)
    if (this.#rows[place] === 0) {
      this.#rows[place] = row + 1
      this.#list[this.length++] = row
    } else if (!this.has(row)) return false
    this.#weights[place] = weight
    return true
  }

  /** Removes the row that came last, and returns it. */
  take(): number {
    const row = this.#list[--this.length] ?? 0
    this.#rows[this.#placeOf(row)] = 0
    return row
  }

  #placeOf(row: number): number {
    return row & (this.#rows.length - 1)
  }

  /** Rows with different places also have different places in a table of twice the size. */
  #grow(): void {
    const rows = this.#list.subarray(0, this.length)
    const weights = rows.map((row) => this.weightOf(row))
    const places = 2 * this.#rows.length
    this.#rows = new Uint32Array(places)
    this.#weights = new Int32Array(places)
    this.#list = new Uint32Array(places)
    this.length = 0
    for (let at = 0; at < rows.length; at++) this.set(rows[at] ?? 0, weights[at] ?? 0)
  }
}
