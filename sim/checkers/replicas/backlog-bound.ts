/**
 * I34: above its budget, a node keeps garbage only for `backlogKeepMs`, except that of keys which an absent member may
 * know. It collects nothing early within the budget, or before that time.
 */

import { collectableFrom, type Entry, isSameEntry } from '../../../src/core/model/entry.ts'
import { HLC_PER_MS, hlcFromUnixMs } from '../../../src/core/model/hybrid-clock.ts'
import type { Effect, Input, Now } from '../../../src/core/protocol/step.ts'
import type { Replica } from '../../../src/core/replica.ts'
import { REPLICA_DEFAULTS } from '../../../src/core/replica-options.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { getOrInsert } from '../../get-or-insert.ts'
import { type Checker, type Handles, serving } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'
import { SIM_EPOCH_MS } from '../../time/world.ts'

/** A node samples its time with each heartbeat, and the clock of a peer counts for three more, ms. */
const LATE_MS = 8_000
/** The store rounds the time since which it holds a key down to a second. */
const SPARED_WITHIN = (REPLICA_DEFAULTS.backlogSlackMs + 1_000) * HLC_PER_MS
/** Faults after which a node may rightly consider old garbage recent, because a clock or a heartbeat is behind. */
const DELAYING: ReadonlySet<string> = new Set(
  'skew clockJump drift frozenClock resetClock hold clog bandwidth slow exponentialDelay replay pause'.split(' '),
)
const CLOCK_FAULTS: ReadonlySet<string> = new Set(['skew', 'clockJump', 'drift'])

/** A time in which a process has been above its budget, and able to collect, at every sample. */
interface Excess {
  readonly sinceMs: number
  /** The garbage at its beginning. */
  readonly garbage: readonly Entry[]
  /** For each member and sample, the times up to which the node had its writes, and the member those of all. */
  readonly cuts: Set<number>
  wasShort: boolean
}

export class BacklogBound extends SceneChecker implements Checker {
  readonly id = 'I34'
  readonly rule = 'a node collects old garbage without waiting for members exactly when its backlog exceeds its budget'
  readonly handles: Handles = { effects: ['earlyFloor'] }
  readonly #keepMs = this.scene.plan.memory?.backlogKeepMs ?? REPLICA_DEFAULTS.backlogKeepMs
  readonly #isPunctual = !this.scene.plan.steps.some(({ kind }) => DELAYING.has(kind))
  readonly #clockOffMs = Math.max(0, ...(this.scene.plan.clocksMs ?? []).map(Math.abs))
  readonly #excesses = new Map<Replica, Excess>()

  stepped(node: SimNode, _now: Now, _input: Input, effects: readonly Effect[]): void {
    const replica = node.host?.replica
    if (replica === undefined) return
    for (const effect of effects) {
      if (effect.kind !== 'append' || effect.record.kind !== 'earlyFloor') continue
      this.#checkBudget(node, replica)
      this.#checkFloor(node, replica, effect.record.floor)
    }
  }

  sample(): void {
    if (this.scene.plan.memory === undefined || !this.#isPunctual) return
    for (const { node, replica } of serving(this.scene.nodes)) {
      const { store, salvagedEntries } = replica
      const isAbove = store.backlogBytes > this.#budgetOf(replica)
      if (isAbove && !store.isApplying && !salvagedEntries.isPending) this.#checkExcess(node, replica)
      else this.#excesses.delete(replica)
    }
  }

  #budgetOf(replica: Replica): number {
    const budget = this.scene.plan.memory?.backlogBytesMax ?? replica.memory.limits.smallest.bytes / 4
    return this.#isShort(replica) ? 0 : budget
  }

