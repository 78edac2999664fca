/**
 * The entries as readers see them at the replica's current time. Each merged value appears as one entry at its own key,
 * in key order among the plain values. Its elements appear only in a scan of their own range, under their hidden keys.
 * These entries are on their way to clients, so their values are borrowed. `queuedEntry` detaches one.
 */

import {
  compareVersions,
  type Entry,
  entrySize,
  type LiveEntry,
  liveEntry,
  removalEvent,
  shownEntry,
  tombstone,
  valueVersionOf,
  withoutValue,
} from '../model/entry.ts'
import * as keys from '../model/hidden-key.ts'
import { isBatchKey } from '../model/history-key.ts'
import { compareKeys } from '../model/key.ts'
import { inRange, type KeyRange, prefixRange } from '../model/key-range.ts'
import { PLACEHOLDER, PRIOR_OF_PLACEHOLDERS } from '../model/oversized-value.ts'
import { type ElementChange, elementEntryOf } from '../model/watch-event.ts'
import type { Now } from '../protocol/step.ts'
import type { ReplicaState } from '../state/replica-state.ts'
import { PAGE_SKIPS_MAX, type Skip } from '../store/scan-snapshots.ts'
import type { Store } from '../store/store.ts'
import { detachedEntry } from '../store/table/detached-values.ts'
import { contentOf } from './counter.ts'
import { JsonCache } from './json-cache.ts'
import type { MergedValues } from './merged-values.ts'
import { type MergedType, mergedTypeOf } from './reading.ts'
import { collectionOf, type Value } from './value.ts'
import { bytesOf, jsonOf } from './value-json.ts'

type Visit = (entry: Entry) => boolean

export interface TypesPage {
  readonly types: readonly (readonly [key: string, type: MergedType])[]
  /** The last key that was read, unless the range has ended. A page that has only skipped deleted values is empty. */
  readonly reached: string | undefined
}

const NO_BYTES = new Uint8Array(0)

/** A map, set or ranking as an entry. Its JSON is built lazily and may be built again, so read `value` before the next write. */
export class CollectionEntry implements LiveEntry {
  readonly kind = 'live'
  readonly key: string
  readonly time: number
  readonly origin: string
  readonly expiresAt: number | undefined
  readonly renews = undefined
  /** The number of its elements. */
  readonly size: number
  readonly #makeJson: () => Uint8Array
  readonly #cache: JsonCache
  #measuredBytes: number | undefined

  constructor({ key, time, origin, expiresAt }: Entry, size: number, makeJson: () => Uint8Array, cache: JsonCache) {
    this.key = key
    this.time = time
    this.origin = origin
    this.expiresAt = expiresAt
    this.size = size
    this.#makeJson = makeJson
    this.#cache = cache
  }

  get value(): Uint8Array {
    return this.#cache.get(this, this.#makeJson)
  }

  /** Builds the JSON, as `value` does. */
  get prior(): number {
    return this.value === PLACEHOLDER ? PRIOR_OF_PLACEHOLDERS : 0
  }

  get measuredBytes(): number {
    this.#measuredBytes ??= entrySize(this)
    return this.#measuredBytes
  }
}

/** Like `entrySize`, but a collection is measured only once, so later calls are cheap and give the same result. */
export function measuredSize(entry: Entry): number {
  return entry instanceof CollectionEntry ? entry.measuredBytes : entrySize(entry)
}

/** Returns an entry that later writes do not affect. Its value is empty unless `wantValue` is set. */
export function withValue(entry: Entry, wantValue = true): Entry {
  if (!(entry instanceof CollectionEntry)) return wantValue ? entry : withoutValue(entry)
  const { key, time, origin, expiresAt } = entry
  if (!wantValue) return liveEntry(key, time, origin, NO_BYTES, 0, expiresAt)
  return liveEntry(key, time, origin, entry.value, entry.prior, expiresAt)
}

/** Returns an entry that is cheap to queue: it retains no chunk of the store, and a collection's JSON stays unbuilt. */
export function queuedEntry(entry: Entry): Entry {
  return entry instanceof CollectionEntry ? entry : detachedEntry(entry)
}

export class VisibleEntries {
  readonly jsonCache: JsonCache = new JsonCache()
  readonly #state: ReplicaState
  readonly #store: Store
  readonly #values: MergedValues

  constructor(state: ReplicaState, values: MergedValues) {
    this.#state = state
    this.#store = state.store
    this.#values = values
  }

  /**
   * What a reader sees at a key: a value, a tombstone (with `expiresAt` if the value has expired), or nothing. A merged
   * value must be complete (`ReadPreparation`). `now` is a function, since reading the clocks costs more than a lookup.
   */
  read(key: string, now: () => Now): Entry | undefined {
    if (this.#values.families.has(key)) {
      this.#state.clock.now(now().wallMs)
      const merged = this.merged(key)
      if (merged !== undefined) return merged
    }
    const entry = this.plain(key, now)
    return entry && shownEntry(entry)
  }

  /** The entry of the key itself, or a tombstone if it has expired. A touched value has the version of its touch here. */
  plain(key: string, now: () => Now): Entry | undefined {
    const entry = this.#store.borrow(key)
    if (entry?.expiresAt === undefined) return entry
    return this.#state.noticeExpired(entry, now()) ? removalEvent(entry, entry.expiresAt) : entry
  }

