/**
 * Follows one merged value through the writes of a batch, and charges the most that `lifecycle.ts` can write for each.
 * A write may be skipped, so the state is known only within bounds. Markers make a write cheap, and are therefore assumed
 * only where they are certain.
 */

import type { BatchSize } from '../model/batch-size.ts'
import { elementKeyOf, toElement, typeOf, VALUE_TYPES, type ValueType } from '../model/hidden-key.ts'
import { KEY_BYTES_MAX, utf8Length } from '../model/key.ts'
import { type Change, newValueOf } from '../model/write-request.ts'
import { isThere } from './counter.ts'
import { LISTED_ROWS_MAX } from './rows/families.ts'
import { shardOfRun } from './shard-list.ts'
import type { Writer } from './transaction.ts'
import { collectionOf, type Value } from './value.ts'

/** What a shard or a request adds to the key of its element: the name of a run, and a few numbers. */
const SHARD_BYTES = 80
/** What a marker or a reset adds for each origin that it lists. */
const ORIGIN_BYTES = 64
/** A request may write a marker and its alarm, and cancel the record of earlier ones. */
const MARKER_ENTRIES = 3
/** A value with more entries is not read to find the size of those that remain when it has become small. */
const MEASURED_ENTRIES_MAX = 4_096

type ElementWrite = Extract<Change, { kind: 'add' | 'putElement' }>

interface Context extends Pick<Writer, 'node' | 'run'> {
  readonly size: BatchSize
  /** The rule `bulk` applies to the stored value. */
  readonly isClearedByMarker: boolean
}

/** Some entries of the value. */
interface Extent {
  readonly count: number
  readonly keyBytes: number
}

const NO_EXTENT: Extent = { count: 0, keyBytes: 0 }

export class ValueEstimate {
  /** The value from before the batch, unless it is certainly deleted. */
  stored: Value | undefined
  /** The writes of elements since the value was certainly deleted. */
  written: ElementWrite[] = []
  unknownRemovals = 0
  /** Whether the value certainly exists and has an expiry. */
  hasExpiry = false
  readonly #key: string
  readonly #context: Context
  readonly #original: Value | undefined
  /** The size of a marker or a reset, without its key. */
  readonly #listBytes: number
  #storedExtents: { readonly entries: Extent; readonly shards: Extent } | undefined
  /** The elements for which the batch may have created an entry, or a shard. Shards outlast a delete. */
  readonly #entries = new Set<string>()
  readonly #shards = new Set<string>()
  #keyBytesMax: number
  /** An entry is removed only once. These are the ones for which no delete was charged yet. */
  #undeleted = { hasStored: true, count: 0 }
  /** The new entries that may carry an expiry, which is taken from each when the value gets a marker. */
  #expiring = 0
  #mayExpire: boolean
  #isFirstMarker = true
  #isRewritten = false
  /** A shard may have a reset that the stored value does not show, because a marker hides it or the batch makes it. */
  #mayHideResets: boolean
  #mayBeAbsent: boolean
  #isClearedByMarker: boolean
  /** What the value has for certain. */
  #sure: { type: ValueType | undefined; elements: number; entries: number; hasMarker: boolean }

