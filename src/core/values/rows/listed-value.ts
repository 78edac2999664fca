/**
 * Reads a value whose family is a linked list. The rule `listed`: it has no index, and nothing is cached between calls.
 * Each call scans its rows, in which the shards precede the entries of elements.
 */

import { isExpired, type LiveEntry, type Version } from '../../model/entry.ts'
import * as keys from '../../model/hidden-key.ts'
import { compareKeys, utf8Length } from '../../model/key.ts'
import type { OriginId } from '../../model/origin.ts'
import type { Store } from '../../store/store.ts'
import { isKeyAt } from '../../store/table/key-bytes.ts'
import { type Collection, ListedCollection } from '../collection.ts'
import { type Content, contentOf, type ElementEntries, isThere } from '../counter.ts'
import { type Expiry, expiryOf, NEVER_MS, NO_EXPIRY, winningExpiry } from '../expiry-order.ts'
import { expiryOfPlain, expiryOfRestart, recordedRequest } from '../expiry-request.ts'
import { isUpkeep, type Markers, NO_MARKERS } from '../markers.ts'
import { laterOf, latestElementOf, typeByCounts, type Value } from '../value.ts'
import { type Families, NO_ROW } from './families.ts'
import { nameEndOf } from './family-table.ts'

const SHARD = '+'.charCodeAt(0)
const NO_SHARDS: readonly LiveEntry[] = []

export class ListedValue implements Value {
  readonly key: string
  readonly markers: Markers = NO_MARKERS
  readonly #store: Store
  readonly #families: Families
  readonly #head: number
  readonly #nowMs: number
  /** The visible rows, in key order. The first `#shardCount` of them are shards. */
  readonly #rows: number[] = []
  #shardCount = 0
  #prefixBytes = 0
  /** The number of entries of each type, and whether any element but the empty one has shards. */
  readonly #entryCounts = { map: 0, set: 0, ranking: 0, plain: 0 }
  #hasElementShards = false
  /** The entries of the empty element, which nearly every call needs more than once. */
  #whole: ElementEntries | undefined
  /** Set once a call has needed the shards of all elements. */
  #shardsByElement: ReadonlyMap<string, readonly LiveEntry[]> | undefined
  #countedElements: readonly string[] | undefined

  /** `head` is the first row of the list, or `NO_ROW`. Entries that have expired by `nowMs` (Unix ms) are skipped. */
  constructor(key: string, head: number, store: Store, families: Families, nowMs: number) {
    this.key = key
    this.#store = store
    this.#families = families
    this.#head = head
    this.#nowMs = nowMs
    if (head !== NO_ROW) this.#readRows()
  }

  #readRows(): void {
    const { records } = this.#store
    records.locateKey(this.#head)
    this.#prefixBytes = nameEndOf(records) + 2 - records.keyStart
    for (let row = this.#families.firstLivingOf(this.#head); row !== NO_ROW; row = this.#families.nextOf(row)) {
      if (records.expiryAt(row) <= this.#nowMs) continue
      this.#rows.push(row)
      records.locateKey(row)
      const at = records.keyStart + this.#prefixBytes
      const letter = records.keyBytes[at] ?? 0
      if (letter === SHARD) {
        this.#shardCount++
        this.#hasElementShards ||= records.keyBytes[at + 1] !== 0
      } else this.#countEntry(keys.typeOfLetter(letter))
    }
  }

  #countEntry(type: keys.ValueType): void {
    const counts = this.#entryCounts
    if (type === 'map') counts.map++
    else if (type === 'set') counts.set++
    else if (type === 'ranking') counts.ranking++
  }

  get prefix(): string {
    return keys.hiddenPrefixOf(this.key)
  }

  get size(): number {
    return this.#rows.length
  }

  get hasShards(): boolean {
    return this.#shardCount > 0
  }

  get type(): keys.ValueType | undefined {
    const type = typeByCounts(this)
    return type === 'several' ? keys.typeOf(latestElementOf(this)) : type
  }

