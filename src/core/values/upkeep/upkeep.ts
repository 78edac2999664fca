/**
 * The upkeep of merged values. It corrects expiries that differ, removes what markers hide, and compacts the shards of ended
 * runs. Every node does so, since only a living run may end its own shards.
 *
 * The rule `changes`: it checks each value soon after a change, and notes those with work that must wait for the stable
 * time. Only these get visits, in rounds at random times, so that nodes seldom do the same work. Any other value costs nothing.
 * All work is done in slices that keep pace with the writes.
 */

import { isCacheKey } from '../../model/cache-keys.ts'
import type { Collection } from '../../model/collection.ts'
import type { EntryChange } from '../../model/entry-change.ts'
import { elementOf, isHiddenKey, isMarkerKey, ownerOf, runOf, shownKeyOf } from '../../model/hidden-key.ts'
import { unixMsFromHlc } from '../../model/hybrid-clock.ts'
import { lettersOf, type OriginId } from '../../model/origin.ts'
import type { ReplicaOptions } from '../../protocol/options.ts'
import type { Input, Now } from '../../protocol/step.ts'
import { ConfirmedStableTime } from '../../state/confirmed-stable-time.ts'
import type { ReplicaState } from '../../state/replica-state.ts'
import { SlicePace } from '../../state/slice-pace.ts'
import type { RowObserver } from '../../store/row-observer.ts'
import { RowSet } from '../../store/table/row-set.ts'
import { readCounter } from '../counter.ts'
import { endsAsWhole } from '../expiry.ts'
import { writesFor } from '../lifecycle.ts'
import type { MergedValues } from '../merged-values.ts'
import { isEmpty, leaveEmptyShard } from '../removals.ts'
import { type Families, type IndexedFamily, NO_ROW } from '../rows/families.ts'
import type { ArrivedShard } from '../rows/value-indexes.ts'
import { Transaction, type Writer } from '../transaction.ts'
import type { Value } from '../value.ts'
import { compact, mayCompact } from './compaction.ts'
import { HOLDS_KEY, Holds } from './holds.ts'
import { type Horizon, waitedUpTo } from './horizon.ts'
import { resetDeletedCount } from './recount.ts'
import { Sweep } from './sweep.ts'

/** Ended runs that a node remembers. With more it notices them anew, and acts later. */
const ENDED_RUNS_MAX = 65_536
/** To mark a row costs so much less than to check it. */
const MARKS_PER_CHECK = 16
/** The memory of a shard with a reset context, bytes. */
const RESET_SHARD_BYTES = 220

export interface UpkeepPorts {
  readonly options: ReplicaOptions
  readonly state: ReplicaState
  readonly values: MergedValues
  /** The present runs of all members, this node's among them. */
  runs(): readonly OriginId[]
  /** HLC; `undefined` while unknown. */
  stableTime(): number | undefined
  /** The garbage that waits for no member, because the backlog exceeds its budget. */
  overdueGarbage(): Collection | undefined
  overdueCacheGarbage(): Collection | undefined
  /** The removal of a small element needs more memory than the element, until it is collected. */
  hasRoomForRemovals(): boolean
  /** `read` finds all writes of clients before it. */
  writeOwn(read: () => readonly EntryChange[], now: Now): void
}

export class Upkeep implements RowObserver {
  readonly holds: Holds
  readonly #ports: UpkeepPorts
  readonly #families: Families
  readonly #pace: SlicePace
  readonly #stableTime = new ConfirmedStableTime()
  #horizon: Horizon = { stable: 0, isHeld: true, early: undefined, hasEnded: () => false }
  /** The horizon for the values of the cache, which stop waiting first. It is never behind `#horizon`. */
  #cacheHorizon: Horizon = this.#horizon
  /** The letters of the present runs. */
  #runs: ReadonlySet<string> = new Set()
  /** Run that is no member's present run → HLC at which this node noticed it. */
  readonly #endedAt = new Map<string, number>()
  /** When a run ends, any counter may have work. So all shards from this row on count as changed. */
  #nextRecheckedRow = Number.POSITIVE_INFINITY
  #nextChangedRow = 0
  /** Whether the latest slice has left changed rows unchecked. */
  #isBehind = false
  /** The shards of counters that wait for a visit, and those of them that belong to deleted counters. */
  readonly #dueRows = new RowSet()
  readonly #deletedRows = new RowSet()
  readonly #deletedCacheRows = new RowSet()
  readonly #sweeps = new Map<IndexedFamily, Sweep>()
  /** The sweeps of this run's own markers. They wait for no round, so that their garbage stays small. */
  readonly #ownSweeps = new Set<Sweep>()
  /** What is left of the present round: the due rows from this one on, and these sweeps. */
  #nextDueRow = NO_ROW
  readonly #dueSweeps = new Set<Sweep>()
  #nextRoundMs = 0
  /** `waitedUpTo` at the beginning of the latest round. */
  #roundUpTo = -1

