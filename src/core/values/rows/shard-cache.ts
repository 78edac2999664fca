/**
 * The rule `decoded`: keeps the visible shards of elements that have many. Reading 1,000 shards from the store takes
 * milliseconds, and every call needs them several times.
 */

import type { LiveEntry } from '../../model/entry.ts'
import { elementOf, isShardKey, runOf } from '../../model/hidden-key.ts'
import { detachedEntry } from '../../store/table/detached-values.ts'
import { FEW_SHARDS, keepDecoded, shardOfRun, withShard } from '../shard-list.ts'

/** The cache may use this share of the memory limit, in addition to the data. */
const LIMIT_SHARE = 1 / 16
const BYTES_MAX = 64 * 1024 * 1024
/** The estimated heap for a decoded shard, and for each byte of its value. */
const SHARD_BYTES = 400
const BYTES_PER_VALUE_BYTE = 4
/** A full cache is emptied at most this often. Evicting on each miss would make a scan of many counters miss them all. */
const EMPTYING_INTERVAL_MS = 10_000
/** After more changes, reading the whole list again is cheaper than replacing each shard. */
const CHANGED_SHARDS_MAX = 128

/** The index of one value. */
interface Owner {
  /** Returns a borrowed entry, or `undefined` if readers do not see it. */
  visibleEntry(key: string): LiveEntry | undefined
}

interface CachedList {
  shards: readonly LiveEntry[]
  /** The keys of the shards that must be read again. */
  readonly changed: Set<string>
}

export class ShardCache {
  readonly #bytesMax: number
  #lists = new WeakMap<Owner, Map<string, CachedList>>()
  /** Includes the lists of discarded indexes, until the cache is emptied. */
  #bytes = 0
  #emptiedMs = 0

  /** `memoryBytesMax` is the node's memory limit, or 0 for none. */
  constructor(memoryBytesMax: number) {
    this.#bytesMax = memoryBytesMax === 0 ? BYTES_MAX : Math.min(BYTES_MAX, LIMIT_SHARE * memoryBytesMax)
  }

  get(owner: Owner, element: string): readonly LiveEntry[] | undefined {
    const list = this.#lists.get(owner)?.get(element)
    if (list === undefined || list.changed.size === 0) return list?.shards
    for (const key of list.changed) {
      const entry = owner.visibleEntry(key)
      this.#bytes += bytesOf(entry) - bytesOf(shardOfRun(list.shards, runOf(key)))
      list.shards = withShard(list.shards, key, entry && detached(entry))
    }
    list.changed.clear()
    if (list.shards.length <= FEW_SHARDS || this.#bytes > this.#bytesMax) this.#drop(owner, element)
    return list.shards
  }

  /** Caches a long list if there is room. Returns the list that the caller should use. */
  offer(owner: Owner, element: string, borrowed: readonly LiveEntry[], nowMs: number): readonly LiveEntry[] {
    if (borrowed.length <= FEW_SHARDS) return borrowed
    const bytes = totalBytesOf(borrowed)
    if (this.#bytes + bytes > this.#bytesMax) {
      if (bytes > this.#bytesMax || Math.abs(nowMs - this.#emptiedMs) < EMPTYING_INTERVAL_MS) return borrowed
      this.#lists = new WeakMap()
      this.#bytes = 0
      this.#emptiedMs = nowMs
    }
    const shards = borrowed.map(detached)
    keepDecoded(shards)
    const lists = this.#lists.getOrInsertComputed(owner, () => new Map<string, CachedList>())
    lists.set(element, { shards, changed: new Set() })
    this.#bytes += bytes
    return shards
  }

  /** The entry at this hidden key may have changed. */
  noteChange(owner: Owner, key: string): void {
    const lists = this.#lists.get(owner)
    if (lists === undefined || !isShardKey(key)) return
    const element = elementOf(key)
    const changed = lists.get(element)?.changed.add(key)
    if (changed !== undefined && changed.size > CHANGED_SHARDS_MAX) this.#drop(owner, element)
  }

  dropAll(owner: Owner): void {
    for (const element of this.#lists.get(owner)?.keys() ?? []) this.#drop(owner, element)
  }

  #drop(owner: Owner, element: string): void {
    const lists = this.#lists.get(owner)
    this.#bytes -= totalBytesOf(lists?.get(element)?.shards ?? [])
    lists?.delete(element)
  }
}

function detached(entry: LiveEntry): LiveEntry {
  return detachedEntry(entry) as LiveEntry
}

function totalBytesOf(shards: readonly LiveEntry[]): number {
  return shards.reduce((sum, shard) => sum + bytesOf(shard), 0)
}

function bytesOf(shard: LiveEntry | undefined): number {
  return shard === undefined ? 0 : SHARD_BYTES + 2 * shard.key.length + BYTES_PER_VALUE_BYTE * shard.value.length
}
