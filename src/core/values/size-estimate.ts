/**
 * Predicts the entries of a batch that consists of several writes, before the first one is applied. Nothing is rolled
 * back, so a batch that would exceed the limits of `model/batch-size.ts` must be refused at this point. In doubt, the
 * estimate is too high.
 */

import { BatchSize } from '../model/batch-size.ts'
import { elementKeyOf, toElement } from '../model/hidden-key.ts'
import { utf8Length } from '../model/key.ts'
import { type Change, newValueOf } from '../model/write-request.ts'
import type { ElementEntries } from './counter.ts'
import type { RewriteCost } from './rewrite-cost.ts'
import { LISTED_ROWS_MAX } from './rows/families.ts'
import type { ValueIndexes } from './rows/value-indexes.ts'
import { shardOfRun } from './shard-list.ts'
import type { Writer } from './transaction.ts'
import { collectionOf, type Value } from './value.ts'

/** What a shard, a marker or a request adds to the key of its element: the name of a run, and a few numbers. */
const SHARD_BYTES = 64
/** A reset also lists the counts that it cancels. */
const RESET_BYTES = 128
/** The rule `renewal`: one request may give each entry the expiry, and the next one moves it from them to a marker. */
const REWRITING_RENEWALS = 2

type ElementChange = Extract<Change, { element: string }>

interface Values {
  readonly indexes: ValueIndexes
  readonly rewriteCost: RewriteCost
  at(key: string): Value
}

/** What the batch has done to one merged value so far. */
interface Written {
  /** The size of the key of each entry that is not stored yet. It stops growing once these alone make the value large. */
  readonly keyBytes: Map<string, number>
  /** The elements whose stored entry it has removed. */
  readonly removed: Set<string>
  /** The latest consecutive requests for an expiry that found enough entries for a marker. */
  renewals: number
  /** The number and the size of all elements that it has put or incremented. */
  entries: number
  bytes: number
  /** The stored entries are gone. */
  isCleared: boolean
}

export class SizeEstimate {
  readonly #size = new BatchSize()
  readonly #values: Values
  readonly #node: Writer['node']
  readonly #run: Writer['run']
  readonly #prefersMarkers: boolean
  readonly #written = new Map<string, Written>()

  constructor(values: Values, { node, run }: Pick<Writer, 'node' | 'run'>, prefersMarkers: boolean) {
    this.#values = values
    this.#node = node
    this.#run = run
    this.#prefersMarkers = prefersMarkers
  }

  get isTooLarge(): boolean {
    return this.#size.isTooLarge
  }

  /** Adds the changes of one write. */
  addWrite(changes: Iterable<Change>): void {
    let shrunkKey: string | undefined
    for (const change of changes) {
      if ('element' in change) this.#addElement(change)
      else this.#addWhole(change)
      // The rule `trace`.
      if (change.kind !== 'removeElement' || change.key === shrunkKey) continue
      shrunkKey = change.key
      this.#size.add(1, utf8Length(shrunkKey) + SHARD_BYTES)
    }
  }

  /** Adds the bytes of a value that is not known yet. */
  addBytes(bytes: number): void {
    this.#size.add(0, bytes)
  }

