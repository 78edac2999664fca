/** The rights of a client. Access to data is granted by key prefix. */

import { HearsayError } from '../core/errors.ts'
import { collectionKeyOf, escaped } from '../core/model/hidden-key.ts'
import { GAP_REPORTS, isHistoryKey, isHistoryRange, REVISIONS } from '../core/model/history-key.ts'
import { compareKeys, RESERVED_PREFIX } from '../core/model/key.ts'
import { type KeyRange, prefixRange } from '../core/model/key-range.ts'

export interface Rights {
  /** The name of the token that grants these rights. */
  readonly name?: string
  /** Prefixes of the keys that the client may read. The empty prefix matches all keys. */
  readonly read: readonly string[]
  /** Prefixes of the keys that the client may both read and write. */
  readonly write: readonly string[]
  /** Allows reading the status, members and metrics. */
  readonly status: boolean
  /** Allows everything. */
  readonly admin: boolean
}

/** The rights of everybody in a cluster without a secret, and of whoever has the secret. */
export const ALL_RIGHTS: Rights = { read: [''], write: [''], status: true, admin: true }

export const NO_RIGHTS: Rights = { read: [], write: [], status: false, admin: false }

/** The history has values of any key, so outside of `mayScan` it needs the right to read all keys. */
export function mayRead({ read, write, admin }: Rights, key: string): boolean {
  const shown = isHistoryKey(key) ? '' : key
  return admin || [...read, ...write].some((prefix) => shown.startsWith(prefix))
}

/**
 * Whether a single readable prefix contains the whole range. A range of elements needs access to their merged value.
 */
export function mayReadRange(rights: Rights, range: KeyRange): boolean {
  const { read, write, admin } = rights
  // Later pages have a narrower range, which could then lie within the history.
  if ([range.gt, range.gte, range.lt].some((bound) => isHistoryKey(bound ?? ''))) return mayRead(rights, '')
  const collection = collectionKeyOf(range)
  if (collection !== undefined) return mayRead(rights, collection)
  return admin || [...read, ...write].some((prefix) => contains(prefixRange(prefix), range))
}

/** Like `mayReadRange`, but a scan may also read the revisions and the gaps of a readable prefix. */
export function mayScan(rights: Rights, range: KeyRange): boolean {
  if (mayReadRange(rights, range)) return true
  if (!isHistoryRange(range)) return false
  const starts = [...rights.read, ...rights.write].flatMap((prefix) => [
    REVISIONS + escaped(prefix),
    GAP_REPORTS + prefix,
  ])
  // The lower bound alone selects a report on gaps, even if it lies beyond the upper one.
  const from = range.gte ?? range.gt ?? ''
  return starts.some((start) => from.startsWith(start) && contains(prefixRange(start), range))
}

export function mayWrite({ write, admin }: Rights, key: string): boolean {
  if (admin) return true
  const isReserved = key.startsWith(RESERVED_PREFIX) || isHistoryKey(key)
  return !isReserved && write.some((prefix) => key.startsWith(prefix))
}

/** Whether `inner` allows nothing that `outer` does not allow. */
export function isWithin(inner: Rights, outer: Rights): boolean {
  if (outer.admin) return true
  const all = [...outer.read, ...outer.write]
  return (
    !inner.admin &&
    (outer.status || !inner.status) &&
    inner.read.every((prefix) => all.some((one) => prefix.startsWith(one))) &&
    inner.write.every((prefix) => outer.write.some((one) => prefix.startsWith(one)))
  )
}

/** Describes an agreed read in the error of `notAllowed`. */
export const AGREED_READ =
  'an agreed read of this key: that needs the right to write, since it may write the value again'

export function notAllowed(what: string): HearsayError {
  return new HearsayError('ERR_NOT_ALLOWED', `the token does not allow ${what}`)
}

function contains(outer: KeyRange, inner: KeyRange): boolean {
  if (outer.gte !== undefined) {
    const from = inner.gte ?? inner.gt
    if (from === undefined || compareKeys(from, outer.gte) < 0) return false
  }
  if (outer.lt === undefined) return true
  const to = inner.lt ?? inner.lte
  if (to === undefined) return false
  const order = compareKeys(to, outer.lt)
  return order < 0 || (order === 0 && inner.lt !== undefined)
}
