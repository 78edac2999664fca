/**
 * Deletes the keys that a cache gives up near the memory limit. The rule `evict`: only keys with a prefix of the option
 * `evictPrefixes`, the least recently written or touched first. They are deleted by ordinary writes, since a
 * key that one node merely dropped would look deleted to the next reconciliation.
 */

import type { ReplicaContext } from '../membership/replica-context.ts'
import { isEvictable } from '../model/cache-keys.ts'
import { type Entry, entrySize } from '../model/entry.ts'
import type { EntryChange } from '../model/entry-change.ts'
import { shownKeyOf } from '../model/hidden-key.ts'
import type { OriginId } from '../model/origin.ts'
import { type Change, changeSize } from '../model/write-request.ts'
import type { Now } from '../protocol/step.ts'
import { DeadlineHeap } from '../store/indexes/deadline-heap.ts'
import type { MergedValues } from '../values/merged-values.ts'
import { BACKLOG_SHARE } from './backlog.ts'
import type { MemoryLimits } from './memory-limits.ts'
import type { TransferRoom } from './transfer-room.ts'

/**
 * A node evicts before a write above the first share of the limit, and by itself above the second. So the node that takes
 * the writes usually acts alone, and its peers do not delete the same keys again.
 */
const WRITER_SHARE = 0.94
const IDLE_SHARE = 0.96
/** Garbage up to this share of the limit fits between those shares and the limit. */
const FREE_BACKLOG_SHARE = 0.035
/** The memory of an entry beside its key and value, bytes. */
const ENTRY_BYTES = 70

/** One write makes the node examine at most so many entries. */
const EXAMINED_MAX = 16_384

interface Parts {
  readonly limits: MemoryLimits
  readonly transfers: TransferRoom
  readonly values: MergedValues
  readonly writes: { writeOwn(read: () => readonly EntryChange[], now: Now): void }
  /** Whether the node may write on its own now. */
  mayWrite(): boolean
}

export class Eviction {
  readonly counters = { keysEvicted: 0 }
  readonly #context: ReplicaContext
  readonly #parts: Parts
  /** Origin → the time up to which its entries were examined. Later entries of an origin have later times. */
  readonly #examinedUpTo = new Map<OriginId, number>()
  /** Whether the latest slice stopped with more to free. */
  #hasMore = false

  constructor(context: ReplicaContext, parts: Parts) {
    this.#context = context
    this.#parts = parts
  }

  /** Makes room before a client's write. The slice grows with the write, so that eviction keeps pace. */
  makeRoomFor(changes: readonly Change[], now: Now): void {
    if (!this.#isDue(WRITER_SHARE)) return
    const bytes = changes.reduce((sum, change) => sum + ENTRY_BYTES + changeSize(change), 0)
    this.#evict(Math.min(this.#context.options.sliceEntriesMax + (2 * bytes) / ENTRY_BYTES, EXAMINED_MAX), now)
  }

  /** With each tick, and as background work. */
  continue(now: Now): void {
    if (this.#isDue(this.#hasMore ? WRITER_SHARE : IDLE_SHARE)) this.#evict(this.#context.options.sliceEntriesMax, now)
    else this.#hasMore = false
  }

  #isDue(share: number): boolean {
    return this.#context.options.evictPrefixes.length > 0 && this.#excessBytes(share) > 0 && this.#parts.mayWrite()
  }

  #evict(entriesMax: number, now: Now): void {
    const { values, writes } = this.#parts
    const deletes = this.#choose(entriesMax).map((key): Change => ({ kind: 'delete', key }))
    if (deletes.length > 0) writes.writeOwn(() => values.compute(deletes, now).changes, now)
    if (this.#hasMore) this.#context.effects.scheduleWork()
  }

  /** Returns the keys to delete next, after examining at most `entriesMax` entries. */
  #choose(entriesMax: number): readonly string[] {
    const { store } = this.#context.state
    const oldest = new DeadlineHeap()
    const queueNext = (origin: OriginId): void => {
      const row = store.originIndex.firstAbove(origin, this.#examinedUpTo.get(origin) ?? -1)
      if (row >= 0) oldest.add(store.records.timeAt(row), row)
    }
    for (const origin of store.originIndex.origins) queueNext(origin)
    const keys = new Set<string>()
    // A little more than necessary, so that not every write has to evict.
    let wantedBytes = this.#excessBytes(WRITER_SHARE - (IDLE_SHARE - WRITER_SHARE) / 2)
    for (let left = entriesMax; left > 0 && wantedBytes > 0 && oldest.size > 0; left--) {
      const entry = store.records.entryAt(oldest.take() ?? 0)
      this.#examinedUpTo.set(entry.origin, entry.time)
      queueNext(entry.origin)
      const key = this.#evictableKeyOf(entry)
      if (key === undefined || keys.has(key)) continue
      keys.add(key)
      const entryCount = this.#parts.values.families.has(key) ? Math.max(1, this.#parts.values.at(key).size) : 1
      wantedBytes -= entryCount * (ENTRY_BYTES + entrySize(entry))
    }
    this.#hasMore = wantedBytes > 0 && oldest.size > 0
    this.counters.keysEvicted += keys.size
    return [...keys]
  }

  /**
   * Garbage counts only beyond its free share and up to its usual budget. The tombstone of a short value is larger than
   * the value, so otherwise each eviction would cause further ones.
   */
  #excessBytes(share: number): number {
    const { memoryBytes, backlogBytes } = this.#context.state.store
    const limit = this.#parts.limits.smallest.bytes
    const countedBytes = Math.max(0, Math.min(backlogBytes, BACKLOG_SHARE * limit) - FREE_BACKLOG_SHARE * limit)
    return memoryBytes - backlogBytes + countedBytes + this.#parts.transfers.chargedBytes - share * limit
  }

  /** The key of the entry's value, if that may be evicted and the entry is its latest change. */
  #evictableKeyOf(entry: Entry): string | undefined {
    const { options, state } = this.#context
    if (!isEvictable(options.evictPrefixes, entry)) return undefined
    const key = shownKeyOf(entry.key)
    if (entry.kind === 'tombstone' || state.store.isLapsed(entry)) return undefined
    if (!this.#parts.values.families.has(key)) return key
    const { type, version } = this.#parts.values.at(key)
    return type !== undefined && (version?.time ?? 0) <= entry.time ? key : undefined
  }
}
