/**
 * A set of keys in bounded memory. It never loses a key, but may gain others: when it is full, it joins the two neighbours
 * with the longest common prefix into one span. So many keys below `locks/` and `stock/` do not add those below `sessions/`.
 */

import { compareKeys } from '../../core/model/key.ts'
import { inRange, type KeyRange } from '../../core/model/key-range.ts'

const SPANS_MAX = 128

interface Span {
  readonly first: string
  readonly last: string
}

export class KeySpans {
  /** In the order of keys, and disjoint. */
  readonly #spans: Span[] = []

  add(key: string): void {
    if (this.overlaps({ gte: key, lte: key })) return
    const before = this.#spans.findLastIndex(({ last }) => compareKeys(last, key) < 0)
    this.#spans.splice(before + 1, 0, { first: key, last: key })
    if (this.#spans.length > SPANS_MAX) this.#joinClosest()
  }

  overlaps({ gt, gte, lt, lte }: KeyRange): boolean {
    return this.#spans.some(({ first, last }) => inRange(last, { gt, gte }) && inRange(first, { lt, lte }))
  }

  #joinClosest(): void {
    const joined = this.#spans.slice(1).map(({ last }, at) => ({ first: this.#spans[at]?.first ?? last, last }))
    const lengths = joined.map(({ first, last }) => commonPrefixLength(first, last))
    const at = lengths.indexOf(Math.max(...lengths))
    this.#spans.splice(at, 2, ...joined.slice(at, at + 1))
  }
}

function commonPrefixLength(one: string, other: string): number {
  let length = 0
  while (length < one.length && one[length] === other[length]) length++
  return length
}
