/**
 * Counts the keys that readers see, without a scan. Each living plain entry is one key, and so is each family with living
 * rows, unless it is *surplus*: its value was deleted or has expired, or its plain entry is counted already.
 *
 * Only changed families are examined. That builds no index, so reading the count never affects what the replica does.
 */

import type { LiveEntry } from '../model/entry.ts'
import { elementOf, isShardKey } from '../model/hidden-key.ts'
import type { Store } from '../store/store.ts'
import { isThere } from './counter.ts'
import { type Families, NO_ROW } from './rows/families.ts'
import type { ValueIndexes } from './rows/value-indexes.ts'
import { typeByCounts } from './value.ts'

/** Changed families are examined in batches of this size, so a hot value is rarely examined and a read has little to do. */
const UNCOUNTED_MAX = 1_000

export class KeyCount {
  readonly #store: Store
  readonly #indexes: ValueIndexes
  readonly #families: Families

  constructor(store: Store, indexes: ValueIndexes) {
    this.#store = store
    this.#indexes = indexes
    this.#families = indexes.families
  }

  /** A large value whose index is being built is counted as before, until the index is complete. */
  get total(): number {
    this.#examineChanged()
    const { livingRows, livingCount, surplus } = this.#families
    return this.#store.liveCount - livingRows + livingCount - surplus.size
  }

  /** Whether the internal entries of this key add no key to the total. */
  isSurplus(key: string): boolean {
    this.#examineChanged()
    return this.#families.surplus.has(this.#families.numberOf(key))
  }

  /** Must be called after the store has changed, to bound the work that is left for a read. */
  keepUp(): void {
    if (this.#families.uncounted.size >= UNCOUNTED_MAX) this.#examineChanged()
  }

  #examineChanged(): void {
    const { uncounted, surplus } = this.#families
    for (const number of uncounted.drain()) {
      const isSurplus = this.#examine(this.#families.keyOf(number))
      if (isSurplus === true) surplus.add(number)
      if (isSurplus === false) surplus.delete(number)
    }
  }

  /** Whether a family is surplus; `undefined` until its index is complete. */
  #examine(key: string): boolean | undefined {
    if (this.#families.anyLivingRowOf(key) === NO_ROW) return false
    const plainRow = this.#store.rowOf(key)
    const hasPlainValue = plainRow !== NO_ROW && this.#store.stateOf(plainRow) === 'living'
    // The cluster keeps entries of its own under the empty key.
    if (hasPlainValue || key === '') return true
    const family = this.#families.indexedOf(key)
    const index = family && this.#indexes.completeIndexOf(family)
    if (index !== undefined) return typeByCounts(index) === undefined
    return family !== undefined && this.#indexes.isLarge(family) ? undefined : !this.#hasElement(key)
  }

  /** Reads all rows of a small value without markers. */
  #hasElement(key: string): boolean {
    const shardsByElement = new Map<string, LiveEntry[]>()
    for (const rows of this.#families.rowsOf(key))
      for (const row of rows) {
        const entry = this.#store.records.borrowAt(row) as LiveEntry
        if (!isShardKey(entry.key)) return true
        const element = elementOf(entry.key)
        shardsByElement.set(element, [...(shardsByElement.get(element) ?? []), entry])
      }
    return [...shardsByElement.values()].some((shards) => isThere({ entry: undefined, shards }))
  }
}
