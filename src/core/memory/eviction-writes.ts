/**
 * Computes the writes that evict values. The rule `whole`: they free all memory of a merged value without waiting for any
 * member, whereas a client's delete leaves counts and hidden elements for the upkeep.
 */

import type { EntryChange } from '../model/entry-change.ts'
import { elementOf, isMarkerKey, ownerOf } from '../model/hidden-key.ts'
import type { Now } from '../protocol/step.ts'
import type { Store } from '../store/store.ts'
import { isThere } from '../values/counter.ts'
import { hides } from '../values/markers.ts'
import type { MergedValues } from '../values/merged-values.ts'
import { NO_ROW } from '../values/rows/families.ts'
import { eachRow } from '../values/rows/value-index.ts'
import type { EvictionOrder } from './eviction-order.ts'

/** The writes of one slice, and what is left of its two limits. */
interface Slice {
  readonly changes: EntryChange[]
  rowsLeft: number
  bytesLeft: number
}

/** One pass over the rows of a large value that was deleted or has expired. */
interface Purge {
  readonly key: string
  readonly rows: Iterator<number>
}

export class EvictionWrites {
  readonly counters = { keysEvicted: 0 }
  readonly #store: Store
  readonly #values: MergedValues
  readonly #order: EvictionOrder
  #purge: Purge | undefined

  constructor(store: Store, values: MergedValues, order: EvictionOrder) {
    this.#store = store
    this.#values = values
    this.#order = order
  }

  get hasMore(): boolean {
    return this.#purge !== undefined || this.#values.indexes.hidingInCache.size > 0 || !this.#order.isEmpty
  }

  /**
   * Returns writes that free about `bytes`, visiting about `rowsMax` rows at most. Deleted data is evicted before live
   * values.
   */
  nextSlice(bytes: number, rowsMax: number, now: Now): Readonly<Slice> {
    const slice: Slice = { changes: [], rowsLeft: rowsMax, bytesLeft: bytes }
    this.#purge ??= this.#nextPurge()
    if (this.#purge !== undefined) this.#removeHidden(this.#purge, slice)
    else if (this.#order.hasExcessRemains) this.#removeRemains(slice, now)
    else this.#evictOldest(slice, now)
    return slice
  }

  #evictOldest(slice: Slice, now: Now): void {
    while (hasRoom(slice) && !this.#order.isEmpty) {
      slice.rowsLeft--
      const key = this.#order.takeOldest()
      if (key === undefined) continue
      if (this.#values.families.has(key)) this.#evictMerged(key, slice, now)
      else {
        this.counters.keysEvicted++
        this.#end('delete', this.#store.rowOf(key), slice)
      }
    }
  }

  #evictMerged(key: string, slice: Slice, now: Now): void {
    const values = this.#values
    const plainRow = this.#store.rowOf(key)
    const hasPlainValue = plainRow !== NO_ROW && this.#store.stateOf(plainRow) === 'living'
    // The rule `agreed` covers the increments of an agreed number.
    if (hasPlainValue && this.#store.records.headAt(plainRow).isAgreed) return
    if (values.at(key).type !== undefined) this.counters.keysEvicted++
    const family = values.families.indexedOf(key)
    if (family !== undefined && values.writer(now).node.isLarge(family.rows.size)) {
      // A marker hides the value immediately, and the next slices purge it.
      for (const change of values.compute([{ kind: 'delete', key }], now).changes) slice.changes.push(change)
      slice.bytesLeft -= family.bytes
      return
    }
    if (hasPlainValue) this.#end('delete', plainRow, slice)
    for (const row of eachRow([...values.families.rowsOf(key), family?.markers ?? []])) {
      slice.rowsLeft--
      this.#end('removeVersion', row, slice)
    }
  }

  /** The rule `remains`. */
  #removeRemains(slice: Slice, now: Now): void {
    const { remains } = this.#order
    while (hasRoom(slice) && this.#order.hasExcessRemains) {
      slice.rowsLeft--
      for (const row of this.#deletedRowsOf(this.#store.records.keyAt(remains.takeOldest()), now)) {
        slice.rowsLeft--
        remains.forget(row)
        this.#end('removeVersion', row, slice)
      }
    }
  }

  /** The rows of the value or element that a reset or marker has deleted; none if it has since been written again. */
  #deletedRowsOf(shardKey: string, now: Now): Iterable<number> {
    const { families } = this.#values
    const value = this.#values.at(ownerOf(shardKey))
    const family = families.indexedOf(value.key)
    const markers = family?.markers ?? []
    const isLarge = family !== undefined && this.#values.writer(now).node.isLarge(family.rows.size)
    if (!isLarge && value.type === undefined) return eachRow([...families.rowsOf(value.key), markers])
    // By the rule `trace`, a shard of the empty element may carry the version of the whole value.
    if (isMarkerKey(shardKey) || elementOf(shardKey) === '') return []
    const entries = value.element(elementOf(shardKey))
    const isDeleted = !isThere(entries) && entries.shards.some(({ key }) => key === shardKey)
    return isDeleted ? entries.shards.map(({ key }) => this.#store.rowOf(key)) : []
  }

  #nextPurge(): Purge | undefined {
    const { hidingInCache } = this.#values.indexes
    const [family] = hidingInCache
    if (family === undefined) return undefined
    hidingInCache.delete(family)
    return { key: family.key, rows: eachRow(family.rows.list()) }
  }

  #removeHidden({ key, rows }: Purge, slice: Slice): void {
    const { records } = this.#store
    const { markers, prefix } = this.#values.at(key)
    while (hasRoom(slice)) {
      slice.rowsLeft--
      const { done, value: row } = rows.next()
      if (done === true) {
        this.#purge = undefined
        this.#order.requeue(key)
        return
      }
      if (this.#store.stateOf(row) !== 'living' || !hides(markers, records.headAt(row))) continue
      // The row may belong to another key by now.
      const rowKey = records.keyAt(row)
      if (rowKey.startsWith(prefix) && !isMarkerKey(rowKey)) this.#end('removeVersion', row, slice)
    }
  }

  #end(kind: 'delete' | 'removeVersion', row: number, slice: Slice): void {
    slice.changes.push({ kind, key: this.#store.records.keyAt(row) })
    slice.bytesLeft -= this.#order.bytesAt(row)
  }
}

function hasRoom({ rowsLeft, bytesLeft }: Slice): boolean {
  return rowsLeft > 0 && bytesLeft > 0
}
