/** One merged value as readers see it. A listed value is read directly from its rows, and any other from its index. */

import { compareVersions, type Version } from '../model/entry.ts'
import { COLLECTION_TYPES, type CollectionType, toElement, typeOf, type ValueType } from '../model/hidden-key.ts'
import type { OriginId } from '../model/origin.ts'
import type { Collection } from './collection.ts'
import { type ElementEntries, isThere, writtenAt } from './counter.ts'
import type { Expiry } from './expiry-order.ts'
import type { Markers } from './markers.ts'

/** Valid only until the next write. */
export interface Value {
  readonly key: string
  /** The common prefix of its hidden keys. */
  readonly prefix: string
  readonly markers: Markers
  /** The number of visible entries, excluding the plain one. */
  readonly size: number
  /** `undefined` if the value does not exist. If nodes created it with different types, the latest write decides. */
  readonly type: ValueType | undefined
  readonly expiry: Expiry
  /** The version of its latest stored entry; `undefined` if it has no internal entries. */
  readonly version: Version | undefined
  /** The origins of all current entries, and possibly of earlier ones. */
  readonly origins: Iterable<OriginId>
  /** Whether any element has shards. */
  readonly hasShards: boolean
  element(element: string): ElementEntries
  /** The elements with an entry or a shard. Use this only for operations on a whole small value. */
  elements(): Iterable<string>
  /** The elements with an entry that has an expiry or was touched by a client. */
  expiringElements(): Iterable<string>
  /** Whether every internal entry expires within `distanceMs` of `endMs`. */
  endsNear(endMs: number, distanceMs: number): boolean
  /** Whether this origin has written an element before this time, and the current markers did not hide it. */
  hasSurvivorBefore(version: Version): boolean
  /** The number of elements of a type. A plain value or a counter is one. */
  count(type: ValueType): number
  /** Equivalent to `count(type) > 0`, but faster. */
  has(type: ValueType): boolean
  /** `undefined` if no element has this type. */
  collection(type: CollectionType): Collection | undefined
}

/** Returns `undefined` for a plain value, a counter or an absent value. */
export function collectionOf(value: Value): Collection | undefined {
  const { type = 'plain' } = value
  return type === 'plain' ? undefined : value.collection(type)
}

/**
 * Whether the visible value has a different type. The sides of a partition may have created it with different types.
 */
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

/** HLC of the latest write of an element, or −1 if it does not exist. */
export function timeOfElement(value: Value, element: string): number {
  const entries = value.element(element)
  return isThere(entries) ? writtenAt(entries) : -1
}

/**
 * Returns an element of the most recently written type. The type with the most elements is scanned last, and only until
 * one is newer than all others, so that one stray element does not force a scan of a million.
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
