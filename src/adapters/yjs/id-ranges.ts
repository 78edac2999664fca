/** A set of Yjs ids. An id is a client and a clock, and the set stores ranges of clocks for each client. */

/** The clocks from `from` up to, but not including, `to`. */
export interface ClockRange {
  readonly from: number
  readonly to: number
}

export class IdRanges {
  /** No list is empty. The ranges of a list are sorted, and no two of them overlap or touch. */
  readonly #byClient = new Map<number, ClockRange[]>()

  get isEmpty(): boolean {
    return this.#byClient.size === 0
  }

  /** Highest client first, which is the order of an encoded update. */
  clients(): [client: number, ranges: readonly ClockRange[]][] {
    return [...this.#byClient].sort(([a], [b]) => b - a)
  }

  add(client: number, from: number, to: number): void {
    if (from >= to) return
    const ranges = this.#byClient.get(client) ?? []
    this.#byClient.set(client, ranges)
    const first = firstEndingAfter(ranges, from - 1)
    let joined = { from, to }
    let count = 0
    for (let next = ranges[first]; next !== undefined && next.from <= to; next = ranges[first + count]) {
      joined = { from: Math.min(joined.from, next.from), to: Math.max(joined.to, next.to) }
      count++
    }
    ranges.splice(first, count, joined)
  }

  addAll(other: IdRanges): void {
    for (const [client, ranges] of other.#byClient) {
      for (const { from, to } of ranges) this.add(client, from, to)
    }
  }

  /** Returns a new set. The cost depends on the size of this set, and hardly on that of the other. */
  without(other: IdRanges): IdRanges {
    const rest = new IdRanges()
    for (const [client, ranges] of this.#byClient) {
      const holes = other.#byClient.get(client) ?? []
      for (const range of ranges) {
        let { from } = range
        let index = firstEndingAfter(holes, from)
        for (let hole = holes[index]; hole !== undefined && hole.from < range.to; hole = holes[index]) {
          rest.add(client, from, hole.from)
          from = hole.to
          index++
        }
        rest.add(client, from, range.to)
      }
    }
    return rest
  }

  overlaps(other: IdRanges): boolean {
    return !this.without(this.without(other)).isEmpty
  }
}

/** The index of the first range with `to > clock`, or the length of the list. */
function firstEndingAfter(ranges: readonly ClockRange[], clock: number): number {
  let low = 0
  let high = ranges.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((ranges[middle]?.to ?? 0) > clock) high = middle
    else low = middle + 1
  }
  return low
}
