/** The events that a node sends to the watchers of a key range, and how they represent elements of merged values. */

import { type Entry, type LiveEntry, liveEntry, tombstone, type Version } from './entry.ts'

/** Markers have hidden or shown any number of elements, so their watcher must read all of them again. */
export interface ElementsReset {
  readonly kind: 'reset'
  /** The prefix of the range of these elements. */
  readonly key: string
}

/** A `live` entry is a put. A `tombstone` is a delete, or an expiry if it has `expiresAt`. */
export type WatchEvent = Entry | ElementsReset

export function isEntryEvent(event: WatchEvent): event is Entry {
  return event.kind !== 'reset'
}

/** The change of one element. */
export type ElementChange =
  | { readonly kind: 'put'; readonly value: Uint8Array }
  /** The total of an element that has been incremented, as text. */
  | { readonly kind: 'sum'; readonly text: Uint8Array }
  | { readonly kind: 'delete' }
  | { readonly kind: 'expire'; readonly expiresAt: number }

/** Elements are sent to clients as entries. The wire has no flag for a sum, so the unused field `prior` marks it. */
const PRIOR_OF_SUMS = 1

/** The entry under which an element appears in its range. */
export function elementEntryOf(key: string, { time, origin }: Version, change: ElementChange): Entry {
  switch (change.kind) {
    case 'put':
      return liveEntry(key, time, origin, change.value)
    case 'sum':
      return liveEntry(key, time, origin, change.text, PRIOR_OF_SUMS)
    case 'delete':
      return tombstone(key, time, origin)
    case 'expire':
      return tombstone(key, time, origin, 0, change.expiresAt)
  }
}

/** Whether the value of an element's entry is a sum, which cannot be determined from its bytes. */
export function isSum({ prior }: LiveEntry): boolean {
  return prior === PRIOR_OF_SUMS
}