  get expiry(): Expiry {
    const { records } = this.#store
    const request = recordedRequest(this.#store, this.key, this.#nowMs)
    let winner = winningExpiry(request, expiryOfPlain(this.element('')))
    for (const row of this.#rows) {
      const mayWin = records.isTouchAt(row) || records.expiryAt(row) < (winner.expiresAt ?? NEVER_MS)
      if (mayWin) winner = winningExpiry(winner, expiryOf(records.headAt(row)))
    }
    return winningExpiry(winner, expiryOfRestart(this, winner))
  }

  get version(): Version | undefined {
    const { records } = this.#store
    const first = this.#families.firstLivingOf(this.#head)
    const ended = first === this.#head ? undefined : records.borrowAt(this.#head)
    let newest: Version | undefined = ended === undefined || isUpkeep(ended, NO_MARKERS) ? undefined : ended
    for (let row = first; row !== NO_ROW; row = this.#families.nextOf(row))
      if (records.timeAt(row) >= (newest?.time ?? 0)) newest = laterOf(newest, records.headAt(row))
    return newest && laterOf(newest, this.#store.borrowStored(this.key))
  }

  get origins(): Iterable<OriginId> {
    const origins = new Set<OriginId>()
    for (let row = this.#head; row !== NO_ROW; row = this.#families.nextOf(row)) {
      const { origin, renews } = this.#store.records.headAt(row)
      origins.add(origin).add(renews?.origin ?? origin)
    }
    return origins
  }

  element(element: string): ElementEntries {
    if (element !== '') {
      return { entry: this.#entryOf(element), shards: this.#hasElementShards ? this.#shardsOf(element) : NO_SHARDS }
    }
    this.#whole ??= { entry: this.#plainEntry(), shards: this.#shardsOf('') }
    return this.#whole
  }

  elements(): Iterable<string> {
    return new Set(this.#rows.map((row) => this.#elementAt(row)))
  }

  expiringElements(): Iterable<string> {
    const expiring = this.#rows.filter((row) => expiryOf(this.#store.records.headAt(row)) !== NO_EXPIRY)
    return expiring.map((row) => this.#elementAt(row))
  }

  endsNear(endMs: number, distanceMs: number): boolean {
    const { records } = this.#store
    return this.#rows.every((row) => Math.abs(Math.min(records.expiryAt(row), NEVER_MS) - endMs) <= distanceMs)
  }

  /** A list has no markers to survive. */
  hasSurvivorBefore(): boolean {
    return false
  }

  count(type: keys.ValueType): number {
    if (type === 'plain') return Number(isThere(this.element('')))
    return this.#entryCounts[type] + (this.#hasElementShards ? this.#countedOnly(type).length : 0)
  }

  has(type: keys.ValueType): boolean {
    if (type === 'plain') return isThere(this.element(''))
    if (this.#entryCounts[type] > 0) return true
    const { records } = this.#store
    for (let at = 0; this.#hasElementShards && at < this.#shardCount; at++) {
      const row = this.#rows[at] ?? 0
      records.locateKey(row)
      if (keys.typeOfLetter(records.keyBytes[records.keyStart + this.#prefixBytes + 1] ?? 0) !== type) continue
      // The first element nearly always exists. If it does not, one pass over all is faster than a search for each.
      return isThere(this.element(this.#elementAt(row))) || this.count(type) > 0
    }
    return false
  }

  collection(type: keys.CollectionType): Collection | undefined {
    const size = this.count(type)
    return size === 0 ? undefined : new ListedCollection(this, type, size, () => this.#contentsOf(type))
  }

  /** All elements of a type, by name. */
  #contentsOf(type: keys.CollectionType): readonly (readonly [name: string, content: Content])[] {
    const found: (readonly [string, Content])[] = []
    const { records } = this.#store
    for (let at = this.#shardCount; at < this.#rows.length; at++) {
      const row = this.#rows[at] ?? 0
      const element = records.keyFrom(row, this.#prefixBytes)
      if (keys.typeOf(element) !== type) continue
      const content = this.#hasElementShards ? contentOf(this.element(element)) : records.borrowAt(row, element).value
      found.push([element.slice(1), content ?? 0])
    }
    if (!this.#hasElementShards) return found
    for (const element of this.#countedOnly(type)) found.push([element.slice(1), contentOf(this.element(element)) ?? 0])
    return found.sort(([a], [b]) => compareKeys(a, b))
  }

  /** The elements of a type that exist only through shards, without an entry of their own. */
  #countedOnly(type: keys.CollectionType): readonly string[] {
    if (this.#countedElements === undefined) {
      const withEntry = new Set(this.#rows.slice(this.#shardCount).map((row) => this.#elementAt(row)))
      this.#countedElements = [...this.#groupShards()]
        .filter(([element, shards]) => !withEntry.has(element) && isThere({ entry: undefined, shards }))
        .map(([element]) => element)
    }
    return this.#countedElements.filter((element) => keys.typeOf(element) === type)
  }

  #groupShards(): ReadonlyMap<string, readonly LiveEntry[]> {
    const groups = new Map<string, LiveEntry[]>()
    for (const row of this.#rows.slice(0, this.#shardCount)) {
      const shard = this.#store.records.borrowAt(row) as LiveEntry
      const element = keys.elementOf(shard.key)
      groups.set(element, [...(groups.get(element) ?? []), shard])
    }
    this.#shardsByElement = groups
    return groups
  }

  #elementAt(row: number): string {
    return keys.elementOf(this.#store.records.keyAt(row))
  }

  #plainEntry(): LiveEntry | undefined {
    const entry = this.#store.borrowStored(this.key)
    return entry?.kind === 'live' && !isExpired(entry, this.#nowMs) ? entry : undefined
  }

  #entryOf(element: string): LiveEntry | undefined {
    const { records } = this.#store
    for (let at = this.#shardCount; at < this.#rows.length; at++) {
      const row = this.#rows[at] ?? 0
      records.locateKey(row)
      const from = records.keyStart + this.#prefixBytes
      if (isKeyAt(records.keyBytes, from, records.keyEnd - from, element))
        return records.borrowAt(row, this.prefix + element) as LiveEntry
    }
    return undefined
  }

  /** Sorted by run, because floating-point sums depend on the order, and all nodes must compute the same total. */
  #shardsOf(element: string): readonly LiveEntry[] {
    if (this.#shardCount === 0) return NO_SHARDS
    if (this.#shardsByElement !== undefined) return this.#shardsByElement.get(element) ?? NO_SHARDS
    const { records } = this.#store
    const start = keys.shardsOf(element)
    const startBytes = utf8Length(start)
    const shards: LiveEntry[] = []
    for (let at = 0; at < this.#shardCount; at++) {
      const row = this.#rows[at] ?? 0
      records.locateKey(row)
      const from = records.keyStart + this.#prefixBytes
      const isOfElement = records.keyEnd - from >= startBytes && isKeyAt(records.keyBytes, from, startBytes, start)
      if (isOfElement) shards.push(records.borrowAt(row) as LiveEntry)
    }
    return shards
  }
}
