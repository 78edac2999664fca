/**
 * The entries as readers see them, by the clock of the store: each merged value is one entry at its own key, among the
 * plain ones in key order. Its elements show only in a range of their own, each under its hidden key. While a store has no
 * merged value, nothing here runs.
 */

import {
  compareVersions,
  type Entry,
  type LiveEntry,
  liveEntry,
  tombstone,
  valueVersionOf,
  withoutValue,
} from '../model/entry.ts'
import * as keys from '../model/hidden-key.ts'
import { compareKeys } from '../model/key.ts'
import { inRange, type KeyRange, prefixRange } from '../model/key-range.ts'
import type { Store } from '../store/store.ts'
import { collectionOf } from './collection.ts'
import { contentOf, isThere } from './counter.ts'
import type { MergedValues } from './merged-values.ts'
import { type MergedType, mergedTypeOf } from './reading.ts'
import type { ValueIndex } from './value-index.ts'
import { bytesOf, jsonOf } from './value-json.ts'

type Visit = (entry: Entry) => boolean

/** A map, a set or a ranking as an entry. Its JSON is made when a reader asks for it, so read that before the next write. */
export class CollectionEntry implements LiveEntry {
  readonly kind = 'live'
  readonly key: string
  readonly time: number
  readonly origin: string
  readonly prior = 0
  readonly expiresAt: number | undefined
  readonly renews = undefined
  /** The number of its elements. */
  readonly size: number
  #value: Uint8Array | (() => Uint8Array)

  constructor({ key, time, origin, expiresAt }: Entry, size: number, makeJson: () => Uint8Array) {
    this.key = key
    this.time = time
    this.origin = origin
    this.expiresAt = expiresAt
    this.size = size
    this.#value = makeJson
  }

  get value(): Uint8Array {
    if (typeof this.#value === 'function') this.#value = this.#value()
    return this.#value
  }
}

/** An entry that stays as it is after the next write. Without `wantValue` its value is empty. */
export function withValue(entry: Entry, wantValue = true): Entry {
  if (!wantValue) return withoutValue(entry)
  return entry instanceof CollectionEntry
    ? liveEntry(entry.key, entry.time, entry.origin, entry.value, 0, entry.expiresAt)
    : entry
}

export class VisibleEntries {
  readonly #store: Store
  readonly #values: MergedValues

  constructor(store: Store, values: MergedValues) {
    this.#store = store
    this.#values = values
  }

