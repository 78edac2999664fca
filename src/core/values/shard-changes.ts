/**
 * Recognizes writes to the shards of a counter that was already deleted. Compaction makes several of them, and watchers
 * must not receive another delete event for each. The new entry alone is not enough to decide, because a lagging node
 * may first learn of the delete through its compaction.
 */

import type { Entry } from '../model/entry.ts'
import { elementOf, isHiddenKey, isMarkerKey, isShardKey } from '../model/hidden-key.ts'
import type { Store } from '../store/store.ts'
import { type ElementEntries, isThere } from './counter.ts'
import { decodeShard, isBareCount } from './counter-shard.ts'
import type { Value } from './value.ts'

export class ShardChanges {
  readonly #store: Store
  /** The write of a shard → the entry that it has replaced. */
  readonly #replaced = new WeakMap<Entry, Entry | undefined>()

  constructor(store: Store) {
    this.#store = store
  }

  /** Call this before the store applies the entry. */
  readonly note = (entry: Entry): void => {
    const { key } = entry
    if (!isHiddenKey(key) || !isShardKey(key)) return
    const isAddition = entry.kind === 'live' && isBareCount(entry.value, 0, entry.value.length)
    if (isAddition || isMarkerKey(key) || isReset(entry)) return
    this.#replaced.set(entry, this.#store.stored(key))
  }

  /** Leaves out the writes whose element is absent, and was absent before them. */
  withoutRepeats(value: Value, changed: readonly Entry[]): readonly Entry[] {
    const byElement = new Map<string, Entry[]>()
    for (const entry of changed.filter((one) => this.#replaced.has(one))) {
      const element = elementOf(entry.key)
      byElement.set(element, [...(byElement.get(element) ?? []), entry])
    }
    if (byElement.size === 0) return changed
    const absent = [...byElement].filter(([element, writes]) => this.#staysAbsent(value.element(element), writes))
    const repeats = new Set(absent.flatMap(([, writes]) => writes))
    return changed.filter((entry) => !repeats.has(entry))
  }

  #staysAbsent(entries: ElementEntries, writes: readonly Entry[]): boolean {
    if (isThere(entries)) return false
    const before = new Map<string, Entry | undefined>(entries.shards.map((shard) => [shard.key, shard]))
    for (const write of writes.toReversed()) before.set(write.key, this.#replaced.get(write))
    return !isThere({ entry: undefined, shards: [...before.values()].filter((shard) => shard?.kind === 'live') })
  }
}

/** The delete of a client is always reported, as it is for a plain key. */
function isReset(entry: Entry): boolean {
  if (entry.kind !== 'live') return false
  const { context, aloneAt } = decodeShard(entry.value)
  return context?.compactedAt === 0 && aloneAt === undefined
}
