/**
 * Expires values and collects garbage, in slices, since a hundred thousand entries may be due at the same time. An
 * expired value first *lapses*: it is removed from the counts, and watchers are notified. Tombstones and expired values
 * are dropped once the stable time shows that they are on the disk of every member. The collection floor records how
 * far collection has progressed. A backlog above its budget is collected earlier; see `backlog-guard.ts`.
 */

import type { Collection } from '../model/collection.ts'
import type { Now } from '../protocol/step.ts'
import { ConfirmedStableTime } from '../state/confirmed-stable-time.ts'
import type { Effects } from '../state/effects.ts'
import type { ReplicaState } from '../state/replica-state.ts'
import { SlicePace } from '../state/slice-pace.ts'
import type { OnDrop } from '../store/store.ts'

export class TombstoneCollector {
  readonly counters = {
    /** Always 0: earlier versions hid entries from the future until their time. */
    entriesUnparked: 0,
    entriesExpired: 0,
    tombstonesCollected: 0,
    floorsRaised: 0,
    floorsRaisedEarly: 0,
  }
  /** Is told of each entry that a slice of a collection drops. */
  onDrop: OnDrop | undefined
  /** Limits collection while the store contains touched values. */
  readonly #confirmedStableTime = new ConfirmedStableTime()
  readonly #sliceEntriesMax: number
  readonly #state: ReplicaState
  readonly #effects: Effects
  readonly #pace: SlicePace

  constructor({ sliceEntriesMax }: { readonly sliceEntriesMax: number }, state: ReplicaState, effects: Effects) {
    this.#sliceEntriesMax = sliceEntriesMax
    this.#state = state
    this.#effects = effects
    this.#pace = new SlicePace(state.store, sliceEntriesMax)
  }

  /**
   * The time up to which this node may collect, or `undefined` if it cannot collect now. It needs the current stable
   * time, because an earlier one does not cover writes that a returning member has delivered since.
   */
  stableFloor(stableTime: number | undefined, now: Now): number | undefined {
    const { store, clock } = this.#state
    if (stableTime === undefined || store.isCollecting) return undefined
    // Do not collect entries from the future, which nodes with correct clocks would keep.
    const stable = Math.min(stableTime, clock.limit(now.wallMs))
    // Nothing is due, so nothing needs a confirmation.
    if (store.oldestCollectable > stable) return stable
    // One member may have shortened the expiry of a value while another extended it. The extending touch arrives before
    // this stable time is confirmed. So do the writes that must get the expiry in a memo.
    const confirm = (): number => this.#confirmedStableTime.confirm(stable, stableTime, clock.last)
    return store.touchedCount === 0 ? stable : Math.min(stable, confirm())
  }

  /**
   * Starts collecting up to the `stableFloor`. The floor is raised and logged first, but only if there is something to
   * collect, because a lower floor allows more peers to catch up by a pull.
   */
  raiseFloor(collection: Collection): void {
    const { store } = this.#state
    if (store.isCollecting || !store.hasGarbageFor(collection)) return
    const { floor, cuts } = collection
    if (cuts.length > 0) this.#effects.append({ kind: 'sparingFloor', ...collection })
    else this.#effects.append({ kind: 'floor', floor })
    this.#start(collection)
  }

  /** Collects without waiting for the stable time. */
  collectEarly(collection: Collection): void {
    const { store } = this.#state
    if (store.isCollecting || !store.hasGarbageFor(collection)) return
    this.counters.floorsRaisedEarly++
    const { floor, cachePrefixes } = collection
    if (cachePrefixes === undefined) {
      this.#state.earlyFloor = floor
      this.#effects.append({ kind: 'earlyFloor', ...collection })
    } else {
      this.#state.cacheFloor = Math.max(this.#state.cacheFloor, floor)
      this.#effects.append({ kind: 'cacheFloor', ...collection, cachePrefixes })
    }
    this.#start(collection)
  }

  #start(collection: Collection): void {
    this.#state.raiseFloor(collection)
    this.counters.floorsRaised++
    this.#state.store.startCollecting(collection)
    this.collect()
  }

  /** Runs one slice of expiry and one of collection. `mayLapse` must be false while the store is merging a pull. */
  runBackgroundWork(mayLapse: boolean, now: Now): void {
    const max = this.#pace.entriesMax
    if (mayLapse) this.lapse(now, max)
    this.collect(max)
    this.#pace.restart()
  }

  /** Does a slice of the running collection. */
  collect(max: number = this.#sliceEntriesMax): void {
    const { store } = this.#state
    this.counters.tombstonesCollected += store.collect(max, this.onDrop)
    if (store.isCollecting) this.#continueLater()
  }

  #continueLater(): void {
    this.#pace.restart()
    this.#effects.scheduleWork()
  }

  /** Processes a slice of the values that have expired. */
  lapse(now: Now, max: number = this.#sliceEntriesMax): void {
    const { store } = this.#state
    if (store.nextExpiry > this.#state.unixMs(now)) return
    const lapsed = this.#state.lapse(max, now)
    this.counters.entriesExpired += lapsed.length
    this.#effects.notify(lapsed)
    if (store.nextExpiry <= this.#state.unixMs(now)) this.#continueLater()
  }
}