  /** Adds a put of each element of `source` to the value at `key`, which the batch has just deleted. */
  addCopy(source: string, key: string): void {
    const written = this.#written.get(source)
    if (written !== undefined) {
      const { entries, keyBytes } = written
      const bytes = written.bytes + entries * Math.max(0, utf8Length(key) - utf8Length(source))
      this.#size.add(entries, bytes)
      this.#written.set(key, { ...nothingWritten(), keyBytes: new Map(keyBytes), entries, bytes, isCleared: true })
    }
    if (!this.#isStored(source)) return
    const collection = collectionOf(this.#values.at(source))
    if (collection === undefined) return
    for (const [name, content] of collection.list()) {
      const element = toElement(collection.type, name)
      if (typeof content === 'number') this.#addElement({ kind: 'add', key, element, by: content })
      else this.#addElement({ kind: 'putElement', key, element, value: content })
    }
  }

  #addElement(change: ElementChange): void {
    const { kind, key, element } = change
    const keyBytes = utf8Length(elementKeyOf(key, element))
    const value = this.#isStored(key) ? this.#values.at(key) : undefined
    const stored = value?.element(element)
    const shardsBytes = stored?.shards.reduce((sum, shard) => sum + shard.value.length, 0) ?? 0
    const needsReset = kind !== 'add' && shardsBytes > 0
    const removesOnlyCounts = kind === 'removeElement' && needsReset && stored?.entry === undefined
    if (needsReset) this.#size.add(1, keyBytes + RESET_BYTES + shardsBytes)
    const bytes = keyBytes + (kind === 'add' ? SHARD_BYTES : (newValueOf(change)?.length ?? 0))
    if (!removesOnlyCounts) this.#size.add(1, bytes)
    const written = this.#writtenAt(key)
    if (kind === 'add' || needsReset) this.#noteShard(written, element, stored, keyBytes)
    if (kind === 'removeElement') {
      written.keyBytes.delete(`entry ${element}`)
      if (stored?.entry !== undefined) written.removed.add(element)
      return
    }
    written.entries++
    written.bytes += bytes
    if (kind === 'add') return
    if (stored?.entry === undefined) this.#noteNew(written, `entry ${element}`, keyBytes)
    else written.removed.delete(element)
  }

  #noteShard(written: Written, element: string, stored: ElementEntries | undefined, keyBytes: number): void {
    const isStored = shardOfRun(stored?.shards ?? [], this.#run) !== undefined
    if (!isStored) this.#noteNew(written, `shard ${element}`, keyBytes + this.#run.length)
  }

  #noteNew(written: Written, name: string, keyBytes: number): void {
    if (written.keyBytes.has(name) || this.#node.isLarge(written.keyBytes.size)) return
    written.keyBytes.set(name, keyBytes)
    // A request with a condition may have been skipped, so that a later one does its rewrite.
    if (written.renewals >= REWRITING_RENEWALS) this.#size.add(1, keyBytes)
  }

  #addWhole(change: Change): void {
    const { kind, key } = change
    const keyBytes = utf8Length(key)
    this.#size.add(1, keyBytes + (newValueOf(change)?.length ?? 0))
    const isStored = this.#isStored(key)
    if (!isStored && !this.#written.has(key)) return
    const written = this.#writtenAt(key)
    const clears = kind !== 'touch'
    this.#size.add(1, keyBytes + SHARD_BYTES)
    const usesMarker = kind === 'touch' && this.#expiresByMarker(key, written, change.ttlMs)
    written.renewals = usesMarker ? written.renewals + 1 : 0
    if (written.renewals > REWRITING_RENEWALS) {
      this.#addMarkers(key)
      return
    }
    if (this.#node.isLarge(written.keyBytes.size)) this.#addMarkers(key)
    else for (const bytes of written.keyBytes.values()) this.#size.add(1, bytes)
    if (isStored) this.#addStored(key, clears)
    if (clears) this.#written.set(key, { ...nothingWritten(), isCleared: true })
  }

  /** Whether `lifecycle.ts` stores this expiry in a marker, provided that the value already has an expiry. */
  #expiresByMarker(key: string, { keyBytes, removed }: Written, ttlMs: number | undefined): boolean {
    const value = this.#isStored(key) ? this.#values.at(key) : undefined
    if (value?.markers.expiry !== undefined) return true
    const entries = (value?.size ?? 0) + keyBytes.size - removed.size
    return this.#node.isLarge(entries) || (ttlMs !== undefined && entries > LISTED_ROWS_MAX)
  }

  #addMarkers(key: string): void {
    this.#size.add(2, 2 * (utf8Length(key) + RESET_BYTES))
  }

  #addStored(key: string, clears: boolean): void {
    const { rewriteCost } = this.#values
    const usesMarker = clears && this.#prefersMarkers && rewriteCost.isWorthMarker(key)
    const { entries, keyBytes } = rewriteCost.extentOf(key)
    if (usesMarker || entries === 0) this.#addMarkers(key)
    else this.#size.add(entries, keyBytes + (clears ? this.#resetBytesOf(key) : 0))
  }

  #resetBytesOf(key: string): number {
    const value = this.#values.at(key)
    if (!value.hasShards) return 0
    let shards = 0
    for (const element of value.elements()) shards += value.element(element).shards.length
    return shards * RESET_BYTES
  }

  /** Whether the key has a merged value from before the batch, which can be read now. */
  #isStored(key: string): boolean {
    const { indexes } = this.#values
    return indexes.families.has(key) && !indexes.isPreparing(key) && this.#written.get(key)?.isCleared !== true
  }

  #writtenAt(key: string): Written {
    return this.#written.getOrInsertComputed(key, nothingWritten)
  }
}

function nothingWritten(): Written {
  return { keyBytes: new Map(), removed: new Set(), renewals: 0, entries: 0, bytes: 0, isCleared: false }
}
