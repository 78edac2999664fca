/** The collection of an indexed value. Each call searches the index by name or by score. */

import { toElement } from '../../model/hidden-key.ts'
import type { SortedRows } from '../../store/indexes/sorted-rows.ts'
import { Collection, type Element, type Elements } from '../collection.ts'
import type { Content } from '../counter.ts'
import type { ElementIndex } from './element-index.ts'

const NO_BYTES = new Uint8Array(0)

interface IndexedElements extends Elements {
  /** The row that represents an element in the index, or −1. */
  rowOf(element: string): number
}

export class IndexedCollection extends Collection {
  readonly #value: IndexedElements
  readonly #index: ElementIndex

  constructor(value: IndexedElements, index: ElementIndex) {
    super(value, index.type)
    this.#value = value
    this.#index = index
  }

  get size(): number {
    return this.#index.byName.size
  }

  walkNames(rank: number, reverse: boolean, visit: (name: string) => boolean): void {
    this.#walk(this.#index.byName, rank, reverse, (_, name) => visit(name))
  }

  byName(rank: number, limit: number, reverse = false): Element[] {
    const contentAt = (_: number, name: string): Content =>
      this.type === 'set' ? NO_BYTES : (this.get(name) ?? NO_BYTES)
    return this.#read(this.#index.byName, rank, limit, reverse, contentAt)
  }

  byScore(rank: number, limit: number, reverse = false): Element<number>[] {
    return this.#read(this.#index.byScore, rank, limit, reverse, (row) => this.#index.scoreAt(row))
  }

  rankOf(name: string): number | undefined {
    const row = this.#value.rowOf(toElement(this.type, name))
    const position = row < 0 ? -1 : this.#index.byScore.find(row, this.#index.scoreAt(row))
    return position < 0 ? undefined : this.#index.byScore.rankAt(position)
  }

  rankOfName(name: string): number {
    const { byName, compareWith } = this.#index
    return byName.rankAt(byName.seek(0, name, compareWith))
  }

  rankOfScore(score: number, name = ''): number {
    const { byScore, compareWith } = this.#index
    return byScore.rankAt(byScore.seek(score, name, name === '' ? () => 1 : compareWith))
  }

  rankAbove(score: number): number {
    return this.#index.byScore.rankAt(this.#index.byScore.seekAbove(score))
  }

  #read<T>(
    rows: SortedRows,
    rank: number,
    limit: number,
    reverse: boolean,
    contentAt: (row: number, name: string) => T,
  ): Element<T>[] {
    const elements: Element<T>[] = []
    if (limit <= 0) return elements
    this.#walk(rows, rank, reverse, (row, name) => {
      elements.push([name, contentAt(row, name)])
      return elements.length < limit
    })
    return elements
  }

  #walk(rows: SortedRows, rank: number, reverse: boolean, visit: (row: number, name: string) => boolean): void {
    if (rank < 0 || rank >= rows.size) return
    rows.walk(rows.seekRank(rank), reverse, (row) => visit(row, this.#index.nameAt(row)))
  }
}
