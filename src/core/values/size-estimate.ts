/**
 * An upper bound for the entries of a batch that consists of several writes, before the first one is applied. Nothing is
 * rolled back, so a batch that might exceed the limits of `model/batch-size.ts` must be refused at this point.
 */

import { BatchSize } from '../model/batch-size.ts'
import { toElement } from '../model/hidden-key.ts'
import { KEY_BYTES_MAX, utf8Length } from '../model/key.ts'
import { type Change, newValueOf } from '../model/write-request.ts'
import type { RewriteCost } from './rewrite-cost.ts'
import type { ValueIndexes } from './rows/value-indexes.ts'
import type { Writer } from './transaction.ts'
import { collectionOf, type Value } from './value.ts'
import { ValueEstimate } from './value-estimate.ts'

/** The search for the longest names of a batch reads at most this many. */
const MEASURED_NAMES_MAX = 1_000_000

interface Values {
  readonly indexes: ValueIndexes
  readonly rewriteCost: RewriteCost
  at(key: string): Value
}

export class SizeEstimate {
  readonly #size = new BatchSize()
  readonly #values: Values
  readonly #writer: Pick<Writer, 'node' | 'run'>
  readonly #prefersMarkers: boolean
  readonly #merged = new Map<string, ValueEstimate>()

  constructor(values: Values, writer: Pick<Writer, 'node' | 'run'>, prefersMarkers: boolean) {
    this.#values = values
    this.#writer = writer
    this.#prefersMarkers = prefersMarkers
  }

  /** Whether no further write needs to be added, because the batch will be refused anyway. */
  get isAlreadyTooLarge(): boolean {
    return this.#size.isTooLarge
  }

  /** Names that are not known count as the longest possible. Only if that does not fit, it reads the stored ones. */
  total(): BatchSize {
    const roughly = this.#withUnknownNames(0)
    return roughly.isTooLarge && !this.isAlreadyTooLarge ? this.#withUnknownNames(MEASURED_NAMES_MAX) : roughly
  }

  /** Adds the changes of one write. `isCertain` is false if the write may be skipped, or make only some of them. */
  addWrite(changes: Iterable<Change>, isCertain = true): void {
    const shrunk = new Set<ValueEstimate>()
    for (const change of changes) {
      if (this.isAlreadyTooLarge) return
      if (change.kind === 'removeElement') {
        const value = this.#estimateOf(change.key)
        value.remove(change.element, isCertain)
        shrunk.add(value)
      } else if ('element' in change) this.#estimateOf(change.key).write(change, isCertain)
      else this.#addWhole(change, isCertain)
    }
    for (const value of shrunk) value.endRemovals()
  }

  /** Adds a write that removes up to `count` elements whose names are not known yet. */
  addRemovals(key: string, count: number): void {
    const value = this.#estimateOf(key)
    value.removeUnknown(count)
    value.endRemovals()
  }

  /** Adds a touch that is made only if the value has no expiry. */
  addFirstExpiry(key: string): void {
    const value = this.#merged.get(key)
    if (value?.hasExpiry === true) return
    this.#addWhole({ kind: 'touch', key, ttlMs: 1 }, false)
    this.#merged.get(key)?.noteExpiry()
  }

  /** Adds the bytes of a value that is not known yet. */
  addBytes(bytes: number): void {
    this.#size.add(0, bytes)
  }

  /** Adds a possible put of each element of `source` to the value at `key`. */
  addCopy(source: string, key: string): void {
    if (source !== key) this.addWrite(this.#copiesOf(source, key), false)
  }

  *#copiesOf(source: string, key: string): Iterable<Change> {
    const { stored, written } = this.#estimateOf(source)
    for (const change of written) yield { ...change, key }
    const collection = stored && collectionOf(stored)
    if (collection === undefined) return
    for (const [name, content] of collection.list()) {
      const element = toElement(collection.type, name)
      if (typeof content === 'number') yield { kind: 'add', key, element, by: content }
      else yield { kind: 'putElement', key, element, value: content }
    }
  }

  #addWhole(change: Change, isCertain: boolean): void {
    const { key } = change
    this.#size.add(1, utf8Length(key) + (newValueOf(change)?.length ?? 0))
    if (!this.#merged.has(key) && !this.#values.indexes.families.has(key)) return
    const value = this.#estimateOf(key)
    if (change.kind === 'touch') value.touch(change.ttlMs !== undefined, isCertain)
    else value.clear(change.kind === 'put', isCertain)
  }

  #estimateOf(key: string): ValueEstimate {
    return this.#merged.getOrInsertComputed(key, () => {
      const { indexes, rewriteCost } = this.#values
      const isStored = indexes.families.has(key) && !indexes.isPreparing(key)
      const isClearedByMarker = isStored && this.#prefersMarkers && rewriteCost.isWorthMarker(key)
      const stored = isStored ? this.#values.at(key) : undefined
      return new ValueEstimate(key, stored, { ...this.#writer, size: this.#size, isClearedByMarker })
    })
  }

  #withUnknownNames(namesMax: number): BatchSize {
    const size = this.#size.copy()
    let namesLeft = namesMax
    for (const value of this.#merged.values()) {
      if (value.unknownRemovals === 0) continue
      const isMeasured = value.storedSize <= namesLeft
      if (isMeasured) namesLeft -= value.storedSize
      value.addUnknownRemovalsTo(size, isMeasured ? value.longestKeyBytes() : KEY_BYTES_MAX)
    }
    return size
  }
}
