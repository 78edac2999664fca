/**
 * One merged value as readers find it. The index spares each call the look at all other elements: it has their order and
 * number, their shards and their expiry. It learns of a row by `update`, which reads what the row holds now. So an update
 * may come twice, and the index of a large value can be made in slices while the value changes.
 */

import { compareVersions, type Entry, isExpired, type LiveEntry, type Version } from '../model/entry.ts'
import * as keys from '../model/hidden-key.ts'
import type { OriginId } from '../model/origin.ts'
import { ElementIndex, type RowScores } from '../store/indexes/element-index.ts'
import { compareRows, compareRowWith } from '../store/indexes/key-sort.ts'
import { SortedRows } from '../store/indexes/sorted-rows.ts'
import type { Store } from '../store/store.ts'
import { keyBytesOf } from '../store/table/key-bytes.ts'
import { contentOf, type ElementEntries, isThere, scoreOf, writtenAt } from './counter.ts'
import { type Expiry, expiryOf, NEVER_MS, NO_EXPIRY, winningExpiry } from './expiry-order.ts'
import { Markers, NO_MARKERS } from './markers.ts'

/** With more runs, a search among all shards is quicker than a look at the key of each run. */
const RUNS_MAX = 4
const NO_SHARDS: readonly LiveEntry[] = []

export class ValueIndex {
  readonly key: string
  readonly prefix: string
  markers: Markers = NO_MARKERS
  /** The authors of all entries, and perhaps of former ones. */
  readonly origins: Set<OriginId> = new Set()
  /** One for each type that the value has had: mostly one. */
  #collections: readonly ElementIndex[] = []
  /** By row, those that have an expiry or a client's touch. The entries of a large value have none. */
  readonly expiries: Map<number, Expiry> = new Map()
  readonly #store: Store
  readonly #scores: RowScores
  /** In key order. */
  readonly #shards = new SortedRows(() => 0, this.#compareRows.bind(this))
  /** The runs that have written shards, in order, until there are too many. */
  #runs: readonly string[] = []
  /** The element that was read last, and the keys of its shards for these runs. A new string is slow to look up. */
  #keyed: { readonly element: string; readonly runs: readonly string[]; readonly keys: readonly string[] } | undefined
  /** The rows that the index has still to read. */
  #unread: Iterator<number> | undefined
  #nowMs: number
  /** No entry expires before, Unix ms. */
  #endsMs = NEVER_MS
  /** Whether the shards of the empty element make a counter; `undefined` when the index must read them again. */
  #isCounted: boolean | undefined = false
  /** The latest results; `undefined` when the index must compute them again. */
  #expiry: Expiry | undefined
  #newest: (Version & { readonly row: number }) | undefined
  #isNewestGone = false
  /** With two types: an element that is later than all of the other types, and the time of the plain value then. */
  #latest: { readonly element: string; readonly plainAt: number } | undefined

  /** `former`: the index that this one replaces. */
  constructor(key: string, store: Store, scores: RowScores, nowMs: number, former?: ValueIndex) {
    this.key = key
    this.prefix = keys.hiddenPrefixOf(key)
    this.#store = store
    this.#scores = scores
    this.#nowMs = nowMs
    this.markers = this.#readMarkers()
    this.#unread = each((former?.isComplete ? this.#succeed(former) : undefined) ?? store.families.rowsOf(key))
  }

