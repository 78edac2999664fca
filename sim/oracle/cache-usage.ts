/** Measures the memory used inside and outside the cache, independently of the product's own accounting. */

import { collectableFrom, type Entry, entrySize } from '../../src/core/model/entry.ts'
import { shownKeyOf } from '../../src/core/model/hidden-key.ts'
import type { Replica } from '../../src/core/replica.ts'

/** The minimum overhead of an entry beyond its key and value: for a permanent value, and for any other entry. */
const LASTING_BYTES = 70
const ENDING_BYTES = 110

/** The memory of some entries, and the part of it that is backlog. */
export type Usage = Pick<Replica['store'], 'memoryBytes' | 'backlogBytes'>

export function isCached(prefixes: readonly string[], { key, isAgreed }: Pick<Entry, 'key' | 'isAgreed'>): boolean {
  return isAgreed !== true && prefixes.some((prefix) => shownKeyOf(key).startsWith(prefix))
}

/** Estimates the memory that a node would use without its cache. Reads all entries. */
export function bytesOutsideCache({ store, options }: Replica): number {
  if (options.evictPrefixes.length === 0) return store.memoryBytes
  let bytes = store.memoryBytes
  for (let row = 0; row < store.records.rowsEnd; row++) {
    const entry = store.records.isUsed(row) ? store.records.entryAt(row) : undefined
    if (entry === undefined || !isCached(options.evictPrefixes, entry)) continue
    const isLasting = entry.kind === 'live' && entry.expiresAt === undefined
    const extraKeyBytes = store.stateOf(row) === 'living' ? Buffer.byteLength(entry.key) - entry.key.length : 0
    bytes -= entrySize(entry) + extraKeyBytes + (isLasting ? LASTING_BYTES : ENDING_BYTES)
  }
  return bytes
}

/** The HLC from which the first garbage of the cache may be collected. Values that have yet to expire do not count. */
export function oldestCacheGarbageOf({ store, options }: Replica): number {
  let oldest = Number.POSITIVE_INFINITY
  for (let row = 0; row < store.records.rowsEnd; row++) {
    if (store.stateOf(row) !== 'ended') continue
    const entry = store.records.entryAt(row)
    if (isCached(options.evictPrefixes, entry)) oldest = Math.min(oldest, collectableFrom(entry))
  }
  return oldest
}

export function usageOutsideCache(replica: Replica): Usage {
  const { backlogBytes, cacheBacklogBytes } = replica.store
  return { memoryBytes: bytesOutsideCache(replica), backlogBytes: backlogBytes - cacheBacklogBytes }
}
