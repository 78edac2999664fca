/** What a node tells the watchers of a range of keys, and how the elements of a merged value appear there. */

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
  /** A number to which somebody has added, as text. */
  | { readonly kind: 'sum'; readonly text: Uint8Array }
  | { readonly kind: 'delete' }
  | { readonly kind: 'expire'; readonly expiresAt: number }

/** Elements travel to clients as entries. The wire has no flag for a sum, so it marks one in the unused field `prior`. */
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

/** Whether the value of an element's entry is a sum. The bytes of a field cannot tell that. */
export function isSum({ prior }: LiveEntry): boolean {
  return prior === PRIOR_OF_SUMS
}
