/**
 * Returns the `Value` for a key, and maintains the indexes of merged values. A family is the set of entries that store
 * one such value. An index reflects every change of its family, whichever node wrote it. The index of a large value is
 * maintained continuously, and is rebuilt in slices after a restart or a delete. Other values are indexed on first
 * access, and only the most recent of those indexes are cached.
 */

import { invariant } from '../../errors.ts'
import { isCacheKey } from '../../model/cache-keys.ts'
import { collectionKeyOf, isMarkerKey, isShardKey } from '../../model/hidden-key.ts'
import { inRange, type KeyRange } from '../../model/key-range.ts'
import type { Store } from '../../store/store.ts'
import { RowNumbers } from '../../store/table/row-numbers.ts'
import { wasDeleted } from '../markers.ts'
import type { Value } from '../value.ts'
import { ArrivedShards } from './arrived-shards.ts'
import { Families, type FamilyChange, type IndexedFamily } from './families.ts'
import { ListedValue } from './listed-value.ts'
import { OwedResets } from './owed-resets.ts'
import { ShardCache } from './shard-cache.ts'
import { type IndexSources, ValueIndex } from './value-index.ts'

/** The number of rows that one slice reads, in about 5 ms. */
const SLICE_ROWS = 2_000
/**
 * The number of indexes cached for values that are not large. The oldest is dropped, and rebuilt on the next access.
 */
const CACHED_MAX = 2_000

export class ValueIndexes {
  readonly families: Families
  /** `Upkeep` drains these shards in the step that completes their value, or once the node may write again. */
  readonly arrived: ArrivedShards = new ArrivedShards()
  readonly owed: OwedResets
  /** The memory used by living entries that markers hide. Read-only for other classes. */
  hiddenBytes = 0
  /** The part of `hiddenBytes` that belongs to cache keys. */
  cacheHiddenBytes = 0
  /** The values at cache keys whose markers have newly hidden entries. Eviction drains this set. */
  readonly hidingInCache: Set<IndexedFamily> = new Set()
  readonly #evictPrefixes: readonly string[]
  readonly #sources: IndexSources
  readonly #smallMax: number
  readonly #indexes = new Map<IndexedFamily, ValueIndex>()
  readonly #incomplete = new Set<IndexedFamily>()
  /** The families that were not large when they got their index, oldest first. */
  readonly #cached = new Set<IndexedFamily>()
  readonly #hiddenOf = new Map<IndexedFamily, { readonly count: number; readonly bytes: number }>()
  /** The keys of the values whose markers have hidden or shown elements. */
  readonly #reset = new Set<string>()

  /** `smallMax`: a value with more entries is large. */
  constructor(store: Store, smallMax: number, evictPrefixes: readonly string[] = [], memoryBytesMax = 0) {
    this.#evictPrefixes = evictPrefixes
    this.families = new Families(store)
    this.owed = new OwedResets(store, this.families, this.arrived)
    const shardCache = new ShardCache(memoryBytesMax)
    this.#sources = { store, families: this.families, scores: new RowNumbers(Float64Array), shardCache }
    this.#smallMax = smallMax
  }

