/**
 * Lists of entries that stay as they are while the store changes. A long list shares the memory of the store: it has the
 * rows of its entries and a reader of the records of that moment, and makes an entry when it is read.
 */

import type { Entry } from '../../model/entry.ts'
import type { RecordReader } from './record-reader.ts'

/** A list of so few entries is an array: to freeze the reader would take longer. */
export const LISTED_MAX = 64

export type EntryList = Pick<readonly Entry[], 'length' | 'at'> & Iterable<Entry>

export class FrozenEntries implements EntryList {
  readonly length: number
  readonly reader: RecordReader
  readonly #rows: readonly Uint32Array[]
  /** The index of the first entry of each part of the rows, and `length`. */
  readonly #starts: number[] = [0]
  /** The part that was read last: entries are read in order. */
  #part = 0

  constructor(reader: RecordReader, rows: readonly Uint32Array[]) {
    this.reader = reader
    this.#rows = rows
    let length = 0
    for (const part of rows) {
      length += part.length
      this.#starts.push(length)
    }
    this.length = length
  }

  at(index: number): Entry | undefined {
    if (index < 0 || index >= this.length) return undefined
    while (index < (this.#starts[this.#part] ?? 0)) this.#part--
    while (index >= (this.#starts[this.#part + 1] ?? 0)) this.#part++
    const row = this.#rows[this.#part]?.[index - (this.#starts[this.#part] ?? 0)] ?? 0
    return this.reader.entryAt(row)
  }

  *[Symbol.iterator](): IterableIterator<Entry> {
    for (const part of this.#rows) for (const row of part) yield this.reader.entryAt(row)
  }
}
