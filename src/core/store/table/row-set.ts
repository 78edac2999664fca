/** A set of rows, with one bit for each. Unlike a `Set`, it stays outside the heap and has no limit of 16 million items. */

const NO_WORDS: Int32Array = new Int32Array(0)

export class RowSet {
  /** Read-only for other classes. */
  size = 0
  #words = NO_WORDS

  has(row: number): boolean {
    return ((this.#words[row >>> 5] ?? 0) & (1 << row)) !== 0
  }

  add(row: number): void {
    if (this.has(row)) return
    const at = row >>> 5
    if (at >= this.#words.length) {
      const longer = new Int32Array(2 * at + 2)
      longer.set(this.#words)
      this.#words = longer
    }
    this.#words[at] = (this.#words[at] ?? 0) | (1 << row)
    this.size++
  }

  /** Returns whether the set had the row. */
  delete(row: number): boolean {
    if (!this.has(row)) return false
    this.#words[row >>> 5] = (this.#words[row >>> 5] ?? 0) & ~(1 << row)
    this.size--
    return true
  }

  /** Removes and returns the lowest row that is at least `first`, or −1 if there is none. */
  takeFrom(first: number): number {
    let mask = -1 << first
    for (let at = first >>> 5; at < this.#words.length && this.size > 0; at++) {
      const bits = (this.#words[at] ?? 0) & mask
      mask = -1
      if (bits === 0) continue
      const row = 32 * at + 31 - Math.clz32(bits & -bits)
      this.delete(row)
      return row
    }
    return -1
  }

  /** The rows in ascending order. The caller may delete the current row while iterating. */
  *[Symbol.iterator](): IterableIterator<number> {
    for (let at = 0; at < this.#words.length; at++)
      for (let bits = this.#words[at] ?? 0; bits !== 0; bits &= bits - 1) yield 32 * at + 31 - Math.clz32(bits & -bits)
  }
}
