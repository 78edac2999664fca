/** One round of garbage collection: which tombstones and expired values it drops. All times are HLC. */

import { isHiddenKey } from './hidden-key.ts'
import { RESERVED_PREFIX } from './key.ts'

export interface Collection {
  /** Entries that were deleted or expired at or before this time may be collected. */
  readonly floor: number
  /** The times since which members have been lagging: this node lacks their writes, or they lack those of others. */
  readonly cuts: readonly number[]
  /** A member may have received writes for this long after its cut. */
  readonly slack: number
  /** The rule `stub`: if set, the expired values that the collection spares lose their bytes. */
  readonly makesStubs?: true
  /** If set, the collection drops only the garbage of the cache with these prefixes. */
  readonly cachePrefixes?: readonly string[]
}

/** A collection up to a stable time, which spares nothing. */
export function collectionUpTo(floor: number): Collection {
  return { floor, cuts: [], slack: 0 }
}

/**
 * The rule `spare`: keeps the garbage of a key that existed when a member became unreachable, because that member may
 * have touched or replaced its value. `heldSince` is the time of the oldest value that the key has had.
 */
export function isSpared({ cuts, slack }: Collection, endedAt: number, heldSince: number): boolean {
  return cuts.some((cut) => heldSince <= cut + slack && endedAt > cut)
}

/** The rule `stub` applies only to the plain values of users. */
export function mayBecomeStub(key: string): boolean {
  return !isHiddenKey(key) && !key.startsWith(RESERVED_PREFIX)
}

export function isDue(collection: Collection, endedAt: number, heldSince: number): boolean {
  return endedAt <= collection.floor && !isSpared(collection, endedAt, heldSince)
}