  /** Whether the node refuses writes, and a backlog that is worth mentioning is one of the reasons. */
  #isShort({ store, memory }: Replica): boolean {
    const limit = memory.limits.smallest.bytes
    return store.memoryBytes >= limit && store.backlogBytes > limit / 32
  }

  /** The step has already collected a slice, so the check allows for all that the store can have held. */
  #checkBudget({ name }: SimNode, { store, memory, options }: Replica): void {
    const budget = this.scene.plan.memory?.backlogBytesMax
    if (Number.isFinite(memory.limits.smallest.bytes)) return
    const sliceBytes = options.sliceEntriesMax * (options.pieceBytesMax + 200)
    if (budget === undefined || store.backlogBytes + sliceBytes <= budget)
      throw this.broken(`${name} collects early with a backlog of ${store.backlogBytes} bytes; its budget is ${budget}`)
  }

  /** A single clock that is ahead must not move the floor, unless the node has started alone with it. */
  #checkFloor({ name, starts }: SimNode, replica: Replica, floor: number): void {
    const wrongClocks = this.scene.plan.steps.filter(({ kind }) => CLOCK_FAULTS.has(kind))
    const [only, second] = wrongClocks
    const isFarJump = only?.kind === 'clockJump' && only.offMs > 2 * replica.options.maxClockSkewMs
    if (only !== undefined && (second !== undefined || !isFarJump || starts > 1 || only.atMs < LATE_MS)) return
    const floorMax = hlcFromUnixMs(SIM_EPOCH_MS + this.scene.world.nowMs + this.#clockOffMs - this.#keepMs + 1)
    if (floor <= floorMax) return
    const earlyMs = Math.round((floor - floorMax) / HLC_PER_MS)
    if (this.isExempt('floorAfterBootClock', earlyMs < this.#bootAheadMs)) return
    throw this.broken(`${name} collects garbage ${earlyMs} ms before it has been kept for ${this.#keepMs} ms`)
  }

  /** How far a clock has been ahead at a restart so far. That is within the skew limit, so all nodes follow it. */
  get #bootAheadMs(): number {
    const { plan, world } = this.scene
    const past = plan.steps.filter(({ atMs }) => atMs <= world.nowMs)
    return Math.max(0, ...past.map((step) => ('bootClock' in step ? (step.bootClock?.offMs ?? 0) : 0)))
  }

  #checkExcess({ name }: SimNode, replica: Replica): void {
    const { store, members, coverage } = replica
    const { nowMs } = this.scene.world
    const ended = hlcFromUnixMs(SIM_EPOCH_MS + nowMs - this.#clockOffMs)
    const begin = (): Excess => {
      const garbage = store.all().filter((entry) => collectableFrom(entry) <= ended)
      return { sinceMs: nowMs, garbage, cuts: new Set(), wasShort: true }
    }
    const excess = getOrInsert(this.#excesses, replica, begin)
    for (const { heartbeat } of members.values())
      excess.cuts.add(coverage.versionVector.get(heartbeat.origin)).add(heartbeat.localStableTime)
    excess.wasShort &&= this.#isShort(replica)
    if (nowMs - excess.sinceMs < this.#keepMs + LATE_MS) return
    this.#excesses.delete(replica)
    for (const entry of excess.garbage) {
      const isHeld = isSameEntry(store.held(entry.key), entry)
      if (!isHeld || (!excess.wasShort && this.#mayBeSpared(entry, excess))) continue
      const awaitsConfirmation = store.touchedCount > 0 && collectableFrom(entry) <= (replica.stableTime() ?? 0)
      if (this.isExempt('garbageAwaitsConfirmation', awaitsConfirmation && !excess.wasShort)) continue
      const keptMs = Math.round(nowMs - excess.sinceMs)
      throw this.broken(`${name} has been above its budget for ${keptMs} ms, and still keeps the ended ${entry.key}`)
    }
  }

  /** Whether the key may have existed when a member fell silent that has not seen its end. */
  #mayBeSpared(entry: Entry, { cuts }: Excess): boolean {
    const firstTime = Math.min(...this.scene.ledger.writesOf(entry.key).map(({ time }) => time))
    return [...cuts].some((cut) => cut < collectableFrom(entry) && firstTime <= cut + SPARED_WITHIN)
  }
}
