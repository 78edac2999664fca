/**
 * The index of a value with many entries or with markers. It tracks the order and number of the elements, their shards
 * and their expiries, so that no call has to scan the whole value. `update` reads the current content of a row, which
 * makes it idempotent. The index can therefore be built in slices while the value changes.
 */

import { invariant } from '../../errors.ts'
import { type Entry, isExpired, type LiveEntry, type Version, valueVersionOf } from '../../model/entry.ts'
import * as keys from '../../model/hidden-key.ts'
import type { OriginId } from '../../model/origin.ts'
import { compareRows, compareRowWith } from '../../store/indexes/key-sort.ts'
import { SortedRows } from '../../store/indexes/sorted-rows.ts'
import type { Store } from '../../store/store.ts'
import { keyBytesOf } from '../../store/table/key-bytes.ts'
import type { RowNumbers } from '../../store/table/row-numbers.ts'
import type { Collection } from '../collection.ts'
import { contentOf, type ElementEntries, isThere, scoreOf } from '../counter.ts'
import { type Expiry, expiryOf, NEVER_MS, NO_EXPIRY, winningExpiry } from '../expiry-order.ts'
import { expiryOfPlain, expiryOfRestart, recordedRequest } from '../expiry-request.ts'
import { hides, isUpkeep, type Markers, readMarkers } from '../markers.ts'
import { laterOf, latestElementOf, timeOfElement, typeByCounts, type Value } from '../value.ts'
import { ElementIndex } from './element-index.ts'
import { ExpiryIndex } from './expiry-index.ts'
import { type Families, NO_ROW } from './families.ts'
import { IndexedCollection } from './indexed-collection.ts'
import type { ShardCache } from './shard-cache.ts'
import { VersionIndex } from './version-index.ts'

/** Above this many runs, searching the sorted shards is faster than looking up the key of each run. */
const RUNS_MAX = 4
const NO_SHARDS: readonly LiveEntry[] = []

export interface IndexSources {
  readonly store: Store
  readonly families: Families
  /** The score of each row that represents a member of a ranking. */
  readonly scores: RowNumbers
  /** Without it, every read takes the shards from the store. */
  readonly shardCache?: ShardCache
}

/**
 * `unread`: the index has not seen the row yet. `renewed`: the row was already visible, and only its content changed.
 */
export type RowUpdate = 'changed' | 'unread' | 'renewed'

export class ValueIndex implements Value {
  readonly key: string
  readonly prefix: string
  markers: Markers
  readonly #sources: IndexSources
  readonly #store: Store
  /** One for each type that the value has had, so usually only one. */
  #orders: readonly ElementIndex[] = []
  readonly #expiries = new ExpiryIndex()
  readonly #versions: VersionIndex
  /** In key order. */
  readonly #shards: SortedRows
  /** The runs that have written shards, in order, until there are too many. */
  #runs: readonly string[] = []
  /** Whether a named element has ever had a shard. The empty element is excluded, because any removal gives it one. */
  #hasCountedElements = false
  /** For each origin, the HLC of its oldest write of an element that the markers have left visible. */
  #survivors: Map<OriginId, number> | undefined
  /** The rows that the index has still to read. */
  #unread: Iterator<number> | undefined
  /** Element → the row of one of its shards. Placing an element reads all its shards, so `build` does it once per slice. */
  #unplaced: Map<string, number> | undefined
  #nowMs: number
  /** Whether the shards of the empty element make a counter; `undefined` when the index must read them again. */
  #isCounted: boolean | undefined = false
  /**
   * For a value with mixed types, caches an element of the latest type. Valid while the plain value's time is
   * `plainAt`.
   */
  #latest: { readonly element: string; readonly plainAt: number } | undefined