  constructor(ports: UpkeepPorts) {
    const { state, values, options } = ports
    this.#ports = ports
    this.#families = values.families
    this.holds = new Holds(state, values.families)
    this.#pace = new SlicePace(state.store, options.sliceEntriesMax)
    state.store.observe(this)
  }

  /** The memory of entries that only wait for their removal: hidden ones, and the shards of deleted counters. */
  get backlogBytes(): number {
    return this.#ports.values.indexes.hiddenBytes + RESET_SHARD_BYTES * this.#deletedRows.size
  }

  get cacheBacklogBytes(): number {
    return this.#ports.values.indexes.cacheHiddenBytes + RESET_SHARD_BYTES * this.#deletedCacheRows.size
  }

  /** The check of the change tells whether the row is still one of a deleted counter. */
  rowChanged(row: number): void {
    this.#unmarkDeleted(row)
  }

  #unmarkDeleted(row: number): void {
    if (this.#deletedRows.delete(row)) this.#deletedCacheRows.delete(row)
  }

  /** Does the work that belongs to a step with this input. Returns whether background work should follow. */
  step(input: Input['kind'], now: Now): boolean {
    if (this.#hasRecounts) this.#recount(() => this.#ports.values.indexes.arrived.splice(0, this.#pace.entriesMax), now)
    if (input === 'tick') this.#tick(now)
    if (input === 'backgroundWork' && this.#isBusy) this.#runSlices(now)
    const hasChanges = this.#families.changedRows.size > 0
    // Further changes wait for the next tick, unless they would pile up.
    return input === 'tick' ? this.#isBusy : this.#isInRound || (hasChanges && this.#isBehind)
  }

  /** Recounts these values for a reader. They are complete, although the store still merges other entries. */
  recountAhead(keys: readonly string[], now: Now): void {
    const shards = keys.flatMap((key) => this.#ports.values.indexes.takeArrivedOf(key))
    if (shards.length > 0) this.#recount(() => shards, now)
  }

  get #hasRecounts(): boolean {
    return this.#ports.values.indexes.arrived.length > 0
  }

  get #isInRound(): boolean {
    const isRechecking = this.#nextRecheckedRow !== Number.POSITIVE_INFINITY
    return isRechecking || this.#hasRecounts || this.#nextDueRow !== NO_ROW || this.#dueSweeps.size > 0
  }

  get #isBusy(): boolean {
    return this.#isInRound || this.#families.changedRows.size > 0
  }