  constructor(key: string, stored: Value | undefined, context: Context) {
    this.stored = stored
    this.#key = key
    this.#context = context
    this.#original = stored
    this.#listBytes = SHARD_BYTES + ORIGIN_BYTES * (1 + Array.from(stored?.origins ?? []).length)
    this.#keyBytesMax = utf8Length(elementKeyOf(key, ''))
    this.#mayExpire = stored?.expiry.expiresAt !== undefined
    this.#mayBeAbsent = stored !== undefined && stored.type === undefined
    this.#mayHideResets = (stored?.markers.entries.length ?? 0) > 0
    this.#isClearedByMarker = context.isClearedByMarker
    this.#sure = {
      type: stored?.type,
      elements: VALUE_TYPES.reduce((sum, type) => sum + (stored?.count(type) ?? 0), 0),
      entries: stored?.size ?? 0,
      hasMarker: stored?.markers.expiry !== undefined,
    }
  }

  get storedSize(): number {
    return this.#original?.size ?? 0
  }

  write(change: ElementWrite, isCertain: boolean): void {
    const { kind, element } = change
    const { size, run } = this.#context
    const keyBytes = utf8Length(elementKeyOf(this.#key, element))
    if (this.#mayBeAbsent) this.#restart()
    size.add(1, keyBytes + (newValueOf(change)?.length ?? 0) + (kind === 'add' ? this.#shardBytesOf(element) : 0))
    if (kind === 'putElement') this.#resetCounts(element, keyBytes)
    this.written.push(change)
    this.#keyBytesMax = Math.max(this.#keyBytesMax, keyBytes)
    this.#mayExpire ||= kind === 'add' && change.ttlMs !== undefined
    if (this.#mayExpire && !this.#sure.hasMarker) this.#expiring++
    if (kind === 'putElement') this.#undeleted.count++

    const stored = this.stored?.element(element)
    const names = kind === 'add' ? this.#shards : this.#entries
    const own = kind === 'add' ? shardOfRun(this.#original?.element(element).shards ?? [], run) : stored?.entry
    const isNewElement = !(stored && isThere(stored)) && !this.#entries.has(element) && !this.#shards.has(element)
    const isNewEntry = own === undefined && !names.has(element)
    if (isNewEntry) names.add(element)
    this.#sure.type ??= typeOf(element)
    if (!isCertain || this.#sure.type !== typeOf(element)) return
    this.#sure.elements = Math.max(1, this.#sure.elements + Number(isNewElement))
    this.#sure.entries += Number(isNewEntry)
  }

  remove(element: string, isCertain: boolean): void {
    const keyBytes = utf8Length(elementKeyOf(this.#key, element))
    const hasEntry = this.#entries.has(element) || this.stored?.element(element).entry !== undefined
    const hasCounts = this.#resetCounts(element, keyBytes)
    if (hasEntry) this.#context.size.add(1, keyBytes)
    if (isCertain) this.#entries.delete(element)
    if (hasEntry || hasCounts) this.#shrink(1)
  }

  removeUnknown(count: number): void {
    this.unknownRemovals += count
    this.#shrink(count)
  }

  /** The rule `trace`. The removal of the last element also cancels the requests for an expiry. */
  endRemovals(): void {
    const keyBytes = utf8Length(elementKeyOf(this.#key, ''))
    const others = this.#shards.has('') ? 0 : (this.stored?.element('').shards.length ?? 0)
    this.#context.size.add(1 + others + Number(this.#mayBeAbsent), (2 + others) * keyBytes + this.#shardBytesOf(''))
    this.#shards.add('')
  }

  /** The size of the longest key that an element of the value can have. This reads all stored names. */
  longestKeyBytes(): number {
    const collection = this.#original && collectionOf(this.#original)
    let longest = this.#keyBytesMax
    collection?.walkNames(0, false, (name) => {
      longest = Math.max(longest, utf8Length(elementKeyOf(this.#key, toElement(collection.type, name))))
      return true
    })
    return longest
  }

  addUnknownRemovalsTo(size: BatchSize, keyBytes: number): void {
    const count = this.unknownRemovals
    const mayHaveCounts = this.#original?.hasShards === true || this.#shards.size > Number(this.#shards.has(''))
    size.add(count, count * keyBytes)
    if (mayHaveCounts) size.add(count, count * (keyBytes + this.#listBytes))
  }

  touch(hasTtl: boolean, isCertain: boolean): void {
    const { node, size } = this.#context
    const sure = this.#sure
    const isRenewedByMarker = hasTtl && this.hasExpiry && sure.entries > LISTED_ROWS_MAX
    const usesMarker = sure.hasMarker || node.isLarge(sure.entries) || isRenewedByMarker
    size.add(1, utf8Length(this.#key) + SHARD_BYTES)
    // The first marker takes the expiry from the entries that an earlier touch has given one.
    const mayRewrite = !usesMarker || this.#isRewritten
    if (mayRewrite) this.#rewrite([this.#entriesExtent(), this.#shardsExtent()], 0)
    this.#isRewritten = !usesMarker
    if (usesMarker || this.#mayUseMarker()) this.#mark()
    this.#mayExpire ||= hasTtl
    sure.hasMarker ||= usesMarker && isCertain && sure.elements > 0
    if (!hasTtl) this.hasExpiry = false
    else if (isCertain) this.noteExpiry()
  }

  /** The value has an expiry now, if it exists. */
  noteExpiry(): void {
    this.hasExpiry = this.#sure.elements > 0
  }

  /** A delete, or a put of a plain value, which also gives its expiry to the remaining shards. */
  clear(isPut: boolean, isCertain: boolean): void {
    const { node, size } = this.#context
    const usesMarker = this.#sure.hasMarker || node.isLarge(this.#sure.entries) || this.#isClearedByMarker
    size.add(1, utf8Length(this.#key) + SHARD_BYTES)
    if (usesMarker || this.#mayUseMarker()) this.#hide()
    if (!usesMarker) this.#removeEach(isPut)
    if (isCertain) {
      this.stored = undefined
      this.written = []
      this.#entries.clear()
      this.#expiring = 0
      this.#mayExpire = false
    }
    if (usesMarker && (isCertain || this.#isClearedByMarker)) this.#undeleted.hasStored = false
    if (usesMarker && isCertain) this.#storedExtents = { entries: NO_EXTENT, shards: NO_EXTENT }
    this.#mayExpire ||= isPut
    this.#shrink(Number.POSITIVE_INFINITY)
    this.#sure.hasMarker = false
    if (isPut) this.#sure.type = 'plain'
    else if (isCertain) this.#sure.type = undefined
  }

  #shrink(count: number): void {
    const sure = this.#sure
    sure.elements = Math.max(0, sure.elements - count)
    sure.entries = Math.max(0, sure.entries - count)
    this.#isClearedByMarker = false
    this.#mayHideResets ||= count > 0
    if (sure.elements > 0) return
    this.#mayBeAbsent = true
    this.hasExpiry = false
  }

  /** Returns whether the element may have counts. */
  #resetCounts(element: string, keyBytes: number): boolean {
    const hasCounts = this.#shards.has(element) || (this.#original?.element(element).shards.length ?? 0) > 0
    if (hasCounts) this.#context.size.add(1, keyBytes + this.#listBytes + this.#shardBytesOf(element))
    this.#mayHideResets ||= hasCounts
    return hasCounts
  }

  /** A shard keeps the reset that its run has made. */
  #shardBytesOf(element: string): number {
    const shards = this.#original?.element(element).shards ?? []
    return shards.reduce(
      (sum, { value }) => sum + value.length,
      SHARD_BYTES + (this.#mayHideResets ? this.#listBytes : 0),
    )
  }

  /** The rule `restart`: the first element of a new value touches the shards of the previous one. */
  #restart(): void {
    this.#mayBeAbsent = false
    this.#context.size.add(1, utf8Length(this.#key) + SHARD_BYTES)
    if (!this.#sure.hasMarker) this.#rewrite([this.#shardsExtent()], 0)
    if (this.#mayUseMarker()) this.#mark()
  }

  #removeEach(isPut: boolean): void {
    const { hasStored, count } = this.#undeleted
    const added = this.#extentOfNew(Math.min(count, this.#entries.size + this.storedSize))
    this.#rewrite([hasStored ? this.#measureStored().entries : NO_EXTENT, added], 0)
    this.#rewrite([this.#shardsExtent()], this.#listBytes)
    if (isPut) this.#rewrite([this.#shardsExtent()], 0)
    this.#undeleted = { hasStored: false, count: 0 }
  }

  /** The rules `hiding` and `uncovered`. */
  #hide(): void {
    const uncovered = this.stored === undefined ? [] : this.#context.node.uncoveredKeysOf(this.stored)
    for (const key of uncovered) this.#context.size.add(1, utf8Length(key) + this.#listBytes)
    this.#addMarkers(this.stored?.markers.entries.length ?? 0)
  }

  /** The rule `ending`: a marker takes the expiry from the entries that have one, however many they are. */
  #mark(): void {
    const { size, run } = this.#context
    size.add(this.#expiring, this.#expiring * (this.#keyBytesMax + run.length))
    this.#expiring = 0
    const stored = this.#isFirstMarker ? this.stored : undefined
    this.#isFirstMarker = false
    this.#addMarkers(stored?.markers.entries.length ?? 0)
    for (const element of stored?.expiringElements() ?? []) {
      const { entry, shards = [] } = stored?.element(element) ?? {}
      for (const { key } of entry === undefined ? shards : [entry, ...shards]) size.add(1, utf8Length(key))
    }
  }

  #addMarkers(formerCount: number): void {
    const count = MARKER_ENTRIES + formerCount
    this.#context.size.add(count, count * (utf8Length(this.#key) + SHARD_BYTES) + this.#listBytes)
  }

  #mayUseMarker(): boolean {
    const entries = this.storedSize + this.#entries.size + this.#shards.size + this.#ownShardsMax()
    const hasMarkers = (this.#original?.markers.entries.length ?? 0) > 0
    return hasMarkers || entries > LISTED_ROWS_MAX || this.#context.node.isLarge(entries)
  }

  /** A reset of the counts of other runs needs a shard of this one. */
  #ownShardsMax(): number {
    return this.#original?.hasShards === true ? this.storedSize : 0
  }

  /** Charges a write of each of these entries. Only a small value is rewritten, which limits their number. */
  #rewrite(extents: readonly Extent[], valueBytes: number): void {
    const { node, size } = this.#context
    const all = extents.reduce((sum, { count }) => sum + count, 0)
    const count = Math.min(all, node.smallEntriesMax)
    const keyBytes = extents.reduce((sum, extent) => sum + extent.keyBytes, 0)
    size.add(count, Math.min(keyBytes, count * KEY_BYTES_MAX) + count * valueBytes)
  }

  #entriesExtent(): Extent {
    return joined(
      this.stored === undefined ? NO_EXTENT : this.#measureStored().entries,
      this.#extentOfNew(this.#entries.size),
    )
  }

  #shardsExtent(): Extent {
    return joined(this.#measureStored().shards, this.#extentOfNew(this.#shards.size))
  }

  #extentOfNew(count: number): Extent {
    const { node, run } = this.#context
    const countMax = Math.min(count, node.smallEntriesMax)
    return { count: countMax, keyBytes: countMax * (this.#keyBytesMax + run.length) }
  }

  #measureStored(): { readonly entries: Extent; readonly shards: Extent } {
    this.#storedExtents ??= measure(this.#original, this.#context)
    return this.#storedExtents
  }
}

function joined(one: Extent, other: Extent): Extent {
  return { count: one.count + other.count, keyBytes: one.keyBytes + other.keyBytes }
}

/** The entries and shards of a value, as far as a small value can have them. */
function measure(value: Value | undefined, { node, run }: Context): { entries: Extent; shards: Extent } {
  const entries = { ...NO_EXTENT }
  const shards = { ...NO_EXTENT }
  if (value === undefined) return { entries, shards }
  if (value.size > MEASURED_ENTRIES_MAX) {
    const most = { count: node.smallEntriesMax, keyBytes: node.smallEntriesMax * KEY_BYTES_MAX }
    return { entries: most, shards: value.hasShards ? most : shards }
  }
  for (const element of value.elements()) {
    const found = value.element(element)
    if (found.entry !== undefined) {
      entries.count++
      entries.keyBytes += utf8Length(found.entry.key)
    }
    const [first] = found.shards
    if (first === undefined) continue
    // A reset adds a shard of this run.
    const count = found.shards.length + Number(shardOfRun(found.shards, run) === undefined)
    shards.count += count
    shards.keyBytes += count * utf8Length(first.key)
  }
  return { entries, shards }
}
