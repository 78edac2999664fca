/**
 * Decides for which keys a transfer may keep two versions in memory: the one that is replaced, and its replacement.
 * Keeping both is what makes a transfer atomic. When memory runs short, the keys of a cache give that up first.
 */

import type { ReplicaContext } from '../membership/replica-context.ts'
import { isCacheKey } from '../model/cache-keys.ts'
import type { Entry } from '../model/entry.ts'
import { isMarker } from '../model/hidden-key.ts'
import type { MemoryLimits } from './memory-limits.ts'

/** Eviction makes room for transfers beyond this share of the limit. */
const FREE_SHARE = 1 / 10
/** Keys outside the cache are kept twice until store and transfers exceed the limit by this share. Above `FREE_SHARE`. */
const ATOMIC_SHARE = 1 / 8

/** The keys that do not fit twice: none, those of the cache, or all. */
export type Shortage = 'none' | 'cache' | 'all'

export class TransferRoom {
  readonly #context: ReplicaContext
  readonly #limits: MemoryLimits
  readonly #stagedBytes: () => number

  constructor(context: ReplicaContext, limits: MemoryLimits, stagedBytes: () => number) {
    this.#context = context
    this.#limits = limits
    this.#stagedBytes = stagedBytes
  }

  /** The memory of the staged entries, and of the copies that snapshots keep. */
  get usedBytes(): number {
    return this.#context.state.store.snapshotBytes + this.#stagedBytes()
  }

  /** The rule `transfers`: the part of `usedBytes` for which eviction makes room. */
  get chargedBytes(): number {
    return Math.max(0, this.usedBytes - FREE_SHARE * this.#limits.smallest.bytes)
  }

  get shortage(): Shortage {
    const limit = this.#limits.smallest.bytes
    const excessBytes = this.#context.state.store.memoryBytes + this.usedBytes - limit
    if (excessBytes <= 0) return 'none'
    return excessBytes <= ATOMIC_SHARE * limit ? 'cache' : 'all'
  }

  isCached(key: string): boolean {
    return isCacheKey(this.#context.options.evictPrefixes, key)
  }

  fitsTwice(key: string, shortage: Shortage): boolean {
    return shortage === 'none' || (shortage === 'cache' && !this.isCached(key))
  }

  /**
   * The rule `successor`: whether a snapshot keeps this entry when it is replaced. It always keeps a marker, or the
   * elements that the marker hides would show at the requester.
   */
  readonly mayCopy = ({ key }: Entry): boolean => isMarker(key) || this.fitsTwice(key, this.shortage)
}
