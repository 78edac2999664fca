/** One merged value as readers find it. A small value is read from its rows, and every other one from its index. */

import { compareVersions, type Version } from '../model/entry.ts'
import { COLLECTION_TYPES, type CollectionType, toElement, typeOf, type ValueType } from '../model/hidden-key.ts'
import type { OriginId } from '../model/origin.ts'
import type { Collection } from './collection.ts'
import { type ElementEntries, isThere, writtenAt } from './counter.ts'
import type { Expiry } from './expiry-order.ts'
import type { Markers } from './markers.ts'

/** Read it before the next write. */
export interface Value {
  readonly key: string
  /** That of all its hidden keys. */
  readonly prefix: string
  readonly markers: Markers
  /** The number of its entries that readers find, without the plain one. */
  readonly size: number
  /** `undefined`: readers find no value. If two nodes began the value with two types, the latest write tells. */
  readonly type: ValueType | undefined
  readonly expiry: Expiry
  /** That of the latest entry that the store holds of the value; `undefined` if it holds no hidden one. */
  readonly version: Version | undefined
  /** The authors of all entries, and perhaps of former ones. */
  readonly origins: Iterable<OriginId>
  /** Whether any element has shards. */
  readonly hasShards: boolean
  element(element: string): ElementEntries
  /** The elements with an entry or a shard. Only what concerns a whole small value may read them. */
  elements(): Iterable<string>
  /** Those of them with an entry that has an expiry or a client's touch. */
  expiringElements(): Iterable<string>
  /** Whether each hidden entry ends within this distance of the time, ms. */
  endsNear(endMs: number, distanceMs: number): boolean
  /** The number of elements of a type. A plain value or a counter is one. */
  count(type: ValueType): number
  /** Whether that number is above 0, which is quicker to find out. */
  has(type: ValueType): boolean
  /** `undefined` if no element has this type. */
  collection(type: CollectionType): Collection | undefined
}

/** `undefined`: readers find a plain value, a counter or nothing. */
export function collectionOf(value: Value): Collection | undefined {
  const { type = 'plain' } = value
  return type === 'plain' ? undefined : value.collection(type)
}

/** Whether readers find a value of another type. Two sides of a partition may have begun the value with two types. */
export function isOtherThan(value: Value, type: ValueType): boolean {
  const mayBeOther = type !== 'plain' || COLLECTION_TYPES.some((other) => value.has(other))
  return mayBeOther && (value.type ?? type) !== type
}

/** The type of the elements; `several` if they have more than one. */
export function typeByCounts(value: Value): ValueType | 'several' | undefined {
  let type: ValueType | undefined = value.has('plain') ? 'plain' : undefined
  for (const other of COLLECTION_TYPES) {
    if (!value.has(other)) continue
    if (type !== undefined) return 'several'
    type = other
  }
  return type
}

/** HLC of the latest write of an element; −1 if readers do not find it. */
export function timeOfElement(value: Value, element: string): number {
  const entries = value.element(element)
  return isThere(entries) ? writtenAt(entries) : -1
}

/**
 * An element of the type that was written last. In the type with most elements, one that is later than all of the other
 * types is enough. So a stray element costs no look at a million.
 */
export function latestElementOf(value: Value): string {
  let latest = ''
  let latestAt = timeOfElement(value, '')
  const types = COLLECTION_TYPES.toSorted((a, b) => value.count(a) - value.count(b))
  const largest = types.at(-1)
  for (const type of types) {
    value.collection(type)?.walkNames(0, false, (name) => {
      const element = toElement(type, name)
      const time = timeOfElement(value, element)
      if (time > latestAt) {
        latest = element
        latestAt = time
      }
      return typeOf(latest) !== largest
    })
  }
  return latest
}

export function laterOf(a: Version | undefined, b: Version | undefined): Version | undefined {
  return a === undefined || (b !== undefined && compareVersions(a, b) < 0) ? b : a
}
