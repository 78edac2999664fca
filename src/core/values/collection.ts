/**
 * Reads parts of a map, set or ranking. With an index, the cost of a call depends on the size of its result, not on the
 * size of the value. A collection is valid only until the next write.
 */

import { type CollectionType, toElement } from '../model/hidden-key.ts'
import { compareKeys } from '../model/key.ts'
import { type Content, contentOf, type ElementEntries, scoreOf } from './counter.ts'

export type Element<T = Content> = readonly [name: string, content: T]

/** An array, or elements that are read only as an iteration reaches them. */
export type ElementList<T = Content> = Iterable<Element<T>> & { readonly length: number }

const PAGE_ELEMENTS = 1_000

/** Reads a long list page by page, since an array of all elements would take more memory than they do in the store. */
export function inPages<T>(
  length: number,
  read: (offset: number, count: number) => readonly Element<T>[],
): ElementList<T> {
  if (length <= PAGE_ELEMENTS) return length === 0 ? [] : read(0, length)
  return {
    length,
    *[Symbol.iterator]() {
      for (let offset = 0; offset < length; offset += PAGE_ELEMENTS)
        yield* read(offset, Math.min(PAGE_ELEMENTS, length - offset))
    },
  }
}

/** The value to which a collection belongs. */
export interface Elements {
  element(element: string): ElementEntries
}

export abstract class Collection {
  readonly type: CollectionType
  readonly #value: Elements

  constructor(value: Elements, type: CollectionType) {
    this.type = type
    this.#value = value
  }

  abstract readonly size: number
  /** Visits the names from this rank on, in their order or in reverse, until `visit` returns false. */
  abstract walkNames(rank: number, reverse: boolean, visit: (name: string) => boolean): void
  /** The elements from this rank on, in the order of their names. */
  abstract byName(rank: number, limit: number, reverse?: boolean): Element[]
  /** The members of a ranking from this rank on, by score and then by name. */
  abstract byScore(rank: number, limit: number, reverse?: boolean): Element<number>[]
  /** The number of members of a ranking before this one; `undefined` if it is not there. */
  abstract rankOf(name: string): number | undefined
  /** The number of names that sort before this one. Append U+0000 to include the name itself. */
  abstract rankOfName(name: string): number
  /** The number of members with a lower score, or with this score and a name before `name`. */
  abstract rankOfScore(score: number, name?: string): number
  /** The number of members with at most this score. */
  abstract rankAbove(score: number): number

  /** The greatest absolute value of any score in a ranking. */
  get greatestMagnitude(): number {
    const scoreAt = (rank: number): number => this.byScore(rank, 1)[0]?.[1] ?? 0
    return Math.max(-scoreAt(0), scoreAt(this.size - 1))
  }

  /** As `byName`, but reads the elements in pages. */
  list(rank = 0, limit: number = this.size): ElementList {
    return inPages(Math.min(limit, this.size - rank), (offset, count) => this.byName(rank + offset, count))
  }

  get(name: string): Content | undefined {
    return contentOf(this.#value.element(toElement(this.type, name)))
  }

  /** The hidden key of one entry of an element. */
  entryKeyOf(name: string): string | undefined {
    const { entry, shards } = this.#value.element(toElement(this.type, name))
    return (entry ?? shards[0])?.key
  }

  /**
   * The members with scores from `from` to `to`, ascending or descending. In both directions, members with equal scores
   * are in ascending name order. Members with the score `from` are skipped if they sort before `name`.
   */
  between(from: number, to: number, name: string, limit: number): Element<number>[] {
    const start = this.rankOfScore(from, name)
    const first = this.byScore(start, Math.min(limit, this.rankAbove(Math.max(from, to)) - start))
    if (from <= to) return first
    const end = this.rankOfScore(from)
    const falling = this.byScore(end - 1, Math.min(limit - first.length, end - this.rankOfScore(to)), true)
    // The limit may split the members with the last score. The result must contain those with the first names.
    const lowest = falling.at(-1)?.[1] ?? 0
    const higher = falling.filter(([, score]) => score > lowest).reverse()
    const last = this.byScore(this.rankOfScore(lowest), falling.length - higher.length)
    return [...first, ...higher.sort(([, a], [, b]) => b - a), ...last]
  }
}

/** The collection of a value without an index. It reads all elements as soon as a call needs them in order. */
export class ListedCollection extends Collection {
  readonly size: number
  readonly #read: () => readonly Element[]
  #named: readonly Element[] | undefined
  #scored: readonly Element<number>[] | undefined

  /** `read` returns the elements in the order of their names. */
  constructor(value: Elements, type: CollectionType, size: number, read: () => readonly Element[]) {
    super(value, type)
    this.size = size
    this.#read = read
  }

  walkNames(rank: number, reverse: boolean, visit: (name: string) => boolean): void {
    for (const [name] of this.byName(rank, this.size, reverse)) if (!visit(name)) return
  }

  byName(rank: number, limit: number, reverse = false): Element[] {
    return partOf(this.#byName, rank, limit, reverse)
  }

  byScore(rank: number, limit: number, reverse = false): Element<number>[] {
    return partOf(this.#byScore, rank, limit, reverse)
  }

  rankOf(name: string): number | undefined {
    const rank = this.#byScore.findIndex(([other]) => other === name)
    return rank < 0 ? undefined : rank
  }

  rankOfName(name: string): number {
    return countWhile(this.#byName, ([other]) => compareKeys(other, name) < 0)
  }

  rankOfScore(score: number, name = ''): number {
    return countWhile(this.#byScore, ([other, own]) => (own === score ? compareKeys(other, name) < 0 : own < score))
  }

  rankAbove(score: number): number {
    return countWhile(this.#byScore, ([, own]) => own <= score)
  }

  get #byName(): readonly Element[] {
    this.#named ??= this.#read()
    return this.#named
  }

  /** The sort is stable, so members of one score stay in the order of their names. */
  get #byScore(): readonly Element<number>[] {
    if (this.type !== 'ranking') return []
    this.#scored ??= this.#byName
      .map(([name, content]): Element<number> => [name, scoreOf(content)])
      .sort(([, a], [, b]) => Number(a > b) - Number(a < b))
    return this.#scored
  }
}

function partOf<T>(all: readonly T[], rank: number, limit: number, reverse: boolean): T[] {
  if (rank < 0 || rank >= all.length || limit <= 0) return []
  return reverse ? all.slice(Math.max(0, rank + 1 - limit), rank + 1).reverse() : all.slice(rank, rank + limit)
}

function countWhile<T>(all: readonly T[], isBefore: (item: T) => boolean): number {
  const count = all.findIndex((item) => !isBefore(item))
  return count < 0 ? all.length : count
}
