/** Counts the evictions of merged values, which a node's counter `keysEvicted` does not tell apart from other keys. */

import { isHiddenKey } from '../../src/core/model/hidden-key.ts'
import type { Effect } from '../../src/core/protocol/step.ts'
import type { Replica } from '../../src/core/replica.ts'

export class MergedEvictions {
  /** The value of `keysEvicted` after the previous write of each process. */
  readonly #evicted = new WeakMap<Replica, number>()

  /** A lower bound for this step: the evictions that exceed its deletes of plain keys. */
  countIn(replica: Replica, effects: readonly Effect[]): number {
    if (replica.options.evictPrefixes.length === 0) return 0
    const written = effects.flatMap((effect) =>
      effect.kind === 'append' && effect.record.kind === 'write' ? effect.record.entries : [],
    )
    if (written.length === 0) return 0
    const { keysEvicted = 0 } = replica.counters
    const evictions = keysEvicted - (this.#evicted.get(replica) ?? 0)
    this.#evicted.set(replica, keysEvicted)
    const plainDeletes = written.filter(({ kind, key }) => kind === 'tombstone' && !isHiddenKey(key))
    return Math.max(0, evictions - plainDeletes.length)
  }
}
