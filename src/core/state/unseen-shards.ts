/**
 * A dead member holds the stable time back, so a rate limiter would fill the memory with expired counters. This class
 * collects the expired shards that were written after the member's death. Only its own run writes a shard, and the dead
 * member cannot prolong a version that it has never seen. The collection floor rises, so a member that holds an older
 * version reconciles and drops it.
 */

import { collectableFrom, type Entry } from '../model/entry.ts'
import { isHiddenKey, isMarkerKey, isShardKey } from '../model/hidden-key.ts'
import { HLC_PER_MS, type HybridClock, hlcFromUnixMs } from '../model/hybrid-clock.ts'
import type { Now } from '../protocol/step.ts'
import { DeadlineHeap } from '../store/indexes/deadline-heap.ts'
import type { Store } from '../store/store.ts'

/** A living member may hear of an expiry so much later, and prolong the value meanwhile, HLC. */
const LATE_TOUCH = 5_000 * HLC_PER_MS

/** The state of a cluster in which a member is dead or has stopped. */
export interface Absence {
  /** The latest death, monotonic ms. */
  readonly diedMs: number
  /** HLC: this node has all writes of the other members up to it. */
  readonly coveredUpTo: number
}

export class UnseenShards {
  readonly #store: Store
  readonly #clock: HybridClock
  #absence: Absence | undefined
  /** HLC at which this node noticed the latest death. */
  #noticedAt = 0
  /** The events of the shards that have expired since. */
  #expired = new DeadlineHeap<Entry>()

  constructor(store: Store, clock: HybridClock) {
    this.#store = store
    this.#clock = clock
  }

  /** Takes the state of the members, at each tick. */
  observe(absence: Absence | undefined): void {
    if (absence?.diedMs !== this.#absence?.diedMs) {
      this.#noticedAt = this.#clock.last
      this.#expired = new DeadlineHeap()
    }
    this.#absence = absence
  }

  /** Takes the event of an entry that has expired. A removal has the expiry 0, and waits as a delete does. */
  note(event: Entry): void {
    const { key, time, expiresAt } = event
    if (this.#absence === undefined || !expiresAt || time <= this.#noticedAt) return
    if (isHiddenKey(key) && isShardKey(key) && !isMarkerKey(key)) this.#expired.add(hlcFromUnixMs(expiresAt), event)
  }

  /** Looks at `max` shards if so many wait: fewer are not worth a reconciliation. Returns those that it has collected. */
  collect(max: number, now: Now): { readonly collected: readonly Entry[]; readonly isDone: boolean } {
    const collected: Entry[] = []
    if (this.#absence === undefined || this.#expired.size < max) return { collected, isDone: true }
    const upTo = Math.min(this.#absence.coveredUpTo, this.#clock.limit(now.wallMs)) - LATE_TOUCH
    for (let taken = 0; taken < max && this.#expired.peekAt() <= upTo; taken++) {
      const event = this.#expired.take() as Entry
      const held = this.#store.stored(event.key)
      // The run may have added to the shard again, or a client may have prolonged it.
      if (held === undefined || held.expiresAt !== event.expiresAt || collectableFrom(held) > upTo) continue
      // An operator may have set the clock back.
      if (!this.#store.isLapsed(held)) continue
      this.#store.drop(held)
      collected.push(held)
    }
    return { collected, isDone: this.#expired.peekAt() > upTo }
  }
}
