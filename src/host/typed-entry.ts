/** A merged value as a typed scan shows it: with its type, and with exact elements instead of JSON. */

import { type Entry, liveEntry } from '../core/model/entry.ts'
import { type PageEntry, withMergedType } from '../core/model/page-entry.ts'
import type { MergedValues } from '../core/values/merged-values.ts'
import { mergedTypeOf, readParts } from '../core/values/reading.ts'
import type { Value } from '../core/values/value.ts'
import { CollectionEntry } from '../core/values/visible-entries.ts'
import { encodeElementList, LISTED_BYTES_MAX, LISTED_ELEMENTS_MAX } from '../wire/client/element-list.ts'

const OMITTED = new Uint8Array(0)
const ALL_SCORES = [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY] as const

/** `entry` must be the currently visible entry of its key. */
export function typedEntry(entry: Entry, values: MergedValues): PageEntry {
  const { key, time, origin, expiresAt } = entry
  if (entry.kind !== 'live' || !values.families.has(key)) return entry
  const value = values.at(key)
  const bytes = entry instanceof CollectionEntry ? elementListOf(value, entry.size) : entry.value
  return withMergedType(liveEntry(key, time, origin, bytes, 0, expiresAt), mergedTypeOf(value))
}

/** Whether the entry is a merged value with more elements or bytes than a page may contain. */
export function isOmitted({ mergedType, value }: PageEntry): boolean {
  return mergedType !== undefined && value?.length === 0
}

function elementListOf(value: Value, size: number): Uint8Array {
  if (size > LISTED_ELEMENTS_MAX) return OMITTED
  const scores = value.type === 'ranking' ? ALL_SCORES : undefined
  const { elements, more } = readParts(value, { scores, limit: size }, LISTED_BYTES_MAX)
  if (more) return OMITTED
  const list = encodeElementList(elements)
  return list.length > LISTED_BYTES_MAX ? OMITTED : list
}
