/**
 * The rows whose entries have changed since they were added to the sketch, each with the weight that the sketch still
 * has for it. The table is direct-mapped, so a lookup reads one slot. It grows, up to a maximum, with the number of
 * rows that a burst overwrites. If a row's slot is occupied, the row is not added, and the caller updates the sketch
 * immediately.
 */

/** The number of slots is a power of two. Each needs 12 bytes. */
const SLOTS_MIN = 16_384
const SLOTS_MAX = 262_144

export class OutdatedRows {
  /** The row in each slot plus 1, or 0 if the slot is free. */
  #rows = new Uint32Array(SLOTS_MIN)
  #weights = new Int32Array(SLOTS_MIN)
  /** The same rows in insertion order. */
  #list = new Uint32Array(SLOTS_MIN)
  length = 0

  has(row: number): boolean {
    return this.#rows[this.#slotOf(row)] === row + 1
  }

  /** The weight that the sketch has for a row of this list. */
  weightOf(row: number): number {
    return this.#weights[this.#slotOf(row)] ?? 0
  }

  /** Sets the weight of a row. Returns false if another row occupies its slot. */
  set(row: number, weight: number): boolean {
    const slots = this.#rows.length
    if (2 * this.length > slots && slots < SLOTS_MAX) this.#grow()
    const slot = this.#slotOf(row)
    if (this.#rows[slot] === 0) {
      this.#rows[slot] = row + 1
      this.#list[this.length++] = row
    } else if (!this.has(row)) return false
    this.#weights[slot] = weight
    return true
  }

  /** Removes and returns the most recently added row. */
  take(): number {
    const row = this.#list[--this.length] ?? 0
    this.#rows[this.#slotOf(row)] = 0
    return row
  }

  #slotOf(row: number): number {
    return row & (this.#rows.length - 1)
  }

  /** Doubling the table cannot cause collisions: rows in different slots stay in different slots. */
  #grow(): void {
    const rows = this.#list.subarray(0, this.length)
    const weights = rows.map((row) => this.weightOf(row))
    const slots = 2 * this.#rows.length
    this.#rows = new Uint32Array(slots)
    this.#weights = new Int32Array(slots)
    this.#list = new Uint32Array(slots)
    this.length = 0
    for (let at = 0; at < rows.length; at++) this.set(rows[at] ?? 0, weights[at] ?? 0)
  }
}
