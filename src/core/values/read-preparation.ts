/**
 * The deferred work that a read depends on: merging a committed exchange, indexing a large value, sorting keys and
 * updating the sketch. A plain key depends on none of it, and a merged value only on its own entries.
 */

import type { Entry } from '../model/entry.ts'
import type { Now, ReadScope } from '../protocol/step.ts'
import type { ReplicaState } from '../state/replica-state.ts'
import type { MergedValues } from './merged-values.ts'

interface PreparationPorts {
  readonly state: ReplicaState
  readonly values: MergedValues
  readonly sliceEntriesMax: number
  /** Passes changed entries to watchers. */
  notify(entries: readonly Entry[]): void
  /** Merges the next slice of the committed exchange. */
  mergeSlice(now: Now): void
}

export class ReadPreparation {
  readonly #ports: PreparationPorts

  constructor(ports: PreparationPorts) {
    this.#ports = ports
  }

  /** Whether a read has at most one slice of work to do first. */
  isCheap(scope: ReadScope): boolean {
    const { state, values } = this.#ports
    const { store } = state
    if (scope === 'sketch') return !store.isApplying && store.summary.isPrepared
    const areAllValuesCheap = !store.isApplying && !values.indexes.isBuilding
    if (scope === 'values') return areAllValuesCheap
    if (scope === 'range') return areAllValuesCheap && store.isWalkPrepared
    return areAllValuesCheap || this.#areKeysCheap(scope)
  }

  /** Does one slice of that work. */
  advance(scope: ReadScope, now: Now): void {
    const { state, values, mergeSlice } = this.#ports
    if (typeof scope !== 'string') this.#advanceKeys(scope, now)
    else if (state.store.isApplying) mergeSlice(now)
    else if (scope === 'sketch') state.store.summary.prepare()
    else if (values.indexes.isBuilding) values.indexes.build()
    else if (scope === 'range') state.store.prepareWalk()
  }

  /** Whether the rows of the store may lack changes of the merged value at this key, which a reader must see. */
  isIncomplete(key: string): boolean {
    const { state, values } = this.#ports
    const { committed } = state.store
    if (committed === undefined) return values.joinedAdditions.isWaiting && values.families.has(key)
    return committed.hiddenCountOf(key) > 0 || values.families.has(key)
  }

  /** Merges the committed entries of these keys ahead of all others. */
  mergeAhead(keys: readonly string[], now: Now): void {
    const { committed } = this.#ports.state.store
    if (committed === undefined) return
    const hiddenKeys = keys.flatMap((owner) => committed.takeHiddenKeysOf(owner, Number.POSITIVE_INFINITY))
    this.#merge(keys.concat(hiddenKeys), now)
  }

  /** Does one slice of `mergeAhead`. */
  mergeSliceOf(keys: readonly string[], now: Now): void {
    const { state, sliceEntriesMax } = this.#ports
    this.#merge(state.store.committed?.takeSliceKeysOf(keys, sliceEntriesMax) ?? [], now)
  }

  #merge(storedKeys: readonly string[], now: Now): void {
    const { state, notify } = this.#ports
    const due = storedKeys.map((key) => ({ key }))
    notify(state.mergeCommittedOf(due, now))
  }

  #areKeysCheap(keys: readonly string[]): boolean {
    const { state, values, sliceEntriesMax } = this.#ports
    let entries = 0
    for (const key of keys) {
      if (values.indexes.isPreparing(key)) return false
      const unmerged = state.store.committed?.hiddenCountOf(key) ?? 0
      // A single marker among the unmerged entries makes the node index the whole value again.
      if (unmerged > 0) entries += unmerged + (values.families.indexedOf(key)?.rows.size ?? 0)
    }
    return entries <= sliceEntriesMax
  }

  #advanceKeys(keys: readonly string[], now: Now): void {
    const { values } = this.#ports
    const unindexed = keys.find((key) => values.indexes.isPreparing(key))
    if (unindexed === undefined) this.mergeSliceOf(keys, now)
    else values.indexes.build(unindexed)
  }
}