  /** The rows that the markers may leave visible, if these are fewer than the family has. So a delete costs no look at all. */
  #succeed(former: ValueIndex): readonly Iterable<number>[] | undefined {
    const { deleted, endedAt, id } = this.markers
    if (id === '') return undefined
    for (const origin of former.origins) this.origins.add(origin)
    this.#newest = former.#newest
    this.#isNewestGone = former.#isNewestGone
    const { originIndex, families } = this.#store
    const rows = [...this.origins].flatMap((origin) =>
      originIndex.rowsAbove(origin, Math.max(endedAt - 1, deleted.get(origin) ?? 0)),
    )
    const count = rows.reduce((sum, { length }) => sum + length, 0)
    return count < families.sizeOf(this.key) ? [...rows, [...former.expiries.keys()]] : undefined
  }

  get isComplete(): boolean {
    return this.#unread === undefined
  }

  /** Reads up to `max` further rows. Only a complete index answers readers. */
  build(max: number): void {
    const { records } = this.#store
    for (let left = max; left > 0 && this.#unread !== undefined; left--) {
      const { done, value: row } = this.#unread.next()
      if (done === true) this.#unread = undefined
      else if (records.isUsed(row)) {
        // The row may belong to another key.
        const key = records.keyAt(row)
        if (key.startsWith(this.prefix) && !keys.isMarkerKey(key)) this.update(row, key, 'unread')
      }
    }
  }

  /** Moves on to this time, Unix ms. Returns false if a new index must take over: other markers, or an earlier time, may show or hide any entry. */
  advanceTo(nowMs: number, haveMarkersChanged: boolean): boolean {
    if (nowMs < this.#nowMs) return false
    this.#nowMs = nowMs
    if (haveMarkersChanged || nowMs >= (this.markers.pending.expiresAt ?? NEVER_MS)) {
      const markers = this.#readMarkers()
      if (markers.id !== this.markers.id && (markers.id !== '' || this.#hasHidden())) return false
      this.markers = markers
    }
    if (nowMs < this.#endsMs) return true
    this.#endsMs = NEVER_MS
    for (const [row, { expiresAt = NEVER_MS }] of this.expiries)
      if (expiresAt <= nowMs) this.update(row, this.#store.records.keyAt(row))
      else this.#endsMs = Math.min(this.#endsMs, expiresAt)
    return true
  }

  /** The row of this hidden key, which is no marker, may have changed. `renewed`: readers found it before too; `unread`: they did not. */
  update(row: number, key: string, change?: 'renewed' | 'unread'): void {
    const held = this.#store.records.entryAt(row, key)
    const entry = this.#isVisible(held) ? held : undefined
    this.#noteVersion(row, held)
    if (entry === undefined && change === 'unread') return
    this.#noteExpiry(row, entry === undefined ? NO_EXPIRY : expiryOf(entry))
    const [isShard, isRenewed] = [keys.isShardKey(key), change === 'renewed' && this.isComplete]
    if (isShard && entry === undefined) this.#shards.remove(row)
    else if (isShard && !isRenewed) {
      this.#shards.put(row)
      const run = keys.runOf(key)
      if (this.#runs.length <= RUNS_MAX && !this.#runs.includes(run)) this.#runs = [...this.#runs, run].sort()
    }
    const element = keys.elementOf(key)
    const type = keys.typeOf(element)
    const latest = this.#latest?.element
    if (latest !== undefined && (latest === element || keys.typeOf(latest) !== type)) this.#latest = undefined
    // A field or a member of a set that is written again keeps its place.
    if (isRenewed && !isShard && entry !== undefined && type !== 'ranking') return
    if (element === '') this.#isCounted = undefined
    if (type === 'plain') return
    this.#place(type, isShard ? this.element(element) : { entry, shards: this.#shardsOf(element) }, row, key, isRenewed)
  }

  element(element: string): ElementEntries {
    const entry = this.#store.stored(element === '' ? this.key : this.prefix + element)
    const isLive = entry?.kind === 'live' && !isExpired(entry, this.#nowMs)
    const isVisible = isLive && (element === '' || !this.markers.hides(entry))
    return { entry: isVisible ? entry : undefined, shards: this.#shardsOf(element) }
  }

  collection(type: keys.ValueType): ElementIndex | undefined {
    for (const index of this.#collections) if (index.type === type) return index
    return undefined
  }

  /** The row of the entry of an element, or that of its first shard; −1 if it has neither. */
  rowOf(element: string): number {
    const entry = this.#store.stored(this.prefix + element)
    const first = this.#isVisible(entry) ? entry : this.#shardsOf(element)[0]
    return first === undefined ? -1 : this.#store.rowOf(first.key)
  }

  /** The elements with an entry or a shard. Only what concerns a whole small value may read them. */
  elements(): Set<string> {
    const orders = [this.#shards, ...this.#collections.map(({ byName }) => byName)]
    return new Set(Array.from(each(orders.flatMap((rows) => rows.list())), (row) => this.elementAt(row)))
  }

  elementAt(row: number): string {
    return keys.elementOf(this.#store.records.keyAt(row))
  }

  /** The number of elements of a type. A plain value or a counter is one. */
  count(type: keys.ValueType): number {
    if (type !== 'plain') return this.collection(type)?.byName.size ?? 0
    const entry = this.#store.stored(this.key)
    this.#isCounted ??= isThere({ entry: undefined, shards: this.#shardsOf('') })
    return Number(this.#isCounted || (entry?.kind === 'live' && !isExpired(entry, this.#nowMs)))
  }

  /** The number of hidden entries that readers find. */
  get size(): number {
    return this.#collections.reduce((sum, { entryCount }) => sum + entryCount, this.#shards.size)
  }

  /** `undefined`: readers find no value. If two nodes began the value with two types, the latest write tells. */
  get type(): keys.ValueType | undefined {
    let type: keys.ValueType | undefined = this.count('plain') > 0 ? 'plain' : undefined
    for (const other of this.#collections) {
      if (other.byName.size === 0) continue
      if (type !== undefined) return this.#latestType()
      type = other.type
    }
    return type
  }

  /** Whether readers find a value of another type. Two sides of a partition may have begun the value with two types. */
  isOtherThan(type: keys.ValueType): boolean {
    return (type !== 'plain' || this.#collections.length > 0) && (this.type ?? type) !== type
  }

  get expiry(): Expiry {
    this.#expiry ??= [...this.expiries.values()].reduce(winningExpiry, NO_EXPIRY)
    const plain = this.#store.stored(this.key)
    const isLive = plain?.kind === 'live' && !isExpired(plain, this.#nowMs)
    const ofHidden = winningExpiry(this.#expiry, this.markers.pending)
    return isLive ? winningExpiry(ofHidden, expiryOf(plain)) : ofHidden
  }

  /** That of the latest entry that the store holds of the value; `undefined` if it holds no hidden one. */
  get version(): Version | undefined {
    const { families, records } = this.#store
    const isOwn = (row: number): boolean => records.keyAt(row).startsWith(this.prefix)
    if (this.#isNewestGone) {
      this.#newest = undefined
      const isLater = (row: number): boolean => records.timeAt(row) >= (this.#newest?.time ?? 0)
      for (const part of families.rowsOf(this.key).toReversed())
        for (const row of part.toReversed())
          if (isLater(row) && isOwn(row)) this.#noteVersion(row, records.entryAt(row))
      this.#isNewestGone = false
    }
    const ended = families.endedOf(this.key)
    const gone = ended !== undefined && isOwn(ended) ? records.entryAt(ended) : undefined
    const last = gone && this.isUpkeep(gone) ? undefined : gone
    const hidden = [last, ...this.markers.entries].reduce(laterOf, this.#newest)
    return hidden && laterOf(hidden, this.#store.stored(this.key))
  }

  /** Whether an entry or an event removes a marker, or something that a marker hides. Readers notice nothing of that. */
  isUpkeep(entry: Entry): boolean {
    return entry.expiresAt === 0 && (keys.isMarkerKey(entry.key) || this.markers.hides(entry))
  }

  #place(type: keys.CollectionType, entries: ElementEntries, row: number, key: string, isRenewed: boolean): void {
    const content = contentOf(entries)
    const first = content === undefined ? undefined : (entries.entry ?? entries.shards[0])
    const present = first === undefined ? -1 : first.key === key ? row : this.#store.rowOf(first.key)
    const index = this.collection(type) ?? new ElementIndex(type, this.#store.records, this.prefix, this.#scores)
    if (!this.#collections.includes(index)) this.#collections = [...this.#collections, index]
    index.place(row, present, type === 'ranking' && content !== undefined ? scoreOf(content) : 0, isRenewed)
  }

  /** Of the type with most elements, one that is later than all others is enough. So a stray element costs no look at a million. */
  #latestType(): keys.ValueType {
    const timeOf = (element: string): number => (isThere(this.element(element)) ? writtenAt(this.element(element)) : -1)
    const plainAt = timeOf('')
    if (this.#latest?.plainAt === plainAt) return keys.typeOf(this.#latest.element)
    let [element, latestAt] = ['', plainAt]
    const types = keys.COLLECTION_TYPES.toSorted((a, b) => this.count(a) - this.count(b))
    for (const type of types)
      this.collection(type)?.byName.walk(0, false, (row) => {
        const other = this.elementAt(row)
        if (timeOf(other) > latestAt) [element, latestAt] = [other, timeOf(other)]
        return type !== types.at(-1) || element !== other
      })
    this.#latest = { element, plainAt }
    return keys.typeOf(element)
  }

  /** In the order of their runs: sums of fractions depend on the order, and all nodes must find the same one. */
  #shardsOf(element: string): readonly LiveEntry[] {
    if (this.#shards.size === 0) return NO_SHARDS
    if (this.#keyed?.element !== element || this.#keyed.runs !== this.#runs) {
      const prefix = this.prefix + keys.shardsOf(element)
      const runs = this.#runs.length > RUNS_MAX ? this.#runsOf(prefix) : this.#runs
      this.#keyed = { element, runs, keys: runs.map((run) => prefix + run) }
    }
    const shards: LiveEntry[] = []
    for (const key of this.#keyed.keys) {
      const entry = this.#store.stored(key)
      if (this.#isVisible(entry)) shards.push(entry)
    }
    return shards
  }

  #runsOf(prefix: string): readonly string[] {
    const { records } = this.#store
    const found: string[] = []
    const start = this.#shards.seek(0, keyBytesOf(prefix), (row, bytes) => compareRowWith(records, row, bytes))
    this.#shards.walk(start, false, (row) => {
      const key = records.keyAt(row)
      return key.startsWith(prefix) && found.push(key.slice(prefix.length)) > 0
    })
    return found
  }

  #noteVersion(row: number, entry: Entry): void {
    const { time, origin, renews } = entry
    this.origins.add(origin).add(renews?.origin ?? origin)
    const isNewest =
      this.#store.records.isUsed(row) && !this.isUpkeep(entry) && compareVersions(this.#newest ?? entry, entry) <= 0
    this.#isNewestGone = !isNewest && (this.#isNewestGone || this.#newest?.row === row)
    if (isNewest) this.#newest = { time, origin, row }
  }

  #noteExpiry(row: number, expiry: Expiry): void {
    const former = this.expiries.get(row)
    if (expiry === NO_EXPIRY) this.expiries.delete(row)
    else this.expiries.set(row, expiry)
    this.#endsMs = Math.min(this.#endsMs, expiry.expiresAt ?? NEVER_MS)
    const winner = this.#expiry
    const isWinner = (one?: Expiry): boolean => one?.askedAt === winner?.askedAt && one?.expiresAt === winner?.expiresAt
    this.#expiry =
      winner === undefined || (isWinner(former) && !isWinner(expiry)) ? undefined : winningExpiry(winner, expiry)
  }

  #isVisible(entry: Entry | undefined): entry is LiveEntry {
    return entry?.kind === 'live' && !isExpired(entry, this.#nowMs) && !this.markers.hides(entry)
  }

  #hasHidden(): boolean {
    return !this.isComplete || this.#store.families.sizeOf(this.key) > this.size
  }

  #readMarkers(): Markers {
    const { families, records } = this.#store
    const entries = families.markersOf(this.key).map((row) => records.entryAt(row) as LiveEntry)
    return entries.length === 0 ? NO_MARKERS : new Markers(entries, this.#nowMs)
  }

  #compareRows(row: number, other: number): number {
    return compareRows(this.#store.records, row, other)
  }
}

function laterOf(a: Version | undefined, b: Version | undefined): Version | undefined {
  return a === undefined || (b !== undefined && compareVersions(a, b) < 0) ? b : a
}

function* each(parts: readonly Iterable<number>[]): Generator<number, void> {
  for (const part of parts) yield* part
}
