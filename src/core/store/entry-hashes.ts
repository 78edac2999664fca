/**
 * The hashes of replaced entries that a snapshot had no memory to copy. A reconciliation still needs their contribution
 * to the sums that both sides compare. Each needs 21 bytes, regardless of its key and value.
 */

import { SetHash } from '../model/set-hash.ts'
import { RowNumbers } from './table/row-numbers.ts'

/** The sketch key, the weight, and the two lanes that an entry adds to the hash of all entries. */
export interface EntryHash {
  readonly k: number
  readonly weight: number
  readonly a: number
  readonly b: number
}

/** The four numbers of a hash, and the link to the previous item in its bucket. */
const ITEM_WORDS = 5
const ITEMS_PER_BUCKET = 4
const ITEM_BYTES = 4 * ITEM_WORDS + 4 / ITEMS_PER_BUCKET

export class EntryHashes {
  /** Read-only for other classes. */
  size = 0
  readonly #words = new RowNumbers(Uint32Array)
  /** The link to the latest item of each bucket. A link is an index plus 1, and 0 ends a chain. */
  readonly #buckets = new RowNumbers(Uint32Array)
  readonly #bucketCount: number

  constructor(sizeMax: number) {
    this.#bucketCount = 1 + Math.floor(sizeMax / ITEMS_PER_BUCKET)
  }

  get memoryBytes(): number {
    return ITEM_BYTES * this.size
  }

  /** Returns the index of the new item. */
  add({ k, weight, a, b }: EntryHash): number {
    const index = this.size++
    const bucket = k % this.#bucketCount
    const words = [k, weight, a, b, this.#buckets.get(bucket)]
    for (const [at, word] of words.entries()) this.#words.set(ITEM_WORDS * index + at, word)
    this.#buckets.set(bucket, index + 1)
    return index
  }

  at(index: number): EntryHash {
    const word = (at: number): number => this.#words.get(ITEM_WORDS * index + at)
    return { k: word(0), weight: word(1), a: word(2), b: word(3) }
  }

  /** The sum of the items with this sketch key; `undefined` if there is none. */
  sumOf(k: number): SetHash | undefined {
    let sum: SetHash | undefined
    for (let link = this.#buckets.get(k % this.#bucketCount); link > 0; link = this.#words.get(ITEM_WORDS * link - 1)) {
      const item = this.at(link - 1)
      if (item.k !== k) continue
      sum ??= new SetHash()
      sum.add(item.a, item.b)
    }
    return sum
  }
}
