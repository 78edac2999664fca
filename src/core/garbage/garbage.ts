/** Owns garbage collection: it creates the parts, and starts a collection when one is due. `README.md` has the rules. */

import type { ReplicaContext } from '../context/replica-context.ts'
import type { LogRecord } from '../protocol/log-record.ts'
import type { Now } from '../protocol/step.ts'
import { BacklogGuard, type MemoryFacts } from './backlog-guard.ts'
import { Cuts } from './cuts.ts'
import { DroppedValues } from './dropped-values.ts'
import { TombstoneCollector } from './tombstone-collector.ts'

interface Parts {
  memory(): MemoryFacts
  /** Advances the settled time of agreed calls, and returns it. No collection passes it. */
  settleUpTo(stableTime: number | undefined, now: Now): number
  /** Logs the writes of the current turn. */
  endTurn(): void
}

export class Garbage {
  readonly collector: TombstoneCollector
  readonly cuts: Cuts
  readonly backlog: BacklogGuard
  readonly droppedValues: DroppedValues
  readonly #context: ReplicaContext
  readonly #parts: Parts

  constructor(context: ReplicaContext, parts: Parts) {
    this.#context = context
    this.#parts = parts
    this.collector = new TombstoneCollector(context.options, context.state, context.effects)
    this.cuts = new Cuts(context)
    this.backlog = new BacklogGuard(context, this.cuts, parts.memory)
    this.droppedValues = new DroppedValues(context, this.cuts, this.backlog.absent)
    this.collector.onDrop = (entry, heldSince) => this.droppedValues.note(entry, heldSince)
  }

  recover(record: LogRecord): void {
    this.cuts.recover(record)
    if (record.kind === 'memberNotes' && record.topic === 'renewals') this.#context.state.store.hasHeldRenewal = true
  }

  /** The records for a checkpoint, which may contain no renewed value any more. */
  records(): readonly LogRecord[] {
    const renewals: LogRecord = { kind: 'memberNotes', topic: 'renewals', notes: [['held', 1]] }
    return [...this.cuts.records(), ...(this.#context.state.store.hasHeldRenewal ? [renewals] : [])]
  }

  /** Called with each heartbeat. Collects up to the stable time, or beyond it if the backlog exceeds its budget. */
  collect(now: Now): void {
    const stableFloor = this.#settle(now)
    this.droppedValues.follow()
    // Only one collection runs at a time. The early one goes first, or a slowly advancing stable time would starve it.
    const early = this.backlog.earlyCollection(stableFloor)
    const stable = stableFloor === undefined ? undefined : this.backlog.stableCollection(stableFloor)
    if (early !== undefined) this.collector.collectEarly(early)
    if (stable === undefined) return
    // Collections that alternate between different cuts would examine all spared keys each time.
    const wouldAlternate = early !== undefined && stable.cuts.length > 0
    if (!wouldAlternate) this.collector.raiseFloor(stable)
  }

  /** Applies the current stable time, and returns the time up to which no member needs any garbage. */
  #settle(now: Now): number | undefined {
    const stableTime = this.#context.stableTime()
    this.cuts.settle(stableTime, this.backlog.isNearlyShort)
    this.cuts.patience.settle(this.#context.state.clock.last, this.backlog.isPatienceTooCostly)
    const settledTime = this.#parts.settleUpTo(stableTime, now)
    const floor = this.collector.stableFloor(stableTime, now)
    return floor === undefined ? undefined : Math.min(floor, settledTime)
  }

  /** Runs on every tick, because the collection that a heartbeat starts may have to finish first. */
  collectCache(): void {
    const early = this.backlog.earlyCacheCollection()
    if (early === undefined) return
    this.#parts.endTurn()
    this.collector.collectEarly(early)
  }
}
