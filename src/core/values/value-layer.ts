/** Owns the merged values of a replica, and the parts that build on them: their upkeep, and the views of readers. */

import type { ReplicaContext } from '../context/replica-context.ts'
import { unixMsFromHlc } from '../model/hybrid-clock.ts'
import type { Input, Now, ReadInput } from '../protocol/step.ts'
import { MergedValues } from './merged-values.ts'
import { ReadPreparation } from './read-preparation.ts'
import { Upkeep, type UpkeepPorts } from './upkeep/upkeep.ts'
import { ValueEvents } from './value-events.ts'
import { VisibleEntries } from './visible-entries.ts'

interface Parts extends Pick<UpkeepPorts, 'backlog'> {
  writes(): Pick<UpkeepPorts, 'writeOwn'> & { makeJoinedAdditions(): void }
  antiEntropy(): { runBackgroundWork(now: Now): void; continueMerge(now: Now): void }
  isWritable(): boolean
}

export class ValueLayer extends MergedValues {
  readonly upkeep: Upkeep
  /** The entries as readers see them. */
  readonly visible: VisibleEntries
  readonly preparation: ReadPreparation
  readonly events: ValueEvents
  readonly #context: ReplicaContext
  readonly #parts: Parts

  constructor(context: ReplicaContext, parts: Parts) {
    super(context)
    this.#context = context
    this.#parts = parts
    this.upkeep = new Upkeep(context, {
      values: this,
      backlog: parts.backlog,
      writeOwn: (read, now) => parts.writes().writeOwn(read, now),
    })
    this.visible = new VisibleEntries(context.state, this)
    this.preparation = new ReadPreparation(context, this, (now) => parts.antiEntropy().runBackgroundWork(now))
    this.events = new ValueEvents(context.state, this, this.visible)
  }

  take(input: ReadInput, now: Now): void {
    switch (input.kind) {
      case 'prepareRead':
        this.preparation.advance(input.scope, now)
        break
      case 'completeValues':
        this.preparation.mergeAhead(input.keys, now)
        this.#parts.writes().makeJoinedAdditions()
        break
      case 'mergeSlice':
        if (input.key === undefined) this.#parts.antiEntropy().continueMerge(now)
        else this.preparation.mergeSliceOf([input.key], now)
        break
    }
  }

  /** Runs after each record of the log, and each slice of one. */
  afterReplay(): void {
    this.indexes.owed.replay()
    this.keyCount.keepUp()
  }

  /** Runs after each step of the replica: updates the indexes, and does the upkeep. */
  settle(input: Input, mayBeInOpenBatch: boolean, now: Now): void {
    if (!this.families.hasEverHeld) return
    const { state, effects } = this.#context
    const { kind } = input
    const { indexes } = this
    const updateIndexes = (): void => indexes.update(unixMsFromHlc(state.clock.last))
    updateIndexes()
    if (kind === 'backgroundWork') indexes.build()
    // The upkeep ends the turn, so after a local write it waits for the next step.
    const hasArrivals = kind !== 'write' && !indexes.arrived.isEmpty && !mayBeInOpenBatch
    const hasWork = kind === 'tick' || kind === 'backgroundWork' || hasArrivals
    if (hasWork && this.#parts.isWritable() && !state.store.isApplying) {
      if (this.upkeep.step(kind, now)) effects.scheduleWork()
      updateIndexes()
    } else if (hasArrivals && this.#parts.isWritable()) {
      this.upkeep.recountAhead(kind === 'completeValues' ? input.keys : [], now)
      updateIndexes()
    }
    if (state.store.isApplying) this.upkeep.restartPace()
    if (indexes.isBuilding) effects.scheduleWork()
    this.keyCount.keepUp()
  }
}
