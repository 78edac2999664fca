/**
 * Shrinks the cache when memory is short. Two bounds are enforced after writes, when their size is known:
 *
 * - The rule `evict`: everything except the cache's garbage stays below 94 % of the limit.
 * - The rule `gap`: that garbage may use the rest of the limit.
 *
 * The bounds are separate because the tombstone of a short value is larger than the value, so each eviction would
 * otherwise cause further ones.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import { invariant } from '../errors.ts'
import { BACKLOG_SHARE } from '../garbage/backlog-guard.ts'
import type { Garbage } from '../garbage/garbage.ts'
import type { Collection } from '../model/collection.ts'
import type { EntryChange } from '../model/entry-change.ts'
import { unixMsFromHlc } from '../model/hybrid-clock.ts'
import type { Input, Now } from '../protocol/step.ts'
import type { MergedValues } from '../values/merged-values.ts'
import { EvictionOrder } from './eviction-order.ts'
import { EvictionWrites } from './eviction-writes.ts'
import type { MemoryLimits } from './memory-limits.ts'
import type { TransferRoom } from './transfer-room.ts'

/**
 * The shares of the limit at which eviction begins: after writes of clients, at a tick, and after any other input. The
 * node that accepts the writes therefore usually acts alone, and its peers do not delete the same keys again.
 */
const WRITER_SHARE = 0.94
const IDLE_SHARE = 0.96
const FULL_SHARE = 0.99
/** Eviction frees a little more than necessary, so that not every write has to evict. */
const TARGET_SHARE = 0.93
/** The rule `recent`: garbage that linked members may not have received yet can take the node to this share. */
const RECENT_SHARE = 17 / 16
/**
 * Nothing can be evicted while a pull is being merged. Writes therefore advance the merge, so that it ends before
 * clients have added this share of the limit.
 */
const UNPAID_SHARE_MAX = 1 / 32
/** To keep pace, a step may visit one row per this many added bytes. Freeing 70 bytes takes up to five visits. */
const BYTES_PER_VISIT = 7

export interface EvictionParts {
  readonly memory: { readonly limits: MemoryLimits; readonly transfers: TransferRoom }
  readonly values: MergedValues
  readonly garbage: Garbage
  writes(): { writeOwn(read: () => readonly EntryChange[], now: Now): void; endTurn(): void }
  mayWrite(isForClient: boolean): boolean
}

export class Eviction {
  readonly counters: EvictionWrites['counters']
  readonly #context: ReplicaContext
  readonly #parts: EvictionParts
  readonly #order: EvictionOrder
  readonly #evictionWrites: EvictionWrites
  /** Whether eviction has begun, and has not reached `TARGET_SHARE` yet. */
  #isEvicting = false
  /** Whether the latest attempt found nothing to free, although the node is at its limit. */
  #isStuck = false
  /** `#usedBytes` after the previous `settle`. */
  #previousBytes = Number.POSITIVE_INFINITY
  /** The bytes that clients have added to a full cache while a pull was being merged. */
  #unpaidBytes = 0

  constructor(context: ReplicaContext, parts: EvictionParts) {
    const { store } = context.state
    this.#context = context
    this.#parts = parts
    this.#order = new EvictionOrder(store, parts.values.families, context.options.evictPrefixes)
    this.#evictionWrites = new EvictionWrites(store, parts.values, this.#order)
    this.counters = this.#evictionWrites.counters
  }

  /** The memory of all entries of the cache, with its garbage. */
  get cacheBytes(): number {
    return this.#order.livingBytes + this.#context.state.store.cacheGarbageBytes
  }

  /** The memory that eviction can free for a write. */
  get reclaimableBytes(): number {
    // While the clock is wrong, only a write retries eviction, so garbage may have become collectable meanwhile.
    return this.#isStuck && !this.#parts.garbage.backlog.canCollectCache ? 0 : this.cacheBytes
  }