  /** `former`: the index that this one replaces. */
  constructor(key: string, sources: IndexSources, nowMs: number, former?: ValueIndex) {
    this.key = key
    this.prefix = keys.hiddenPrefixOf(key)
    this.#sources = sources
    this.#store = sources.store
    this.#nowMs = nowMs
    this.#shards = new SortedRows(
      () => 0,
      (row, other) => compareRows(sources.store.records, row, other),
    )
    this.markers = this.#readMarkers()
    const predecessor = former?.isComplete && this.markers.hidingId !== '' ? former : undefined
    this.#versions = new VersionIndex(predecessor === undefined ? undefined : predecessor.#versions)
    this.#unread = eachRow((predecessor && this.#rowsLeftBy(predecessor)) ?? sources.families.rowsOf(key))
  }

  /**
   * The rows that the markers may leave visible, or `undefined` unless they are fewer than the family's rows. This
   * avoids scanning the whole value after a delete.
   */
  #rowsLeftBy(former: ValueIndex): readonly Iterable<number>[] | undefined {
    const { deleted, end } = this.markers
    const hiddenUpTo = (origin: OriginId): number => Math.max(end.at - 1, deleted.get(origin) ?? 0)
    const rows = [...this.origins].flatMap((origin) => this.#store.originIndex.rowsAbove(origin, hiddenUpTo(origin)))
    const count = rows.reduce((sum, { length }) => sum + length, 0)
    return count < this.#livingCount ? [...rows, [...former.#expiries.rows]] : undefined
  }

  get isComplete(): boolean {
    return this.#unread === undefined
  }

  /** Indexes up to `max` more rows, and returns how many it read. Only a complete index may serve reads. */
  build(max: number): number {
    const { records } = this.#store
    let read = 0
    for (; read < max && this.#unread !== undefined; read++) {
      const { done, value: row } = this.#unread.next()
      if (done === true) this.#unread = undefined
      else if (records.isUsed(row)) {
        // The row may belong to another key.
        const key = records.keyAt(row)
        if (key.startsWith(this.prefix) && !keys.isMarkerKey(key)) this.update(row, key, 'unread')
      }
    }
    for (const [element, row] of this.#unplaced ?? []) {
      const type = keys.typeOf(element)
      if (type !== 'plain') this.#place(type, this.element(element), row, records.keyAt(row), false)
    }
    this.#unplaced = undefined
    return read
  }

  /**
   * Advances the index to `nowMs` (Unix ms). Returns false if it must be rebuilt, because different markers or an
   * earlier time may show or hide any entry.
   */
  advanceTo(nowMs: number, haveMarkersChanged: boolean): boolean {
    if (nowMs < this.#nowMs) return false
    this.#nowMs = nowMs
    if (haveMarkersChanged || nowMs >= (this.markers.pending.expiresAt ?? NEVER_MS)) {
      const markers = this.#readMarkers()
      const hidesOthers = markers.hidingId !== this.markers.hidingId
      const hasNothingToShow = markers.hidingId === '' && this.isComplete && this.hiddenCount === 0
      if (hidesOthers && !hasNothingToShow) return false
      if (hidesOthers || markers.hasEnded || this.markers.hasEnded) this.#sources.shardCache?.dropAll(this)
      this.markers = markers
    }
    const expired = this.#expiries.takeExpired(nowMs)
    for (const row of expired) this.noteChange(this.#store.records.keyAt(row))
    for (const row of expired) this.update(row, this.#store.records.keyAt(row), 'changed')
    return true
  }

  /** Call this for all of several changed rows before the first `update`, which also reads the other shards. */
  noteChange(key: string): void {
    this.#sources.shardCache?.noteChange(this, key)
  }

  /** Indexes a row that may have changed. `key` is its hidden key, and must not be that of a marker. */
  update(row: number, key: string, news: RowUpdate): void {
    const { records } = this.#store
    this.noteChange(key)
    const held = records.borrowAt(row, key)
    const entry = this.#isVisible(held) ? held : undefined
    this.#versions.note(row, held, records.isUsed(row) && !isUpkeep(held, this.markers))
    if (entry === undefined && news === 'unread') return
    this.#expiries.set(row, entry === undefined ? NO_EXPIRY : expiryOf(entry))
    const isShard = keys.isShardKey(key)
    // The row may have been written between two markers that hide the same entries, so it may have been hidden until
    // now.
    const isRenewed = news === 'renewed' && this.isComplete && this.markers.hidingId === ''
    if (isShard && entry === undefined) this.#shards.remove(row)
    else if (isShard && !isRenewed) this.#addShard(row, keys.runOf(key))
    const element = keys.elementOf(key)
    const type = keys.typeOf(element)
    this.#forgetLatest(element)
    if (element === '') this.#isCounted = undefined
    else if (isShard) this.#hasCountedElements = true
    if (element !== '' && entry !== undefined) this.#noteSurvivor(entry)
    // A field or a member of a set that is written again keeps its place.
    const isWrittenAgain = isRenewed && !isShard && entry !== undefined
    const keepsPlace = isWrittenAgain && type !== 'ranking'
    if (type === 'plain' || keepsPlace) return
    if (isShard && news === 'unread') {
      this.#unplaced ??= new Map()
      this.#unplaced.set(element, row)
      return
    }
    this.#place(type, isShard ? this.element(element) : { entry, shards: this.#shardsOf(element) }, row, key, isRenewed)
  }

  get size(): number {
    return this.#orders.reduce((sum, { entryCount }) => sum + entryCount, this.#shards.size)
  }

  /** The number of living rows that are not visible. */
  get hiddenCount(): number {
    return this.#livingCount - this.size
  }

  get #livingCount(): number {
    return this.#sources.families.indexedOf(this.key)?.rows.size ?? 0
  }

  get hasShards(): boolean {
    return this.#shards.size > 0
  }

  get origins(): Iterable<OriginId> {
    return this.#versions.origins
  }

  get type(): keys.ValueType | undefined {
    const type = typeByCounts(this)
    if (type !== 'several') return type
    const plainAt = timeOfElement(this, '')
    if (this.#latest?.plainAt !== plainAt) this.#latest = { element: latestElementOf(this), plainAt }
    return keys.typeOf(this.#latest.element)
  }

  get expiry(): Expiry {
    const { latest, pending } = this.markers
    const plain = this.#plainEntry()
    // The delete marker of a put does not cancel a later request.
    const isLatestDue = plain !== undefined && (latest.expiresAt ?? NEVER_MS) > this.#nowMs
    const marked = isLatestDue ? latest : pending
    const request = recordedRequest(this.#store, this.key, this.#nowMs)
    const ofPlain = plain === undefined ? NO_EXPIRY : expiryOfPlain(this.element(''))
    const winner = [marked, request, ofPlain].reduce(winningExpiry, this.#expiries.winner)
    return winningExpiry(winner, expiryOfRestart(this, winner))
  }

  get version(): Version | undefined {
    const { families } = this.#sources
    const { records } = this.#store
    const newest = this.#versions.newest(records, () => families.rowsOf(this.key))
    const endedRow = families.endedRowOf(this.key)
    const ended = endedRow === NO_ROW ? undefined : records.borrowAt(endedRow)
    const counted = ended === undefined || isUpkeep(ended, this.markers) ? [] : [ended]
    const hidden = [...counted, ...this.markers.entries].reduce(laterOf, newest)
    return hidden && laterOf(hidden, this.#store.borrowStored(this.key))
  }

  element(element: string): ElementEntries {
    if (element === '') return { entry: this.#plainEntry(), shards: this.#shardsOf(element) }
    return { entry: this.visibleEntry(this.prefix + element), shards: this.#shardsOf(element) }
  }

  visibleEntry(key: string): LiveEntry | undefined {
    const entry = this.#store.borrowStored(key)
    return this.#isVisible(entry) ? entry : undefined
  }

  elements(): Iterable<string> {
    const orders = [this.#shards, ...this.#orders.map(({ byName }) => byName)]
    return new Set(Array.from(eachRow(orders.flatMap((rows) => rows.list())), (row) => this.#elementAt(row)))
  }

  expiringElements(): Iterable<string> {
    return Array.from(this.#expiries.rows, (row) => this.#elementAt(row))
  }

  endsNear(endMs: number, distanceMs: number): boolean {
    const haveAllAnExpiry = endMs === NEVER_MS || this.#expiries.size === this.size
    return haveAllAnExpiry && this.#expiries.areAllNear(endMs, distanceMs)
  }

  hasSurvivorBefore({ origin, time }: Version): boolean {
    return (this.#survivors?.get(origin) ?? time) < time
  }

  count(type: keys.ValueType): number {
    invariant(this.isComplete, 'only a complete index answers readers')
    if (type !== 'plain') return this.#orderOf(type)?.byName.size ?? 0
    this.#isCounted ??= isThere({ entry: undefined, shards: this.#shardsOf('') })
    return Number(this.#isCounted || this.#plainEntry() !== undefined)
  }

  has(type: keys.ValueType): boolean {
    return this.count(type) > 0
  }

  collection(type: keys.CollectionType): Collection | undefined {
    const order = this.#orderOf(type)
    return order === undefined || order.byName.size === 0 ? undefined : new IndexedCollection(this, order)
  }

  /** The row of the entry of an element, or that of its first shard; −1 if it has neither. */
  rowOf(element: string): number {
    const { entry, shards } = this.element(element)
    const first = entry ?? shards[0]
    return first === undefined ? -1 : this.#store.rowOf(first.key)
  }

  #orderOf(type: keys.CollectionType): ElementIndex | undefined {
    for (const order of this.#orders) if (order.type === type) return order
    return undefined
  }

  #elementAt(row: number): string {
    return keys.elementOf(this.#store.records.keyAt(row))
  }

  /**
   * Invalidates `#latest`, unless a different element of the same type changed, which cannot affect the latest type.
   */
  #forgetLatest(changed: string): void {
    if (this.#latest === undefined) return
    const { element } = this.#latest
    if (element === changed || keys.typeOf(element) !== keys.typeOf(changed)) this.#latest = undefined
  }

  #place(type: keys.CollectionType, entries: ElementEntries, row: number, key: string, isRenewed: boolean): void {
    const content = contentOf(entries)
    const first = content === undefined ? undefined : (entries.entry ?? entries.shards[0])
    let representative = -1
    if (first !== undefined) representative = first.key === key ? row : this.#store.rowOf(first.key)
    const order = this.#orderOf(type) ?? new ElementIndex(type, this.#store.records, this.prefix, this.#sources.scores)
    if (!this.#orders.includes(order)) this.#orders = [...this.#orders, order]
    order.place(row, representative, type === 'ranking' && content !== undefined ? scoreOf(content) : 0, isRenewed)
  }

  #noteSurvivor(entry: LiveEntry): void {
    if (this.markers.hidingId === '') return
    const { origin, time } = valueVersionOf(entry)
    this.#survivors ??= new Map()
    this.#survivors.set(origin, Math.min(time, this.#survivors.get(origin) ?? time))
  }

  #addShard(row: number, run: string): void {
    this.#shards.put(row)
    if (this.#runs.length <= RUNS_MAX && !this.#runs.includes(run)) this.#runs = [...this.#runs, run].sort()
  }

  /** Sorted by run, because floating-point sums depend on the order, and all nodes must compute the same total. */
  #shardsOf(element: string): readonly LiveEntry[] {
    const mayHaveShards = element === '' || this.#hasCountedElements
    if (this.#shards.size === 0 || !mayHaveShards) return NO_SHARDS
    const { shardCache } = this.#sources
    if (shardCache === undefined || !this.isComplete) return this.#readShards(element)
    return shardCache.get(this, element) ?? shardCache.offer(this, element, this.#readShards(element), this.#nowMs)
  }

  #readShards(element: string): readonly LiveEntry[] {
    const prefix = this.prefix + keys.shardsOf(element)
    const shards: LiveEntry[] = []
    for (const run of this.#runs.length > RUNS_MAX ? this.#runsOf(prefix) : this.#runs) {
      const entry = this.visibleEntry(prefix + run)
      if (entry !== undefined) shards.push(entry)
    }
    return shards
  }

  #runsOf(prefix: string): readonly string[] {
    const { records } = this.#store
    const found: string[] = []
    const start = this.#shards.seek(0, keyBytesOf(prefix), (row, bytes) => compareRowWith(records, row, bytes))
    this.#shards.walk(start, false, (row) => {
      const key = records.keyAt(row)
      if (key.startsWith(prefix)) found.push(key.slice(prefix.length))
      return key.startsWith(prefix)
    })
    return found
  }

  /** Markers never hide the plain entry. */
  #plainEntry(): LiveEntry | undefined {
    const entry = this.#store.borrowStored(this.key)
    return entry?.kind === 'live' && !isExpired(entry, this.#nowMs) ? entry : undefined
  }

  #isVisible(entry: Entry | undefined): entry is LiveEntry {
    return entry?.kind === 'live' && !isExpired(entry, this.#nowMs) && !hides(this.markers, entry)
  }

  #readMarkers(): Markers {
    const rows = this.#sources.families.indexedOf(this.key)?.markers ?? []
    const entries = rows.map((row) => this.#store.records.entryAt(row) as LiveEntry)
    return readMarkers(entries, this.#nowMs)
  }
}

export function* eachRow(parts: readonly Iterable<number>[]): Generator<number, void> {
  for (const part of parts) yield* part
}
