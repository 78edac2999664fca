/**
 * The rule `owed`: a shard that arrives under a delete marker waits for its recount across a restart. The replay finds it
 * in the record that has replaced the hidden shard, so that one record stands for both the shard and its reset.
 */

import { compareEntries, type Entry, encodedSize, type LiveEntry } from '../../model/entry.ts'
import { isMarkerKey } from '../../model/hidden-key.ts'
import { batchesOf, type LogRecord } from '../../protocol/log-record.ts'
import type { Store } from '../../store/store.ts'
import { type Markers, readMarkers, wasDeleted } from '../markers.ts'
import type { ArrivedShards } from './arrived-shards.ts'
import type { Families, IndexedFamily } from './families.ts'

export class OwedResets {
  readonly #store: Store
  readonly #families: Families
  readonly #arrived: ArrivedShards
  /** The markers that the replay has last read for each value. Those of an expiry count as not ended. */
  readonly #replayed = new WeakMap<IndexedFamily, Markers>()

  constructor(store: Store, families: Families, arrived: ArrivedShards) {
    this.#store = store
    this.#families = families
    this.#arrived = arrived
  }

  /** Queues the shards that the latest records have stored under a delete marker, and drops those that are gone. */
  replay(): void {
    if (!this.#families.isReplaying) return
    const changes = this.#families.takeChanges()
    for (const { family, key } of changes) if (isMarkerKey(key)) this.#replayed.delete(family)
    for (const { family, key, former } of changes) {
      const markers = this.#replayed.getOrInsertComputed(family, () => readMarkers(this.#markersOf(family), 0))
      if (markers.deleted.size === 0) this.#arrived.takeOf(family.key)
      else if (!this.#isLiving(key)) this.#arrived.delete(key)
      else if (!isMarkerKey(key)) this.#arrived.add({ key, former }, wasDeleted(markers, former))
    }
  }

  /** Whether the replay may have queued shards of this value. */
  isReplayed(key: string): boolean {
    const family = this.#families.indexedOf(key)
    return family !== undefined && this.#replayed.has(family)
  }

  /**
   * The markers of the values with waiting shards, and the entries that these shards have replaced. A checkpoint has them
   * before all other entries, so that its replay replaces them again.
   */
  *records(recordBytes: number): Iterable<LogRecord> {
    for (const entries of batchesOf(this.#formerEntries(), encodedSize, recordBytes))
      if (entries.length > 0) yield { kind: 'held', entries }
  }

  *#formerEntries(): Iterable<Entry> {
    for (const [valueKey, shards] of this.#arrived.byValue()) {
      yield* this.#markersOf(this.#families.indexedOf(valueKey))
      for (const { former } of shards) if (former?.kind === 'live' && this.#hasSuccessor(former)) yield former
    }
  }

  /** Otherwise the replay would restore the entry. A reconciliation can replace an entry with an older one. */
  #hasSuccessor(former: Entry): boolean {
    const stored = this.#store.borrowStored(former.key)
    return stored !== undefined && this.#isLiving(former.key) && compareEntries(former, stored) < 0
  }

  #markersOf(family: IndexedFamily | undefined): readonly LiveEntry[] {
    return (family?.markers ?? []).map((row) => this.#store.records.entryAt(row) as LiveEntry)
  }

  #isLiving(key: string): boolean {
    const row = this.#store.rowOf(key)
    return row >= 0 && this.#store.stateOf(row) === 'living'
  }
}