  /** The merged value at this key; `undefined`: there is none, so the entry of the key itself counts. */
  readonly merged = (key: string): Entry | undefined => {
    if (!this.#store.families.has(key)) return undefined
    const value = this.#values.at(key)
    const { version, type } = value
    if (version === undefined) return undefined
    const head = tombstone(key, version.time, version.origin, 0, type && value.expiry.expiresAt)
    if (type === undefined) return head
    if (type !== 'plain')
      return new CollectionEntry(head, value.count(type), () => jsonOf(type, collectionOf(this.#values.at(key))))
    return liveEntry(key, head.time, head.origin, bytesOf(contentOf(value.element('')) ?? 0), 0, head.expiresAt)
  }

  /** The first merged values in a range, in key order, with their types. */
  mergedTypes(range: KeyRange, reverse: boolean, limit: number): readonly (readonly [key: string, type: MergedType])[] {
    const found: (readonly [string, MergedType])[] = []
    if (!this.#store.hasHeld.values) return found
    for (const key of this.#owners(range, reverse)) {
      const type = mergedTypeOf(this.#values.at(key))
      if (type !== undefined) found.push([key, type])
      if (found.length === limit) break
    }
    return found
  }

  /** Visits the entries in `range`, in key order or in reverse, until `visit` returns false. */
  walk(range: KeyRange, reverse: boolean, visit: Visit): void {
    if (!this.#store.hasHeld.values) {
      this.#store.walk(range, reverse, visit)
      return
    }
    const collection = keys.collectionKeyOf(range)
    if (collection !== undefined) {
      this.#walkElements(this.#values.at(collection), range, reverse, visit)
      return
    }
    const owners = this.#owners(range, reverse)
    let owner = owners.next().value
    let goesOn = true
    /** Visits the merged values up to this key, or all. Returns whether one stands at the key. */
    const visitUpTo = (key?: string): boolean => {
      let value: Entry | undefined
      while (goesOn && owner && (key === undefined || compareKeys(owner, key) * (reverse ? -1 : 1) <= 0)) {
        value = this.merged(owner)
        goesOn = value === undefined || visit(value)
        owner = owners.next().value
      }
      return value?.key === key
    }
    this.#store.walk(this.#visibleRange(range), reverse, (entry) => {
      if (!keys.isHiddenKey(entry.key) && !visitUpTo(entry.key)) goesOn &&= visit(entry)
      return goesOn
    })
    visitUpTo()
  }

  /**
   * Replaces hidden entries that have changed by the values and the elements to which they belong, as far as these are wanted.
   * Without `isWanted` the entries are all changes since a cursor.
   */
  readonly changed = (entries: readonly Entry[], isWanted?: (key: string) => boolean): readonly Entry[] => {
    if (!this.#store.hasHeld.values) return entries
    const byOwner = new Map<string, Entry[]>()
    for (const entry of entries) {
      const owner = keys.isHiddenKey(entry.key) ? keys.ownerOf(entry.key) : entry.key
      if (byOwner.get(owner)?.push(entry) === undefined) byOwner.set(owner, [entry])
    }
    byOwner.delete('')
    const wants = isWanted ?? (() => true)
    const prefixesOf = (key: string): string[] =>
      keys.COLLECTION_TYPES.map((type) => keys.elementKeyOf(key, keys.toElement(type, ''))).filter(wants)
    const events = [...byOwner].flatMap(([key, all]) => {
      if (all.every((entry) => entry.key === key)) return wants(key) ? (this.#valueEvent(key, all) ?? []) : []
      const prefixes = prefixesOf(key)
      if (!wants(key) && prefixes.length === 0) return []
      const value = this.#values.at(key)
      const shown = all.filter((entry) => entry.key === key || !value.isUpkeep(entry))
      const event = wants(key) && shown.length > 0 ? this.#valueEvent(key, shown) : undefined
      return [event ?? [], this.#elementEvents(value, shown, prefixes)].flat()
    })
    const restarted = isWanted ? this.#values.indexes.takeRestarted() : entries.flatMap(markedBy)
    return [...events, ...restarted.flatMap(prefixesOf).map((prefix) => tombstone(prefix, 0, ''))]
  }

  #valueEvent(key: string, entries: readonly Entry[]): Entry | undefined {
    const value = this.merged(key)
    const [{ time, origin }] = entries as [Entry]
    // The last entry of a merged value may be gone already.
    if (value === undefined)
      return entries.findLast((entry) => entry.key === key) ?? this.#plain(key) ?? tombstone(key, time, origin)
    // A removed element has the expiry 0.
    const expired = entries.filter(({ kind, expiresAt }) => kind === 'tombstone' && expiresAt)
    if (value.kind === 'live' || expired.length === 0) return value
    // The counts of a deleted value expire later than it, which changes nothing for readers.
    const shardsOf = (element: string): LiveEntry[] =>
      expired
        .flatMap((one) => (keys.elementOf(one.key) === element ? (this.#store.stored(one.key) ?? []) : []))
        .filter((one) => one.kind === 'live')
    const isCount = (entry: Entry): boolean =>
      entry.key !== key && keys.isShardKey(entry.key) && !keys.isMarkerKey(entry.key)
    const wasThere =
      !expired.every(isCount) ||
      expired.some((one) => isThere({ entry: undefined, shards: shardsOf(keys.elementOf(one.key)) }))
    const expiresAt = expired.reduce((first, one) => Math.min(first, one.expiresAt ?? first), Number.POSITIVE_INFINITY)
    return wasThere ? tombstone(key, value.time, value.origin, 0, expiresAt) : undefined
  }

  /** One event for each changed element whose key has one of these prefixes. */
  #elementEvents(value: ValueIndex, entries: readonly Entry[], prefixes: readonly string[]): readonly Entry[] {
    const events = new Map<string, Entry>()
    for (const { key, time, origin, kind, expiresAt } of prefixes.length === 0 ? [] : entries) {
      const element = key === value.key ? '' : keys.elementOf(key)
      const elementKey = value.prefix + element
      if (!prefixes.some((prefix) => elementKey.startsWith(prefix))) continue
      // A removed element has the expiry 0, and has not expired.
      const gone = tombstone(elementKey, time, origin, 0, (kind === 'tombstone' && expiresAt) || undefined)
      events.set(elementKey, elementEntry(value, element) ?? gone)
    }
    return [...events.values()]
  }

  #walkElements(value: ValueIndex, range: KeyRange, reverse: boolean, visit: Visit): void {
    const first = keys.elementOf(range.gt ?? range.gte ?? '')
    const type = keys.typeOf(first)
    const index = value.collection(type)
    if (index === undefined || index.byName.size === 0) return
    const { byName, compareWith } = index
    const last = keys.elementOf(range.lt ?? '')
    const end = keys.typeOf(last) === type ? byName.rankAt(byName.seek(0, last.slice(1), compareWith)) : byName.size
    const start = reverse ? byName.seekRank(Math.max(0, end - 1)) : byName.seek(0, first.slice(1), compareWith)
    byName.walk(start, reverse, (row) => {
      const entry = elementEntry(value, keys.toElement(type, index.nameAt(row)))
      return entry === undefined || (inRange(entry.key, range) ? visit(entry) : entry.key === range.gt)
    })
  }

  /** The hidden entries stand behind all visible ones, but for the few keys of clients that begin as they do. */
  #visibleRange({ gt, gte, lt, lte }: KeyRange): KeyRange {
    const end = lt ?? lte
    const isBelow = end !== undefined && compareKeys(end, keys.HIDDEN) < 0
    return isBelow || this.#store.hasLastKeys ? { gt, gte, lt, lte } : { gt, gte, lt: keys.HIDDEN }
  }

  /** The plain value that shows when the merged value of its key has gone. */
  #plain(key: string): Entry | undefined {
    const held = this.#store.held(key)
    return held?.kind === 'live' && held.expiresAt === undefined ? held : undefined
  }

  /** The keys of the merged values in a range, in order. */
  *#owners(range: KeyRange, reverse: boolean): Generator<string, undefined> {
    for (let rest = hiddenRange(range); ; ) {
      let owner: string | undefined
      this.#store.walk(rest, reverse, ({ key }) => {
        owner = keys.isHiddenKey(key) ? keys.ownerOf(key) : undefined
        return owner === undefined
      })
      if (owner === undefined) return
      if (owner !== '') yield owner
      const prefix = keys.hiddenPrefixOf(owner)
      rest = reverse ? { ...rest, lt: prefix } : { ...rest, gte: prefixRange(prefix).lt }
    }
  }
}

/** Whether an event tells a watcher of elements to read all of them again. */
export function isRestart({ time }: Entry): boolean {
  return time === 0
}

/** The key of the value that this entry marks. Since a cursor, any marker may have hidden or shown its elements. */
function markedBy({ key, expiresAt }: Entry): readonly string[] {
  return keys.isHiddenKey(key) && keys.isMarkerKey(key) && expiresAt !== 0 ? [keys.ownerOf(key)] : []
}

/** An element as an entry, with the version of its latest write; `undefined` if readers do not find it. */
function elementEntry(value: ValueIndex, element: string): Entry | undefined {
  const entries = value.element(element)
  const content = contentOf(entries)
  if (content === undefined) return undefined
  const versions = [entries.entry ?? [], entries.shards].flat().map(valueVersionOf)
  const { time, origin } = versions.reduce((a, b) => (compareVersions(a, b) < 0 ? b : a))
  const prior = typeof content === 'number' ? keys.PRIOR_OF_SUMS : 0
  return liveEntry(value.prefix + element, time, origin, bytesOf(content), prior)
}

/** The range of the hidden entries of all values whose keys are in `range`. */
function hiddenRange({ gt, gte = '', lt, lte }: KeyRange): KeyRange {
  const entriesOf = (key: string): KeyRange => prefixRange(keys.hiddenPrefixOf(key))
  const from = gt === undefined ? entriesOf(gte).gte : entriesOf(gt).lt
  if (lte !== undefined) return { gte: from, lt: entriesOf(lte).lt }
  return { gte: from, lt: lt === undefined ? undefined : entriesOf(lt).gte }
}
