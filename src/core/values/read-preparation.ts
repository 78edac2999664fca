/**
 * The deferred work that a read depends on: merging a committed exchange, indexing a large value, sorting keys and
 * updating the sketch. A plain key depends on none of it, and a merged value only on its own entries. A range
 * does not depend on the indexes of values outside it.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import type { KeyRange } from '../model/key-range.ts'
import type { Now, ReadScope } from '../protocol/step.ts'
import type { MergedValues } from './merged-values.ts'

export class ReadPreparation {
  readonly #context: ReplicaContext
  readonly #values: MergedValues
  /** Merges the next slice of the committed exchange. */
  readonly #mergeSlice: (now: Now) => void

  constructor(context: ReplicaContext, values: MergedValues, mergeSlice: (now: Now) => void) {
    this.#context = context
    this.#values = values
    this.#mergeSlice = mergeSlice
  }

  /** Whether a read has at most one slice of work to do first. */
  isCheap(scope: ReadScope): boolean {
    const { store } = this.#context.state
    if (scope === 'sketch') return !store.isApplying && store.summary.isPrepared
    const areAllValuesCheap = !store.isApplying && !this.#values.indexes.isBuilding
    if (scope === 'values') return areAllValuesCheap
    if ('length' in scope) return areAllValuesCheap || this.#areKeysCheap(scope)
    return !store.isApplying && store.isWalkPrepared && this.#values.indexes.unindexedKeyIn(scope) === undefined
  }

  /** Does one slice of that work. */
  advance(scope: ReadScope, now: Now): void {
    const { state } = this.#context
    if (typeof scope !== 'string' && 'length' in scope) this.#advanceKeys(scope, now)
    else if (state.store.isApplying) this.#mergeSlice(now)
    else if (scope === 'sketch') state.store.summary.prepare()
    else if (scope === 'values') this.#values.indexes.build()
    else this.#advanceRange(scope)
  }

  /** Whether the rows of the store may lack changes of the merged value at this key, which a reader must see. */
  isIncomplete(key: string): boolean {
    const { committed } = this.#context.state.store
    if (committed === undefined) return this.#values.joinedAdditions.isWaiting && this.#values.families.has(key)
    return committed.hiddenCountOf(key) > 0 || this.#values.families.has(key)
  }

  /** Merges the committed entries of these keys ahead of all others. */
  mergeAhead(keys: readonly string[], now: Now): void {
    const { committed } = this.#context.state.store
    if (committed === undefined) return
    const hiddenKeys = keys.flatMap((owner) => committed.takeHiddenKeysOf(owner, Number.POSITIVE_INFINITY))
    this.#merge(keys.concat(hiddenKeys), now)
  }

  /** Does one slice of `mergeAhead`. */
  mergeSliceOf(keys: readonly string[], now: Now): void {
    const { state, options } = this.#context
    this.#merge(state.store.committed?.takeSliceKeysOf(keys, options.sliceEntriesMax) ?? [], now)
  }

  #merge(storedKeys: readonly string[], now: Now): void {
    const { state, effects } = this.#context
    const due = storedKeys.map((key) => ({ key }))
    effects.notify(state.mergeCommittedOf(due, now))
  }

  #areKeysCheap(keys: readonly string[]): boolean {
    const { state, options } = this.#context
    let entries = 0
    for (const key of keys) {
      if (this.#values.indexes.isPreparing(key)) return false
      const unmerged = state.store.committed?.hiddenCountOf(key) ?? 0
      // A single marker among the unmerged entries makes the node index the whole value again.
      if (unmerged > 0) entries += unmerged + (this.#values.families.indexedOf(key)?.rows.size ?? 0)
    }
    return entries <= options.sliceEntriesMax
  }

  #advanceRange(range: KeyRange): void {
    const unindexed = this.#values.indexes.unindexedKeyIn(range)
    if (unindexed === undefined) this.#context.state.store.prepareWalk()
    else this.#values.indexes.build(unindexed)
  }

  #advanceKeys(keys: readonly string[], now: Now): void {
    const unindexed = keys.find((key) => this.#values.indexes.isPreparing(key))
    if (unindexed === undefined) this.mergeSliceOf(keys, now)
    else this.#values.indexes.build(unindexed)
  }
}
