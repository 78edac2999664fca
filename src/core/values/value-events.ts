/** Converts changes of stored entries into watch events, both for whole values and for their elements. */

import { type Entry, type LiveEntry, REMOVED, tombstone } from '../model/entry.ts'
import * as keys from '../model/hidden-key.ts'
import { isBatchKey } from '../model/history-key.ts'
import { type ElementChange, elementEntryOf, type WatchEvent } from '../model/watch-event.ts'
import type { ReplicaState } from '../state/replica-state.ts'
import type { Store } from '../store/store.ts'
import { isThere } from './counter.ts'
import { isUpkeep } from './markers.ts'
import type { MergedValues } from './merged-values.ts'
import { ShardChanges } from './shard-changes.ts'
import { HOLDS_KEY } from './upkeep/holds.ts'
import type { Value } from './value.ts'
import { elementEntry, type VisibleEntries } from './visible-entries.ts'

/** Whether anybody watches this key, or the elements under this prefix. */
type IsWanted = (key: string) => boolean

export class ValueEvents {
  readonly #store: Store
  readonly #isLapse: (event: Entry) => boolean
  readonly #shardChanges: ShardChanges
  readonly #values: MergedValues
  readonly #visible: VisibleEntries

  constructor(state: ReplicaState, values: MergedValues, visible: VisibleEntries) {
    this.#store = state.store
    this.#isLapse = state.isLapseEvent
    this.#shardChanges = new ShardChanges(state.store)
    state.beforeApply = this.#shardChanges.note
    this.#values = values
    this.#visible = visible
  }

  /** The events of the entries that one step has changed. */
  ofStep(entries: readonly Entry[], isWanted: IsWanted): readonly WatchEvent[] {
    if (!this.#values.families.hasEverHeld) return entries
    const events = this.#eventsOf(entries, isWanted)
    return [...events, ...resetsOf(this.#values.indexes.takeReset(), isWanted)]
  }

  /** The events of all entries that have changed since a cursor. Any marker among them may have hidden or shown elements. */
  readonly sinceCursor = (entries: readonly Entry[]): readonly WatchEvent[] => {
    if (!this.#values.families.hasEverHeld) return entries.filter(({ key }) => !isBatchKey(key))
    const markers = entries.filter(({ key, expiresAt }) => keys.isMarker(key) && expiresAt !== REMOVED)
    const marked = markers.map(({ key }) => keys.ownerOf(key))
    return [...this.#eventsOf(entries, () => true), ...resetsOf(marked, () => true)]
  }

  #eventsOf(entries: readonly Entry[], isWanted: IsWanted): readonly Entry[] {
    const byValue = new Map<string, Entry[]>()
    for (const entry of entries) {
      if (keys.isRequestKey(entry.key) || isBatchKey(entry.key)) continue
      const key = keys.shownKeyOf(entry.key)
      const others = byValue.get(key)
      if (others === undefined) byValue.set(key, [entry])
      else others.push(entry)
    }
    byValue.delete(HOLDS_KEY)
    return [...byValue].flatMap(([key, changed]) => this.#eventsOfValue(key, changed, isWanted))
  }

  #eventsOfValue(key: string, changed: readonly Entry[], isWanted: IsWanted): readonly Entry[] {
    const isPlain = changed.every((entry) => entry.key === key)
    if (isPlain) return isWanted(key) ? this.#wholeEvents(key, changed) : []
    const prefixes = elementPrefixesOf(key).filter(isWanted)
    if (!isWanted(key) && prefixes.length === 0) return []
    const value = this.#values.at(key)
    const shown = changed.filter((entry) => entry.key === key || !isUpkeep(entry, value.markers))
    const news = this.#shardChanges.withoutRepeats(value, shown)
    // Every write changes the version of a value that still exists.
    const hasNewVersion = news.length < shown.length && value.type !== undefined
    const whole = isWanted(key) ? this.#wholeEvents(key, hasNewVersion ? shown : news) : []
    return [...whole, ...elementEvents(value, news, prefixes)]
  }

  /** The event for watchers of the key itself, unless nothing visible has changed. */
  #wholeEvents(key: string, changed: readonly Entry[]): readonly Entry[] {
    const [first] = changed
    if (first === undefined) return []
    const merged = this.#visible.merged(key)
    // The last entry of a merged value may be gone already.
    if (merged === undefined) {
      const plain = changed.findLast((entry) => entry.key === key) ?? this.#lastingPlainValue(key)
      return [plain ?? tombstone(key, first.time, first.origin)]
    }
    const expired = changed.filter(isExpiry)
    if (merged.kind === 'live' || expired.length === 0) return [merged]
    // A delete is news if its shards expired before they arrived, or before the watch resumed.
    if (!this.#wasThere(key, expired)) return changed.every(this.#isLapse) ? [] : [merged]
    const expiresAt = expired.reduce((earliest, one) => Math.min(earliest, one.expiresAt), Number.POSITIVE_INFINITY)
    return [tombstone(key, merged.time, merged.origin, 0, expiresAt)]
  }

  /**
   * Whether the value existed until these entries expired. If they are leftover shards of a deleted value, it did not.
   * The count of a shard that is already collected is unknown, so the value is assumed to have existed.
   */
  #wasThere(key: string, expired: readonly Entry[]): boolean {
    const isCount = (entry: Entry): boolean =>
      entry.key !== key && keys.isShardKey(entry.key) && !keys.isMarker(entry.key)
    if (!expired.every((one) => isCount(one) && this.#store.borrowStored(one.key) !== undefined)) return true
    const shardsOf = (element: string): readonly LiveEntry[] =>
      expired
        .filter((one) => keys.elementOf(one.key) === element)
        .map((one) => this.#store.stored(one.key))
        .filter((one) => one?.kind === 'live')
    return expired.some((one) => isThere({ entry: undefined, shards: shardsOf(keys.elementOf(one.key)) }))
  }

  /** The plain value that becomes visible once the merged value at its key is gone. */
  #lastingPlainValue(key: string): Entry | undefined {
    const held = this.#store.held(key)
    return held?.kind === 'live' && held.expiresAt === undefined ? held : undefined
  }
}

/** One event for each changed element whose key has one of these prefixes. */
function elementEvents(value: Value, changed: readonly Entry[], prefixes: readonly string[]): readonly Entry[] {
  const events = new Map<string, Entry>()
  for (const entry of prefixes.length === 0 ? [] : changed) {
    const element = entry.key === value.key ? '' : keys.elementOf(entry.key)
    const key = value.prefix + element
    if (!prefixes.some((prefix) => key.startsWith(prefix))) continue
    const end: ElementChange = isExpiry(entry) ? { kind: 'expire', expiresAt: entry.expiresAt } : { kind: 'delete' }
    events.set(key, elementEntry(value, element) ?? elementEntryOf(key, entry, end))
  }
  return [...events.values()]
}

function resetsOf(valueKeys: readonly string[], isWanted: IsWanted): readonly WatchEvent[] {
  const prefixes = valueKeys.flatMap(elementPrefixesOf).filter(isWanted)
  return prefixes.map((key) => ({ kind: 'reset', key }))
}

function elementPrefixesOf(key: string): readonly string[] {
  return keys.COLLECTION_TYPES.map((type) => keys.elementKeyOf(key, keys.toElement(type, '')))
}

/** Distinguishes an expiry from the removal of an element, whose event also has `expiresAt`. */
function isExpiry(event: Entry): event is Entry & { readonly expiresAt: number } {
  return event.kind === 'tombstone' && event.expiresAt !== undefined && event.expiresAt !== REMOVED
}