  #recount(takeShards: () => readonly ArrivedShard[], now: Now): void {
    const { state } = this.#ports
    this.#write(now, (transactionOf) => {
      for (const shard of takeShards()) resetDeletedCount(transactionOf(ownerOf(shard.key)), shard, state.store)
    })
  }

  /** Renews the horizon, and begins a round if one is due. */
  #tick(now: Now): void {
    const { options } = this.#ports
    const runs = this.#ports.runs()
    const formerUpTo = waitedUpTo(this.#cacheHorizon)
    this.#noteRuns(runs)
    this.#horizon = this.#presentHorizon()
    this.#cacheHorizon = { ...this.#horizon, early: this.#ports.overdueCacheGarbage() ?? this.#horizon.early }
    const holdChanges = this.holds.takeChanges(runs, this.#horizon.stable)
    if (holdChanges.length > 0) this.#ports.writeOwn(() => holdChanges, now)
    const upTo = waitedUpTo(this.#cacheHorizon)
    if (upTo !== formerUpTo) for (const sweep of this.#ownSweeps) this.#dueSweeps.add(sweep)
    // While the horizon stands still, another round would find nothing to do.
    if (now.monoMs >= this.#nextRoundMs && this.#nextDueRow === NO_ROW && upTo !== this.#roundUpTo) {
      this.#nextRoundMs = now.monoMs + (0.5 + options.rng()) * options.valueVisitMs
      this.#roundUpTo = upTo
      if (this.#dueRows.size > 0) this.#nextDueRow = 0
      for (const sweep of this.#sweeps.values()) this.#dueSweeps.add(sweep)
    }
    // Slices begin small. They grow only while they do not keep pace.
    if (!this.#isBehind) this.#pace.restart()
  }

  /** Does a slice of each job. They write separately, so that each finds the changes of the one before. */
  #runSlices(now: Now): void {
    // A look at a value would finish its index at once.
    if (this.#ports.values.indexes.isPreparingAny) return
    const max = this.#pace.entriesMax
    this.#markShards(MARKS_PER_CHECK * max)
    if (this.#families.changedRows.size > 0)
      this.#write(now, (transactionOf, writer) => this.#checkChanged(transactionOf, writer, max))
    if (this.#nextDueRow !== NO_ROW) this.#write(now, (transactionOf) => this.#visitCounters(transactionOf, max))
    // The rule `recount` needs the hidden shards and their marker.
    if (this.#dueSweeps.size > 0 && !this.#hasRecounts)
      this.#write(now, (transactionOf) => this.#advanceSweeps(transactionOf, max))
    this.#pace.restart()
  }

  /** Runs a job, and writes its changes. It gets one transaction for each value. */
  #write(now: Now, job: (transactionOf: TransactionOf, writer: Writer) => void): void {
    const { values } = this.#ports
    this.#ports.writeOwn(() => {
      const writer = values.writer(now)
      const transactions = new Map<string, Transaction>()
      const transactionOf: TransactionOf = (key) => {
        const value = transactions.get(key) ?? new Transaction(values.at(key), writer)
        transactions.set(key, value)
        return value
      }
      job(transactionOf, writer)
      return writer.changes
    }, now)
  }

  #noteRuns(origins: readonly OriginId[]): void {
    const runs = new Set(origins.map(lettersOf))
    for (const run of runs) this.#endedAt.delete(run)
    if ([...this.#runs].some((run) => !runs.has(run))) this.#nextRecheckedRow = 0
    this.#runs = runs
  }

  #presentHorizon(): Horizon {
    const { clock } = this.#ports.state
    const stableTime = this.#ports.stableTime()
    // The rule `confirmed`: a stable time counts once a later one has followed it.
    const stable = stableTime === undefined ? 0 : this.#stableTime.confirm(stableTime, stableTime, clock.last)
    const isHeld = stableTime === undefined || this.holds.exist
    const hasEnded = (run: string): boolean => !isHeld && !this.#runs.has(run) && this.#endOf(run) <= stable
    return { stable, isHeld, early: this.#ports.overdueGarbage(), hasEnded }
  }

  #horizonOf(key: string): Horizon {
    return isCacheKey(this.#ports.options.evictPrefixes, key) ? this.#cacheHorizon : this.#horizon
  }

  #endOf(run: string): number {
    const known = this.#endedAt.get(run)
    if (known !== undefined) return known
    if (this.#endedAt.size >= ENDED_RUNS_MAX) this.#endedAt.clear()
    this.#endedAt.set(run, this.#ports.state.clock.last)
    return Number.POSITIVE_INFINITY
  }

  #markShards(max: number): void {
    const { rowsEnd } = this.#ports.state.store.records
    const end = Math.min(rowsEnd, this.#nextRecheckedRow + max)
    for (let row = this.#nextRecheckedRow; row < end; row++) this.#families.markIfShard(row)
    this.#nextRecheckedRow = end < rowsEnd ? end : Number.POSITIVE_INFINITY
  }

  #checkChanged(transactionOf: TransactionOf, writer: Writer, max: number): void {
    const { changedRows } = this.#families
    const { records } = this.#ports.state.store
    const mended = new Set<string>()
    let value: Value | undefined
    for (let left = max; left > 0 && changedRows.size > 0; left--) {
      const row = changedRows.takeFrom(this.#nextChangedRow)
      this.#nextChangedRow = row + 1
      if (row === NO_ROW || !records.isUsed(row)) continue
      const key = records.keyAt(row)
      const owner = shownKeyOf(key)
      if (owner === HOLDS_KEY) continue
      // The rows of one value mostly follow each other.
      if (value?.key !== owner) {
        value = this.#ports.values.at(owner)
        this.#noteMarkers(value, writer)
        if (!mended.has(owner) && needsMending(value, writer)) {
          mended.add(owner)
          writesFor(transactionOf(owner)).mend(transactionOf(owner))
        }
        if (value.hasShards) this.#noteCounter(value, '')
      }
      const element = isHiddenKey(key) && !isMarkerKey(key) ? elementOf(key) : ''
      if (value.hasShards && element !== '') this.#noteCounter(value, element)
    }
    this.#isBehind = changedRows.size > 0
  }

  #noteMarkers({ key, markers }: Value, { run }: Writer): void {
    const family = markers.entries.length === 0 ? undefined : this.#families.indexedOf(key)
    if (family === undefined) return
    const sweep = this.#sweeps.get(family) ?? new Sweep(family, this.#ports.state.store)
    this.#sweeps.set(family, sweep)
    const isOwn = markers.hidingId !== '' && markers.entries.some((entry) => runOf(entry.key) === run)
    if (isOwn) this.#ownSweeps.add(sweep)
    else this.#ownSweeps.delete(sweep)
  }

  /** Notes whether the shards of an element need a visit. */
  #noteCounter(value: Value, element: string): void {
    const counter = readCounter(value.element(element))
    // Two nodes may have removed the last two elements at the same time.
    const isTraceOnly = element === '' && counter.shards.some(isEmpty) && value.type === undefined
    if (!isTraceOnly && !mayCompact(counter, this.#runs, this.#ports.options.endedShardsMax)) return
    const isDeleted = !counter.isThere && counter.latest !== undefined
    for (const { key } of counter.shards) {
      const row = this.#ports.state.store.rowOf(key)
      this.#dueRows.add(row)
      if (isDeleted) this.#deletedRows.add(row)
      if (isDeleted && isCacheKey(this.#ports.options.evictPrefixes, key)) this.#deletedCacheRows.add(row)
    }
  }

  #visitCounters(transactionOf: TransactionOf, max: number): void {
    const { state, options } = this.#ports
    const visited = new Set<string>()
    for (let left = max; left > 0 && this.#nextDueRow !== NO_ROW; left--) {
      const row = this.#dueRows.takeFrom(this.#nextDueRow)
      this.#nextDueRow = row === NO_ROW ? NO_ROW : row + 1
      if (row === NO_ROW) return
      this.#unmarkDeleted(row)
      const key = state.store.stateOf(row) === 'living' ? state.store.records.keyAt(row) : ''
      if (!isHiddenKey(key) || isMarkerKey(key)) continue
      const value = transactionOf(ownerOf(key))
      const element = elementOf(key)
      // What a visit has written is checked as a change. What it has left waits for the next round.
      this.#noteCounter(value.stored, element)
      const counterKey = key.slice(0, key.length - runOf(key).length)
      if (visited.has(counterKey)) continue
      visited.add(counterKey)
      // A compaction would take in counts that the rule `recount` has still to reset.
      if (value.stored.markers.deleted.size === 0) compact(value, element, this.#horizonOf(key), options.endedShardsMax)
      if (element === '' && !value.exists) leaveEmptyShard(value)
    }
  }

  #advanceSweeps(transactionOf: TransactionOf, max: number): void {
    const { values, state, options } = this.#ports
    let left = max
    for (const sweep of this.#dueSweeps) {
      if (left <= 0) return
      const { family } = sweep
      if (family.markers.length === 0) {
        this.#sweeps.delete(family)
        this.#ownSweeps.delete(sweep)
        this.#dueSweeps.delete(sweep)
        continue
      }
      const value = transactionOf(family.key)
      const { hiddenCount } = values.indexes.indexOf(family, unixMsFromHlc(state.clock.last))
      // The rule `overshoot` of the memory limit: a long sweep continues in a later round.
      if (hiddenCount > options.sliceEntriesMax && !this.#ports.hasRoomForRemovals()) {
        this.#dueSweeps.delete(sweep)
        continue
      }
      left -= sweep.advance(value, hiddenCount, this.#horizonOf(family.key), left)
      // A sweep that is under way goes behind the others.
      this.#dueSweeps.delete(sweep)
      if (!sweep.isUnderWay) continue
      this.#dueSweeps.add(sweep)
      return
    }
  }
}

type TransactionOf = (key: string) => Transaction

/** Whether the entries of a value may differ from what its expiry calls for. Most changes leave them right. */
function needsMending(value: Value, { node }: Writer): boolean {
  const needsMarker = value.expiry.expiresAt !== undefined && node.isLarge(value.size)
  return value.markers.entries.length > 0 || needsMarker || !endsAsWhole(value)
}
