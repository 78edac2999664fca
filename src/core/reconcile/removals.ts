/**
 * Removes the values that have lost in one reconciliation. They stay visible until its commit, unless the rule `room`
 * needs their memory sooner.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import type { LostRenewals } from '../garbage/lost-renewals.ts'
import type { Staging } from '../memory/staging.ts'
import type { Shortage } from '../memory/transfer-room.ts'
import { collectableFrom, type Entry, encodedSize } from '../model/entry.ts'
import { batchesOf } from '../protocol/log-record.ts'
import type { Now } from '../protocol/step.ts'

export class Removals {
  /**
   * The collection floor that this node will adopt, because the responder has collected or omitted entries up to it.
   */
  floor: number
  readonly #context: ReplicaContext
  readonly #staging: Staging
  readonly #lostRenewals: LostRenewals
  /** For each degree of shortage, how far `#nextStaged` has read. */
  readonly #examined = { cache: { next: 0 }, all: { next: 0 } }

  constructor(context: ReplicaContext, staging: Staging, lostRenewals: LostRenewals, floor: number) {
    this.#context = context
    this.#staging = staging
    this.#lostRenewals = lostRenewals
    this.floor = floor
  }

  take(all: readonly Entry[], shortage: Shortage, now: Now): void {
    const { store } = this.#context.state
    // Between healthy members only garbage differs. Removing it immediately is invisible to readers.
    const isGarbage = ({ key }: Entry): boolean => {
      const value = store.borrow(key)
      return value !== undefined && collectableFrom(value) <= this.floor && store.isLapsed(value)
    }
    const removals = all.filter((removal) => !isGarbage(removal))
    this.#removeAhead(all.filter(isGarbage), now)
    const goesAhead = (removal: Entry): boolean => this.#staging.goesAhead(removal, shortage)
    this.#stage(removals.filter((removal) => !goesAhead(removal)))
    if (shortage !== 'none') this.#removeAhead([...removals, ...this.#nextStaged(shortage)].filter(goesAhead), now)
  }

  #stage(all: readonly Entry[]): void {
    const { options } = this.#context
    const { exchange, entries } = this.#staging
    for (const removal of all) entries.removals.push(removal)
    for (const removals of batchesOf(all, encodedSize, options.pieceBytesMax))
      if (removals.length > 0) this.#staging.log({ kind: 'stageRemovals', exchange, removals })
  }

  /** A slice of the removals that were staged before the shortage. */
  #nextStaged(shortage: 'cache' | 'all'): readonly Entry[] {
    const slice: Entry[] = []
    while (slice.length < this.#context.options.sliceEntriesMax) {
      const removal = this.#staging.entries.removals.next(this.#examined[shortage])
      if (removal === undefined) break
      slice.push(removal)
    }
    return slice
  }

  /**
   * Removes values before the commit. The floor rises with them, so that peers that missed the deletes must reconcile.
   */
  #removeAhead(removals: readonly Entry[], now: Now): void {
    const removed = this.#context.state.keysRemovedBy(removals)
    if (removed.length === 0) return
    this.#lostRenewals.noteRemovedAhead(removed)
    this.#staging.override({ removed, entries: [], floor: this.floor }, now)
  }
}
