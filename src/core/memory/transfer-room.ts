/**
 * Decides for which keys a transfer may keep two versions in memory: the one that is replaced, and its replacement.
 * Keeping both is what makes a transfer atomic. When memory runs short, the keys of a cache lose that guarantee first.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import { isCacheKey } from '../model/cache-keys.ts'
import type { Entry } from '../model/entry.ts'
import { isMarker } from '../model/hidden-key.ts'
import type { UnfinishedExchange } from '../store/staged-entries.ts'
import type { MemoryLimits } from './memory-limits.ts'

/** Eviction compensates for the memory that transfers use beyond this share of the limit. */
const FREE_SHARE = 1 / 10
/**
 * Keys outside the cache are kept twice until store and transfers exceed the limit by this share. It must be greater
 * than `FREE_SHARE`.
 */
const ATOMIC_SHARE = 1 / 8
/**
 * Eviction runs only at the end of a step. Until then, evictable memory counts as free, up to this share of the limit.
 */
const OWED_SHARE_MAX = 1 / 16
/** The smallest entries need this many times their encoded size in memory. */
const STAGED_FACTOR_MAX = 3

interface Parts {
  stagedBytes(): number
  loggedExchanges(): readonly UnfinishedExchange[]
  /** The memory that eviction can free. */
  reclaimableBytes(): number
}

/** The keys that do not fit twice: none, those of the cache, or all. */
export type Shortage = 'none' | 'cache' | 'all'

export class TransferRoom {
  /** How often any exchange has stored entries that the version vector may not cover. */
  uncoveredMerges = 0
  readonly #context: ReplicaContext
  readonly #limits: MemoryLimits
  readonly #parts: Parts

  constructor(context: ReplicaContext, limits: MemoryLimits, parts: Parts) {
    this.#context = context
    this.#limits = limits
    this.#parts = parts
  }

  /** The unfinished exchanges that have staged something in the log. */
  get loggedExchanges(): readonly UnfinishedExchange[] {
    return this.#parts.loggedExchanges()
  }

  /** Whether transfers of this total encoded size can be staged beside the store. */
  hasRoomFor(bytes: number): boolean {
    return this.#context.state.store.memoryBytes + STAGED_FACTOR_MAX * bytes <= this.#limits.smallest.bytes
  }

  /** The memory of the staged entries, and of the copies that snapshots keep. */
  get usedBytes(): number {
    return this.#context.state.store.snapshotBytes + this.#parts.stagedBytes()
  }

  /** The rule `transfers`: the part of `usedBytes` for which eviction compensates. */
  get chargedBytes(): number {
    return Math.max(0, this.usedBytes - FREE_SHARE * this.#limits.smallest.bytes)
  }

  /** Whether this node's cache is shrinking to make room for the entries that the node receives. */
  get isEvictingForStaged(): boolean {
    const isCharged = this.#parts.stagedBytes() > FREE_SHARE * this.#limits.smallest.bytes
    return isCharged && this.shortage !== 'none' && this.#parts.reclaimableBytes() > 0
  }

  get shortage(): Shortage {
    const limit = this.#limits.smallest.bytes
    const excessBytes = this.#context.state.store.memoryBytes + this.usedBytes - limit
    if (excessBytes <= 0) return 'none'
    const owedBytes = Math.min(this.#parts.reclaimableBytes(), OWED_SHARE_MAX * limit)
    return excessBytes - owedBytes <= ATOMIC_SHARE * limit ? 'cache' : 'all'
  }

  isCached(key: string): boolean {
    return isCacheKey(this.#context.options.evictPrefixes, key)
  }

  fitsTwice(key: string, shortage: Shortage): boolean {
    return shortage === 'none' || (shortage === 'cache' && !this.isCached(key))
  }

  /**
   * The rule `successor`: whether a snapshot keeps this entry when it is replaced. It always keeps a marker, or the
   * elements that the marker hides would become visible on the requester. It also keeps a tombstone, which may delete a
   * value that the snapshot's vector does not cover.
   */
  readonly mayCopy = ({ kind, key }: Entry): boolean =>
    kind === 'tombstone' || isMarker(key) || this.fitsTwice(key, this.shortage)
}
