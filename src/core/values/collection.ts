/**
 * A map, a set or a ranking, read in parts. A call costs as much as it returns, whatever the size of the value. Read a
 * collection before the next write.
 */

import { type CollectionType, toElement } from '../model/hidden-key.ts'
import type { ElementIndex } from '../store/indexes/element-index.ts'
import type { SortedRows } from '../store/indexes/sorted-rows.ts'
import { type Content, contentOf } from './counter.ts'
import type { ValueIndex } from './value-index.ts'

export type Element<T = Content> = readonly [name: string, content: T]

const NO_BYTES = new Uint8Array(0)

export class Collection {
  readonly type: CollectionType
  readonly #value: ValueIndex
  readonly #index: ElementIndex

  constructor(value: ValueIndex, index: ElementIndex) {
    this.type = index.type
    this.#value = value
    this.#index = index
  }

  get size(): number {
    return this.#index.byName.size
  }

  /** Of the lowest and the highest score of a ranking, the one further from 0. */
  get greatestMagnitude(): number {
    const { first, last } = this.#index.byScore
    return Math.max(-this.#index.scoreAt(first), this.#index.scoreAt(last))
  }

  get(name: string): Content | undefined {
    return contentOf(this.#value.element(toElement(this.type, name)))
  }

  /** The hidden key of one entry of an element. */
  entryKeyOf(name: string): string | undefined {
    const { entry, shards } = this.#value.element(toElement(this.type, name))
    return (entry ?? shards[0])?.key
  }

  /** The number of members of a ranking before this one; `undefined` if it is not there. */
  rankOf(name: string): number | undefined {
    const row = this.#value.rowOf(toElement(this.type, name))
    const position = row < 0 ? -1 : this.#index.byScore.find(row, this.#index.scoreAt(row))
    return position < 0 ? undefined : this.#index.byScore.rankAt(position)
  }

  /** The elements from this rank on, in the order of their names. */
  byName(rank: number, limit: number, reverse = false): Element[] {
    const contentAt = (_: number, name: string): Content =>
      this.type === 'set' ? NO_BYTES : (this.get(name) ?? NO_BYTES)
    return this.#read(this.#index.byName, rank, limit, reverse, contentAt)
  }

  /** The members of a ranking from this rank on, by score and then by name. */
  byScore(rank: number, limit: number, reverse = false): Element<number>[] {
    return this.#read(this.#index.byScore, rank, limit, reverse, (row) => this.#index.scoreAt(row))
  }

  /** The number of names before this one. No name lies between a name and the same with U+0000 behind it. */
  rankOfName(name: string): number {
    const { byName, compareWith } = this.#index
    return byName.rankAt(byName.seek(0, name, compareWith))
  }

  /** The number of members with a lower score, or with this score and a name before `name`. */
  rankOfScore(score: number, name = ''): number {
    const { byScore, compareWith } = this.#index
    return byScore.rankAt(byScore.seek(score, name, name === '' ? () => 1 : compareWith))
  }

  /** The number of members with at most this score. */
  rankAbove(score: number): number {
    return this.#index.byScore.rankAt(this.#index.byScore.seekAbove(score))
  }

  /**
   * The members with scores from `from` to `to`, rising or falling. Members of one score stand in the order of their names
   * in both directions. Of those with the score `from`, only the ones from `name` on.
   */
  between(from: number, to: number, name: string, limit: number): Element<number>[] {
    const start = this.rankOfScore(from, name)
    const first = this.byScore(start, Math.min(limit, this.rankAbove(Math.max(from, to)) - start))
    if (from <= to) return first
    const end = this.rankOfScore(from)
    const falling = this.byScore(end - 1, Math.min(limit - first.length, end - this.rankOfScore(to)), true)
    // The limit may cut the members of the last score, whose first names count.
    const lowest = falling.at(-1)?.[1] ?? 0
    const higher = falling.filter(([, score]) => score > lowest).reverse()
    const last = this.byScore(this.rankOfScore(lowest), falling.length - higher.length)
    return [...first, ...higher.sort(([, a], [, b]) => b - a), ...last]
  }

  #read<T>(
    rows: SortedRows,
    rank: number,
    limit: number,
    reverse: boolean,
    contentAt: (row: number, name: string) => T,
  ): Element<T>[] {
    const elements: Element<T>[] = []
    if (rank < 0 || rank >= rows.size || limit <= 0) return elements
    rows.walk(rows.seekRank(rank), reverse, (row) => {
      const name = this.#index.nameAt(row)
      return elements.push([name, contentAt(row, name)]) < limit
    })
    return elements
  }
}

/** `undefined`: readers find a plain value, a counter or nothing. */
export function collectionOf(value: ValueIndex): Collection | undefined {
  const index = value.collection(value.type ?? 'plain')
  return index && new Collection(value, index)
}
