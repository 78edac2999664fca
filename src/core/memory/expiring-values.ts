/**
 * Measures the values outside the cache that expire, and counts those that were touched. During a partition the rule
 * `spare` keeps them after their expiry, so `hearsay doctor` needs these figures to tell whether the limit has room for it.
 */

import { mayBecomeStub } from '../model/collection.ts'
import { HIDDEN, isHiddenKey, isShardKey } from '../model/hidden-key.ts'
import { unixMsFromHlc } from '../model/hybrid-clock.ts'
import { RESERVED_PREFIX } from '../model/key.ts'
import type { ReplicaOptions } from '../protocol/options.ts'
import { isEvictableRow } from '../store/collection-queues.ts'
import type { RowObserver, RowState } from '../store/row-observer.ts'
import type { Store } from '../store/store.ts'
import { keyBytesOf } from '../store/table/key-bytes.ts'
import { RowSet } from '../store/table/row-set.ts'
import { livingBytesAt } from './eviction-order.ts'

const INTERNAL_PREFIXES = [HIDDEN, RESERVED_PREFIX].map(keyBytesOf)
/** A shorter lifetime is a way to end a value, and says nothing about the rate at which values are created. */
const LIFETIME_MS_MIN = 1_000

type Options = Pick<ReplicaOptions, 'evictPrefixes' | 'backlogKeepMs'>

export class ExpiringValues implements RowObserver {
  /** The memory of the visible entries with an expiry. Read-only for other classes. */
  bytes = 0
  /** The garbage of `backlogKeepMs`, if each of them is replaced when it expires. Read-only for other classes. */
  turnoverBytes = 0
  /** Their memory without the bytes that the rule `stub` can free. Read-only for other classes. */
  stubBytes = 0
  readonly #store: Store
  readonly #options: Options
  readonly #expiringRows = new RowSet()
  readonly #touchedRows = new RowSet()

  constructor(store: Store, options: Options) {
    this.#store = store
    this.#options = options
    store.observe(this)
  }

  /** The number of visible entries whose latest write is a touch. */
  get touchedCount(): number {
    return this.#touchedRows.size
  }

  rowWillChange(row: number): void {
    this.#touchedRows.delete(row)
    if (this.#expiringRows.delete(row)) this.#count(row, -1)
  }

  rowChanged(row: number, _was: RowState, is: RowState): void {
    if (is !== 'living') return
    const { records } = this.#store
    const expires = records.expiryAt(row) !== Number.POSITIVE_INFINITY
    const isTouched = this.#isTouched(row)
    if ((!expires && !isTouched) || isEvictableRow(this.#options.evictPrefixes, records, row)) return
    if (isTouched) this.#touchedRows.add(row)
    if (!expires) return
    this.#expiringRows.add(row)
    this.#count(row, 1)
  }

  #count(row: number, sign: 1 | -1): void {
    const { records } = this.#store
    const bytes = livingBytesAt(this.#store, row)
    const lifetimeMs = Math.max(LIFETIME_MS_MIN, records.expiryAt(row) - unixMsFromHlc(records.timeAt(row)))
    const freeableBytes = this.#mayBecomeStub(row) ? records.valueLengthAt(row) : 0
    this.bytes += sign * bytes
    this.stubBytes += sign * (bytes - freeableBytes)
    this.turnoverBytes += sign * Math.round((bytes * this.#options.backlogKeepMs) / lifetimeMs)
  }

  /** This runs for every expiring write, so it decodes only the keys that might be internal. */
  #mayBecomeStub(row: number): boolean {
    const { records } = this.#store
    const mayBeInternal = INTERNAL_PREFIXES.some((prefix) => records.keyStartsWith(row, prefix))
    return !mayBeInternal || mayBecomeStub(records.keyAt(row))
  }

  /** Nodes themselves touch the shards of a counter, to align the expiries that concurrent increments have set. */
  #isTouched(row: number): boolean {
    const { records, touchedCount } = this.#store
    if (touchedCount === 0 || records.headAt(row).renews === undefined) return false
    const key = records.keyAt(row)
    return !isHiddenKey(key) || !isShardKey(key)
  }
}