  /** The merged value at this key, or `undefined` if there is none and the plain entry applies. */
  readonly merged = (key: string): Entry | undefined => {
    if (!this.#values.families.has(key)) return undefined
    const value = this.#values.at(key)
    const { version, type } = value
    if (version === undefined) return undefined
    const head = tombstone(key, version.time, version.origin, 0, type && value.expiry.expiresAt)
    if (type === undefined) return head
    if (type !== 'plain') {
      const makeJson = (): Uint8Array => jsonOf(type, collectionOf(this.#values.at(key)))
      return new CollectionEntry(head, value.count(type), makeJson, this.jsonCache)
    }
    return liveEntry(key, head.time, head.origin, bytesOf(contentOf(value.element('')) ?? 0), 0, head.expiresAt)
  }

  /** The first merged values in a range, in key order, with their types. */
  mergedTypes(range: KeyRange, reverse: boolean, limit: number): TypesPage {
    const types: (readonly [string, MergedType])[] = []
    let skips = 0
    for (const key of this.#values.families.hasEverHeld ? this.#owners(range, reverse) : []) {
      const type = mergedTypeOf(this.#values.at(key))
      if (type === undefined) skips++
      else types.push([key, type])
      if (types.length === limit || skips === PAGE_SKIPS_MAX) return { types, reached: key }
    }
    return { types, reached: undefined }
  }

  /**
   * Visits the entries in `range`, in key order or in reverse, until `visit` or `skip` returns false. `skip` gets the keys
   * at which only the removed markers of a merged value remain.
   */
  walk(range: KeyRange, reverse: boolean, visit: Visit, skip: Skip = () => true): void {
    const { hasEverHeld, hasHeldBatch } = this.#values.families
    if (!hasEverHeld) {
      if (!hasHeldBatch) this.#store.walk(range, reverse, visit)
      else this.#store.walk(this.#visibleRange(range), reverse, (entry) => isBatchKey(entry.key) || visit(entry))
      return
    }
    const collection = keys.collectionKeyOf(range)
    if (collection !== undefined) {
      this.#walkElements(this.#values.at(collection), range, reverse, visit)
      return
    }
    const owners = this.#owners(range, reverse)
    let owner = owners.next().value
    let shouldContinue = true
    /** Visits the merged values up to `key`, or all remaining ones. Returns whether `key` itself has one. */
    const visitUpTo = (key?: string): boolean => {
      let value: Entry | undefined
      while (shouldContinue && owner && (key === undefined || compareKeys(owner, key) * (reverse ? -1 : 1) <= 0)) {
        value = this.merged(owner)
        if (value !== undefined) shouldContinue = visit(value)
        else if (owner !== key) shouldContinue = skip(owner)
        owner = owners.next().value
      }
      return value?.key === key
    }
    this.#store.walk(this.#visibleRange(range), reverse, (entry) => {
      if (!keys.isHiddenKey(entry.key) && !visitUpTo(entry.key)) shouldContinue &&= visit(entry)
      return shouldContinue
    })
    visitUpTo()
  }

  #walkElements(value: Value, range: KeyRange, reverse: boolean, visit: Visit): void {
    const first = keys.elementOf(range.gt ?? range.gte ?? '')
    const type = keys.typeOf(first)
    const collection = type === 'plain' ? undefined : value.collection(type)
    if (collection === undefined) return
    const last = keys.elementOf(range.lt ?? '')
    const end = keys.typeOf(last) === type ? collection.rankOfName(last.slice(1)) : collection.size
    const start = reverse ? Math.max(0, end - 1) : collection.rankOfName(first.slice(1))
    collection.walkNames(start, reverse, (name) => {
      const entry = elementEntry(value, keys.toElement(type, name))
      if (entry === undefined) return true
      return inRange(entry.key, range) ? visit(entry) : entry.key === range.gt
    })
  }

  /**
   * Excludes the hidden keys, which sort last, from a range. That is impossible if a client's key starts with U+10FFFF.
   */
  #visibleRange({ gt, gte, lt, lte }: KeyRange): KeyRange {
    const end = lt ?? lte
    const isBelow = end !== undefined && compareKeys(end, keys.HIDDEN) < 0
    return isBelow || this.#values.families.hasLastKeys ? { gt, gte, lt, lte } : { gt, gte, lt: keys.HIDDEN }
  }

  /** The keys of the merged values in a range, in order. */
  *#owners(range: KeyRange, reverse: boolean): Generator<string, undefined> {
    for (let rest = keys.hiddenRange(range); ;) {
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

/** An element as an entry, with the version of its latest write; `undefined` if it does not exist. */
export function elementEntry(value: Value, element: string): Entry | undefined {
  const entries = value.element(element)
  const content = contentOf(entries)
  if (content === undefined) return undefined
  const versions = [entries.entry ?? [], entries.shards].flat().map(valueVersionOf)
  const version = versions.reduce((a, b) => (compareVersions(a, b) < 0 ? b : a))
  const change: ElementChange =
    typeof content === 'number' ? { kind: 'sum', text: bytesOf(content) } : { kind: 'put', value: content }
  return elementEntryOf(value.prefix + element, version, change)
}