  /** The value at a key as of this time, Unix ms. */
  of(key: string, nowMs: number): Value {
    this.update(nowMs)
    const found = this.families.find(key)
    if (typeof found === 'number') return new ListedValue(key, found, this.#sources.store, this.families, nowMs)
    return this.indexOf(found, nowMs)
  }

  /** Returns the index of a family, completing it if necessary. Call `update` first. */
  indexOf(family: IndexedFamily, nowMs: number): ValueIndex {
    const index = this.#refreshIndex(family, nowMs, false) ?? this.#createIndex(family, nowMs)
    if (!index.isComplete) this.#build(family, Number.POSITIVE_INFINITY)
    return index
  }

  /** The index of a family as it is, if it is complete. Unlike `indexOf`, this changes nothing. */
  completeIndexOf(family: IndexedFamily): ValueIndex | undefined {
    return this.#incomplete.has(family) ? undefined : this.#indexes.get(family)
  }

  /** Whether the index of a family is maintained continuously. */
  isLarge({ rows, markers }: IndexedFamily): boolean {
    return rows.size > this.#smallMax || markers.length > 0
  }

  /** Whether `build` has work to do. */
  get isBuilding(): boolean {
    return this.#incomplete.size > 0
  }

  /** The key of a value with an incomplete index that a walk of this range would read, if there is one. */
  unindexedKeyIn(range: KeyRange): string | undefined {
    const collectionKey = collectionKeyOf(range)
    for (const { key } of this.#incomplete) if (key === collectionKey || inRange(key, range)) return key
    return undefined
  }

  /** Whether `isPreparing` is true for any key. */
  get isPreparingAny(): boolean {
    for (const { rows } of this.#incomplete) if (rows.size > SLICE_ROWS) return true
    return false
  }

  /** Whether `of` may have to index more than one slice of rows for this key. */
  isPreparing(key: string): boolean {
    return this.rowsToBuild(key) > SLICE_ROWS
  }

  /** The number of rows that `of` may have to read to complete the index of this key. */
  rowsToBuild(key: string): number {
    const family = this.isBuilding ? this.families.indexedOf(key) : undefined
    return family !== undefined && this.#incomplete.has(family) ? family.rows.size : 0
  }

  /** Builds one slice of the incomplete indexes, starting with the one that a caller is waiting for. */
  build(awaitedKey?: string): void {
    const awaited = awaitedKey === undefined ? undefined : this.families.indexedOf(awaitedKey)
    let left = SLICE_ROWS
    if (awaited !== undefined && this.#incomplete.has(awaited)) left -= this.#build(awaited, left)
    for (const family of this.#incomplete) {
      if (left <= 0) return
      left -= this.#build(family, left)
    }
  }

  /** The keys of the values whose markers have hidden or shown elements since the last call. */
  takeReset(): readonly string[] {
    const keys = [...this.#reset]
    if (keys.length > 0) this.#reset.clear()
    return keys
  }

  /** Applies the store's recent changes to the indexes. */
  update(nowMs: number): void {
    if (this.families.isReplaying) this.#createLargeIndexes(nowMs)
    const changes = this.families.takeChanges()
    if (changes.length === 0) return
    const changed = new Set(changes.map(({ family }) => family))
    const hiding = [...changed].filter((family) => this.#hidesRows(family))
    for (const { family, key } of changes) this.#indexes.get(family)?.noteChange(key)
    for (const change of changes) this.#applyChange(change, nowMs)
    for (const family of hiding) this.#showUnhiddenRows(family, nowMs)
    for (const family of changed) {
      if (this.families.listIfSmall(family)) this.#forget(family)
      else this.#updateHiddenBytes(family)
      this.#countAgain(family)
    }
  }

  #hidesRows(family: IndexedFamily): boolean {
    return (this.#indexes.get(family)?.markers.hidingId ?? '') !== ''
  }

  /**
   * An index can be kept after its last marker is removed only if it has no hidden rows. That is checked twice. The
   * check when the marker changes misses rows whose changes are still queued. The check here, after all changes, misses
   * entries that the update of a shard has already indexed.
   */
  #showUnhiddenRows(family: IndexedFamily, nowMs: number): void {
    const index = this.#indexes.get(family)
    const lacksRows = index?.isComplete === true && index.hiddenCount > 0
    if (!lacksRows || this.#hidesRows(family)) return
    this.#createIndex(family, nowMs)
    this.#reset.add(family.key)
  }

  #createLargeIndexes(nowMs: number): void {
    this.owed.replay()
    this.families.isReplaying = false
    for (const family of [...this.families.indexed()])
      if (!this.families.listIfSmall(family) && this.isLarge(family)) this.#createIndex(family, nowMs)
  }

  #applyChange({ family, row, key, former, isRenewed }: FamilyChange, nowMs: number): void {
    const isMarker = isMarkerKey(key)
    const index = this.#refreshIndex(family, nowMs, isMarker)
    if (index === undefined || isMarker) return
    index.update(row, key, isRenewed ? 'renewed' : 'changed')
    const mayRecount = index.markers.deleted.size > 0 && isShardKey(key)
    if (mayRecount) this.arrived.add({ key, former }, wasDeleted(index.markers, former))
  }

  /** Returns the index of a family, replacing it if it is outdated, or `undefined` if the family needs none yet. */
  #refreshIndex(family: IndexedFamily, nowMs: number, haveMarkersChanged: boolean): ValueIndex | undefined {
    const former = this.#indexes.get(family)
    if (former?.advanceTo(nowMs, haveMarkersChanged)) return former
    if (former === undefined && !this.isLarge(family)) return undefined
    const index = this.#createIndex(family, nowMs, former)
    if (index.markers.hidingId !== (former?.markers.hidingId ?? '')) this.#reset.add(family.key)
    return index
  }

  /** The key count may have read the index before it was up to date. */
  #countAgain({ key }: IndexedFamily): void {
    this.families.uncounted.add(this.families.numberOf(key))
  }

  #createIndex(family: IndexedFamily, nowMs: number, former?: ValueIndex): ValueIndex {
    const index = new ValueIndex(family.key, this.#sources, nowMs, former)
    this.#indexes.set(family, index)
    this.#incomplete.add(family)
    if (!this.isLarge(family)) this.#cache(family)
    return index
  }

  /** Returns the number of rows that it has read, at least 1. */
  #build(family: IndexedFamily, rowsMax: number): number {
    const index = this.#indexes.get(family)
    invariant(index !== undefined, 'only a family with an index is incomplete')
    const read = index.build(rowsMax)
    if (index.isComplete) this.#incomplete.delete(family)
    this.#countAgain(family)
    this.#updateHiddenBytes(family)
    return read
  }

  #cache(family: IndexedFamily): void {
    this.#cached.add(family)
    const [oldest] = this.#cached
    if (oldest === undefined || this.#cached.size <= CACHED_MAX) return
    if (this.isLarge(oldest)) this.#cached.delete(oldest)
    else this.#forget(oldest)
  }

  #forget(family: IndexedFamily): void {
    this.#indexes.delete(family)
    this.#cached.delete(family)
    this.#incomplete.delete(family)
    this.#updateHiddenBytes(family)
  }

  /** Updates the memory estimate for the entries that a family's markers hide, based on their number. */
  #updateHiddenBytes(family: IndexedFamily): void {
    const index = this.#indexes.get(family)
    const hiddenCount = index === undefined || index.markers.hidingId === '' ? 0 : index.hiddenCount
    const bytes = hiddenCount <= 0 ? 0 : Math.round((family.bytes * hiddenCount) / family.rows.size)
    const former = this.#hiddenOf.get(family)
    const addedBytes = bytes - (former?.bytes ?? 0)
    this.hiddenBytes += addedBytes
    if (bytes > 0) this.#hiddenOf.set(family, { count: hiddenCount, bytes })
    else this.#hiddenOf.delete(family)
    if (!isCacheKey(this.#evictPrefixes, family.key)) return
    this.cacheHiddenBytes += addedBytes
    if (hiddenCount > (former?.count ?? 0)) this.hidingInCache.add(family)
    if (bytes === 0) this.hidingInCache.delete(family)
  }
}
