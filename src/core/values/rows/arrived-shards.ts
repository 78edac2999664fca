/** The shards that wait for the rule `recount`. They are grouped by value, since each waits until its value is merged. */

import type { Entry } from '../../model/entry.ts'
import { ownerOf } from '../../model/hidden-key.ts'

/** A shard that has arrived for a value with a delete marker, and the entry that it has replaced. */
export interface ArrivedShard {
  readonly key: string
  readonly former: Entry | undefined
}

export class ArrivedShards {
  /** Key of a value → key of a shard → that shard. No inner map is empty. */
  readonly #byValue = new Map<string, Map<string, ArrivedShard>>()

  get isEmpty(): boolean {
    return this.#byValue.size === 0
  }

  /** A recount needs only the latest hidden state of a shard, however often the shard changes meanwhile. */
  add(shard: ArrivedShard, wasHidden: boolean): void {
    const valueKey = ownerOf(shard.key)
    const shards = this.#byValue.get(valueKey) ?? new Map<string, ArrivedShard>()
    this.#byValue.set(valueKey, shards)
    if (wasHidden || !shards.has(shard.key)) shards.set(shard.key, shard)
  }

  delete(shardKey: string): void {
    const valueKey = ownerOf(shardKey)
    const shards = this.#byValue.get(valueKey)
    shards?.delete(shardKey)
    if (shards?.size === 0) this.#byValue.delete(valueKey)
  }

  *byValue(): Iterable<readonly [valueKey: string, shards: Iterable<ArrivedShard>]> {
    for (const [valueKey, shards] of this.#byValue) yield [valueKey, shards.values()]
  }

  /** Removes and returns up to `max` shards of the values that are due. */
  take(max: number, isDue: (valueKey: string) => boolean = () => true): readonly ArrivedShard[] {
    const taken: ArrivedShard[] = []
    for (const [valueKey, shards] of this.#byValue) {
      if (!isDue(valueKey)) continue
      for (const shard of shards.values()) {
        if (taken.length >= max) return taken
        shards.delete(shard.key)
        taken.push(shard)
      }
      this.#byValue.delete(valueKey)
    }
    return taken
  }

  /** Removes and returns all shards of one value. */
  takeOf(valueKey: string): readonly ArrivedShard[] {
    const shards = [...(this.#byValue.get(valueKey)?.values() ?? [])]
    this.#byValue.delete(valueKey)
    return shards
  }
}
