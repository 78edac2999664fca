/**
 * Finds the snapshots that a change may concern, so that scans of other ranges do not slow down a write. All keys of a
 * range begin with the common prefix of its bounds, and a lookup costs one step for each distinct length of those prefixes.
 */

import { shownKeyOf } from '../model/hidden-key.ts'
import type { KeyRange } from '../model/key-range.ts'

export class SnapshotsByRange<T extends { readonly range: KeyRange }> {
  /** Length of the prefix → prefix → snapshots. No map or set in it is empty. */
  readonly #byLength = new Map<number, Map<string, Set<T>>>()

  add(snapshot: T): void {
    const prefix = commonPrefixOf(snapshot.range)
    const byPrefix = this.#byLength.get(prefix.length) ?? new Map<string, Set<T>>()
    const snapshots = byPrefix.get(prefix) ?? new Set<T>()
    snapshots.add(snapshot)
    byPrefix.set(prefix, snapshots)
    this.#byLength.set(prefix.length, byPrefix)
  }

  delete(snapshot: T): void {
    const prefix = commonPrefixOf(snapshot.range)
    const byPrefix = this.#byLength.get(prefix.length)
    const snapshots = byPrefix?.get(prefix)
    snapshots?.delete(snapshot)
    if (snapshots?.size === 0) byPrefix?.delete(prefix)
    if (byPrefix?.size === 0) this.#byLength.delete(prefix.length)
  }

  /** Visits at least the snapshots whose range contains the key under which readers see this stored key. */
  visit(storedKey: string, visit: (snapshot: T) => void): void {
    const key = shownKeyOf(storedKey)
    for (const [length, byPrefix] of this.#byLength) byPrefix.get(key.slice(0, length))?.forEach(visit)
  }
}

function commonPrefixOf({ gt, gte, lt, lte }: KeyRange): string {
  const low = gt ?? gte ?? ''
  const high = lt ?? lte ?? ''
  let length = 0
  while (length < low.length && low[length] === high[length]) length++
  return low.slice(0, length)
}
