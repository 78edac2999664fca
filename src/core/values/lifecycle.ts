/**
 * The life of a merged value. Nothing stores its state: `lifeOf` derives it from the value's rows, together with the changes
 * that the present call has made so far. `WRITES` says what each call writes in each state.
 *
 * A delete or an expiry of a large value frees nothing at once. Its marker hides the entries, `upkeep/sweep.ts` removes them
 * when every member has the marker, and at last the marker itself. The garbage collector then drops these removals.
 * "Small" and "large" only say whether a value gets markers. Whether it has an index is a matter of `rows/`.
 */

import { EXPIRY_MARKER } from '../model/hidden-key.ts'
import { expireByMarker, expireEachEntry, mendEachEntry, mendMarker, unmark } from './expiry.ts'
import { removeEachElement } from './removals.ts'
import type { Transaction } from './transaction.ts'

export type Life =
  /** Readers find nothing. Shards of a deleted counter, or entries that a delete marker hides, may be left. */
  | 'absent'
  /** Readers find the value, and each of its entries has its expiry. */
  | 'small'
  /** Readers find the value, and markers delete and expire it: it has many entries, or has had them when it got an expiry. */
  | 'large'
  /** A large value whose last element was removed. */
  | 'emptied'
  /** A large value whose expiry marker has passed its time. */
  | 'expired'

/** The rows of a value, as a call finds them. */
type Rows = Readonly<Pick<Transaction, 'element' | 'exists' | 'expiresAt' | 'isLarge' | 'stored'>>

function lifeOf(rows: Rows): Life {
  // Other nodes may write expiry markers at the same time, and only a delete marker cancels those.
  const hasAnyExpiryMarker = rows.element(EXPIRY_MARKER).shards.length > 0
  const needsMarkers = hasAnyExpiryMarker || rows.isLarge
  if (!needsMarkers) return rows.exists ? 'small' : 'absent'
  if (rows.exists) return 'large'
  // An entry with another expiry belongs to a later life of the key.
  const hasEnded = rows.stored.markers.hasEnded && rows.expiresAt === undefined
  return hasEnded ? 'expired' : 'emptied'
}

/** `expiresAt`: Unix ms; `undefined`: never. */
interface Writes {
  /** Precedes the write of a new element. `expiresAt` counts only if that element begins the value. */
  join(value: Transaction, expiresAt: number | undefined): void
  /** A client asks for an expiry. */
  expire(value: Transaction, expiresAt: number | undefined): void
  /** A client deletes the value. */
  clear(value: Transaction): void
  /** A client replaces it by a plain value. */
  replace(value: Transaction, content: Uint8Array): void
  /** The upkeep corrects entries whose authors had not seen the latest expiry. */
  mend(value: Transaction): void
}

const WRITES: Readonly<Record<Life, Writes>> = {
  absent: {
    join: expireEachEntry,
    expire: nothing,
    clear: removeEachElement,
    replace: putAndRemove,
    mend: mendEachEntry,
  },
  small: {
    join: nothing,
    expire: expireEachEntry,
    clear: removeEachElement,
    replace: putAndRemove,
    mend: mendEachEntry,
  },
  large: { join: nothing, expire: expireByMarker, clear: hideAll, replace: hideAndPut, mend: mendMarker },
  emptied: { join: expireByMarker, expire: nothing, clear: hideAll, replace: hideAndPut, mend: mendMarker },
  expired: { join: keepEnd, expire: nothing, clear: hideAll, replace: hideAndPut, mend: mendMarker },
}

/** The row of the table for the present state of this value. */
export function writesFor(value: Transaction): Writes {
  return WRITES[lifeOf(value)]
}

/** The rule `inherit`: an entry that joins a value takes over its expiry, which `Transaction.put` sees to. */
function nothing(): void {}

/** The rule `hiding`: one marker hides the entries that this node has seen. */
function hideAll(value: Transaction): void {
  value.hide()
  unmark(value)
}

function putAndRemove(value: Transaction, content: Uint8Array): void {
  value.put(value.key, content)
  removeEachElement(value)
}

/** The plain entry comes last, so that it is the version of the value before and after the marker is gone. */
function hideAndPut(value: Transaction, content: Uint8Array): void {
  hideAll(value)
  value.put(value.key, content)
}

/** The marker of a value that has ended stays, since another node may have prolonged the value. */
function keepEnd(value: Transaction, expiresAt: number | undefined): void {
  if (expiresAt !== undefined) expireByMarker(value, expiresAt)
}