  /** Whether the merge of a pull has fallen behind the writes whose evictions it delays. */
  get isMergeOverdue(): boolean {
    const { committed } = this.#context.state.store
    if (committed === undefined || this.#unpaidBytes === 0) return false
    return committed.memoryBytes > this.#limitBytes - this.#unpaidBytes / UNPAID_SHARE_MAX
  }

  /** Eviction usually waits for the end of the turn, unless its writes have already filled the node. */
  beforeWrite(now: Now): void {
    if (this.#context.options.evictPrefixes.length > 0 && this.#isAbove(FULL_SHARE)) this.settle('write', now)
  }

  /** Evicts and collects as needed. Called at the end of every step except writes. */
  settle(input: Input['kind'], now: Now): void {
    const { options, state } = this.#context
    if (options.evictPrefixes.length === 0) return
    const isForClient = input === 'write' || input === 'turn'
    const addedBytes = Math.max(0, this.#usedBytes - this.#previousBytes)
    const owedBytes = Math.max(addedBytes, this.#unpaidBytes)
    if (!state.store.isApplying) this.#unpaidBytes = 0
    else if (isForClient)
      this.#unpaidBytes += Math.min(addedBytes, Math.max(0, this.#usedBytes - FULL_SHARE * this.#limitBytes))
    this.#isStuck &&= this.#isAbove(1)
    if (this.#isAbove(TARGET_SHARE) && !state.store.isApplying && this.#parts.mayWrite(isForClient)) {
      const backgroundShare = input === 'tick' ? IDLE_SHARE : FULL_SHARE
      this.#isEvicting ||= this.#excessBytes(isForClient ? WRITER_SHARE : backgroundShare) > 0
      const isBackground = input === 'tick' || input === 'backgroundWork'
      const isRetry = this.#isStuck && input === 'write'
      if (owedBytes > 0 || isBackground || isRetry) this.#freeMemory(owedBytes, now)
    }
    this.#isEvicting &&= this.#excessBytes(TARGET_SHARE) > 0
    this.#previousBytes = this.#usedBytes
  }

  /** Does one slice of work. While the node is full, it does more, in proportion to the added bytes. */
  #freeMemory(addedBytes: number, now: Now): void {
    const { options, effects } = this.#context
    const visitsMax = options.sliceEntriesMax + addedBytes / BYTES_PER_VISIT
    this.#isStuck = false
    for (let visits = 0; visits < (this.#isAbove(FULL_SHARE) ? visitsMax : options.sliceEntriesMax);) {
      const visited = this.#collect(now) || this.#evict(now)
      if (visited === 0) {
        this.#isStuck = this.#isAbove(1) && !this.#parts.garbage.backlog.canCollectCache
        return
      }
      visits += visited
    }
    effects.scheduleWork()
  }

  /** Collects a slice of garbage if that is due. Returns the number of rows visited. */
  #collect(now: Now): number {
    const { state } = this.#context
    const { store } = state
    const { garbage, writes } = this.#parts
    const { collector } = garbage
    const isFull = this.#isAbove(FULL_SHARE)
    if (!isFull && !this.#isEvicting) return 0
    const changesBefore = store.changes
    // Expired values must count as garbage before live ones are evicted, and watchers must be notified before they are
    // collected.
    if (store.nextExpiry <= state.unixMs(now)) collector.lapse(now)
    else if (!isFull) return 0
    else if (store.isCollecting) collector.collect()
    else {
      const collection = this.#nextCollection()
      if (collection === undefined) return 0
      // All writes that the collection sees must precede its record in the log, so that a replay has the same result.
      writes().endTurn()
      collector.collectEarly(collection)
    }
    return 1 + store.changes - changesBefore
  }

  #nextCollection(): Collection | undefined {
    const { state, linked } = this.#context
    const { transfers } = this.#parts.memory
    const bytes = this.#bytesAfterEviction
    if (state.store.cacheGarbageBytes === 0 || bytes <= FULL_SHARE * this.#limitBytes) return undefined
    // Above the limit, transfers have priority: they need that memory to stay atomic for the keys outside the cache.
    const hasRoomForRecent = bytes + transfers.usedBytes - transfers.chargedBytes <= RECENT_SHARE * this.#limitBytes
    return this.#parts.garbage.backlog.oldestOfCache(linked.size === 0 || !hasRoomForRecent)
  }

  /** The memory use after the pending evictions. Garbage is not collected to free memory that they will free anyway. */
  get #bytesAfterEviction(): number {
    const willEvict = this.#isEvicting && this.#evictionWrites.hasMore
    const pendingBytes = willEvict ? Math.max(0, this.#excessBytes(TARGET_SHARE)) : 0
    return this.#usedBytes - pendingBytes
  }

  /** Evicts a slice of values if that is due. Returns the number of rows visited. */
  #evict(now: Now): number {
    const { options, state } = this.#context
    const { writes, values } = this.#parts
    // A collection may have left only garbage that cannot be collected.
    this.#isEvicting ||= this.#keptGarbageBytes > 0 && this.#excessBytes(IDLE_SHARE) > 0
    if (!this.#isEvicting) return 0
    invariant(!state.store.isApplying, 'nothing is evicted while a pull is merged')
    values.indexes.update(unixMsFromHlc(state.clock.last))
    const bytes = this.#excessBytes(TARGET_SHARE)
    if (bytes <= 0 || !this.#evictionWrites.hasMore) return 0
    writes().endTurn()
    const { changes, rowsLeft } = this.#evictionWrites.nextSlice(bytes, options.sliceEntriesMax, now)
    writes().writeOwn(() => changes, now)
    return options.sliceEntriesMax - rowsLeft
  }

  get #limitBytes(): number {
    return this.#parts.memory.limits.smallest.bytes
  }

  /** The memory use that eviction keeps within the limit. */
  get #usedBytes(): number {
    return this.#context.state.store.memoryBytes + this.#parts.memory.transfers.chargedBytes
  }

  #isAbove(share: number): boolean {
    return this.#usedBytes >= share * this.#limitBytes
  }

  /** The bytes to evict in order to reach this share of the limit. */
  #excessBytes(share: number): number {
    const { cacheGarbageBytes } = this.#context.state.store
    return this.#usedBytes - cacheGarbageBytes + this.#keptGarbageBytes - share * this.#limitBytes
  }

  /**
   * The cache's garbage that cannot be collected, so that eviction must compensate for it. At most the default budget.
   */
  get #keptGarbageBytes(): number {
    const { state } = this.#context
    if (this.#parts.garbage.backlog.canCollectCache) return 0
    const gapBytes = (FULL_SHARE - IDLE_SHARE) * this.#limitBytes
    return Math.max(0, Math.min(state.store.cacheGarbageBytes, BACKLOG_SHARE * this.#limitBytes) - gapBytes)
  }
}
