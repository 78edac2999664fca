/**
 * Bounds the backlog: the tombstones and expired values that wait for the stable time. Above its budget, a node collects
 * the garbage that it has kept for `backlogKeepMs` without waiting for the members. Each node decides alone, and neither
 * the membership nor the stable time changes. The rule `apart`: keys outside the cache are judged as if there were no
 * cache. `README.md` in this folder has the rules.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import { isEvictable } from '../model/cache-keys.ts'
import { type Collection, collectionUpTo, isDue } from '../model/collection.ts'
import { collectableFrom, type Entry } from '../model/entry.ts'
import { HLC_PER_MS } from '../model/hybrid-clock.ts'
import type { VersionVector } from '../model/version-vector.ts'
import { HEARTBEAT_INTERVAL_MS } from '../protocol/message.ts'
import type { Now } from '../protocol/step.ts'
import { AbsentMembers } from './absent-members.ts'
import type { Cuts } from './cuts.ts'

/** The default budget, as a share of the memory limit. */
export const BACKLOG_SHARE = 0.25
/** Memory is short when data and backlog together exceed this share of the limit. */
const SHORT_SHARE = 0.97
/** Memory is nearly short when the backlog takes this share of the room that the data leaves. */
const NEARLY_SHORT_SHARE = 7 / 8
/** A smaller backlog is not worth giving up a guarantee for, however full the store is. */
const BACKLOG_SHARE_MIN = 1 / 64
/** The rule `reserve`: spared entries may take this share of the limit, even if writes are then refused. */
const RESERVE_SHARE = 1 / 8
/** A longer time between two heartbeats is a pause of this process. */
const PAUSE_MS = 2 * HEARTBEAT_INTERVAL_MS
/** The clock of a member counts if it was heard within this time. */
const HEARD_MS = 3 * HEARTBEAT_INTERVAL_MS
/** The maximum number of samples that span `backlogKeepMs`. */
const SAMPLES_MAX = 60
/** The rule `recent`: a healthy member receives a write within this time, in HLC units. */
const RECENT_TIME = 3 * HEARTBEAT_INTERVAL_MS * HLC_PER_MS
/** A full cache collects this share of the time that its garbage spans, and then checks whether that was enough. */
const COLLECTED_SPAN_SHARE = 1 / 8
/** The removals of hidden elements may take a node this share above its limit. */
const REMOVALS_SHARE = 1 / 16

/** The memory of some entries, and the part of it that is backlog. */
interface Usage {
  readonly memoryBytes: number
  readonly backlogBytes: number
}

interface Sample {
  /** The running time of this process, without its pauses. */
  readonly runMs: number
  /** The time of the cluster (HLC). */
  readonly time: number
}

/** What the guard needs to know about the node's memory. */
export interface MemoryFacts {
  /** The smallest limit among the members. */
  readonly limitBytes: number
  /** The memory of all entries of the cache. */
  readonly cacheBytes: number
  /** The rule `blocked`: the memory that an abandoned transfer had staged. */
  readonly blockedBytes: number
  /** Whether this node has been abandoning a peer's transfers for minutes, so that waiting for expiries has not helped. */
  readonly isStuck: boolean
}

export class BacklogGuard {
  readonly absent: AbsentMembers
  readonly #context: ReplicaContext
  readonly #cuts: Cuts
  readonly #memory: () => MemoryFacts
  readonly #slack: number
  /**
   * Oldest first. Once the process has run for `backlogKeepMs`, the first is the newest sample of at least that age.
   */
  readonly #samples: Sample[] = []
  #latest: Sample | undefined
  #monoMs = 0
  /** This node's hybrid clock at the latest sample. */
  #clockTime = 0

  constructor(context: ReplicaContext, cuts: Cuts, memory: () => MemoryFacts) {
    this.absent = new AbsentMembers(context)
    this.#context = context
    this.#cuts = cuts
    this.#memory = memory
    this.#slack = context.options.backlogSlackMs * HLC_PER_MS
  }

  /** The rule `budget`. `Infinity` if the node never collects early. */
  get budgetBytes(): number {
    return this.#budgetOf(this.#outsideCache)
  }

  /** The memory of the entries that belong neither to the backlog nor to the cache. */
  get dataBytes(): number {
    const { memoryBytes, backlogBytes } = this.#outsideCache
    return memoryBytes - backlogBytes
  }

  /** Whether the rule `short` is about to apply outside the cache. */
  get isNearlyShort(): boolean {
    const usage = this.#outsideCache
    return usage.backlogBytes > NEARLY_SHORT_SHARE * this.#roomOf(usage)
  }

  /** The rule `patience` has no reserve, because no command could end its refusals, and no more than the default budget. */
  get isPatienceTooCostly(): boolean {
    const bytesMax = Math.min(this.#roomOf(this.#outsideCache), BACKLOG_SHARE * this.#memory().limitBytes)
    return this.#context.state.store.sparedBytes > bytesMax
  }

  /** Whether the upkeep may remove more hidden elements before the previous removals are collected. */
  get hasRoomForRemovals(): boolean {
    const { store } = this.#context.state
    const limit = this.#memory().limitBytes
    return store.garbageBytes < REMOVALS_SHARE * limit || store.memoryBytes < (1 + REMOVALS_SHARE) * limit
  }

  /**
   * A member that lacks writes up to this time is out of sync. The floor of the cache is capped, because a busy cache
   * also collects garbage that healthy members have not confirmed yet.
   */
  get outOfSyncFloor(): number {
    const { earlyFloor, cacheFloor, clock } = this.#context.state
    return Math.max(earlyFloor, Math.min(cacheFloor, clock.last - this.#context.options.backlogKeepMs * HLC_PER_MS))
  }

  get #outsideCache(): Usage {
    const { memoryBytes, backlogBytes, cacheBacklogBytes } = this.#context.state.store
    return { memoryBytes: memoryBytes - this.#memory().cacheBytes, backlogBytes: backlogBytes - cacheBacklogBytes }
  }

  #budgetOf(usage: Usage): number {
    const { backlogBytesMax } = this.#context.options
    if (backlogBytesMax === 0) return Number.POSITIVE_INFINITY
    return Math.min(backlogBytesMax ?? BACKLOG_SHARE * this.#memory().limitBytes, this.#roomOf(usage))
  }

  /** The memory that the data and a blocked transfer leave for the backlog. */
  #roomOf({ memoryBytes, backlogBytes }: Usage): number {
    const limit = this.#memory().limitBytes
    const neededBytes = memoryBytes - backlogBytes + this.#memory().blockedBytes
    return Math.max(BACKLOG_SHARE_MIN * limit, SHORT_SHARE * limit - neededBytes)
  }

  /** Called with each heartbeat. Records the cluster's time. */
  sample({ monoMs }: Now): void {
    const { state, options } = this.#context
    const passedMs = monoMs - this.#monoMs
    this.#monoMs = monoMs
    this.absent.follow()
    const clocks = this.#heardClocks()
    const former = this.#latest
    // The rule `clocks`: this node's clock may be ahead, so the time is capped by its peers, or else by the monotonic
    // clock.
    const byOwnCount = former === undefined ? [] : [former.time + Math.round(passedMs * HLC_PER_MS)]
    const limits = clocks.length > 0 ? clocks : byOwnCount
    // The rule `keep`: a pause does not count, since the writes of members could not arrive meanwhile.
    const runMs = former === undefined ? 0 : former.runMs + Math.min(passedMs, PAUSE_MS)
    this.#latest = { runMs, time: Math.min(state.clock.last, ...limits) }
    // Samples from before the hybrid clock was set back would end the wait too early.
    if (state.clock.last < this.#clockTime) this.#samples.length = 0
    this.#clockTime = state.clock.last
    const sinceSampleMs = runMs - (this.#samples.at(-1)?.runMs ?? Number.NEGATIVE_INFINITY)
    if (sinceSampleMs >= options.backlogKeepMs / SAMPLES_MAX) this.#samples.push(this.#latest)
    while ((this.#samples[1]?.runMs ?? runMs) <= runMs - options.backlogKeepMs) this.#samples.shift()
  }

  /** The hybrid clocks of the members that were heard shortly before the latest sample, or since. */
  #heardClocks(): number[] {
    return [...this.#context.membership.members.values()]
      .filter(({ heartbeat, heardMs }) => heartbeat.sequence > 0 && this.#monoMs - heardMs < HEARD_MS)
      .map(({ heartbeat }) => heartbeat.closedTime)
  }

  /** The rule `short`: whether the backlog no longer fits beside the data. */
  #isShort(usage: Usage): boolean {
    return usage.backlogBytes > this.#roomOf(usage)
  }

  get #fitsAsStubs(): boolean {
    const usage = this.#outsideCache
    return usage.backlogBytes - this.#context.state.store.sparedValueBytes <= this.#roomOf(usage)
  }

  /** The rule `short`: whether stubs would not end the shortage, and nothing entitles the spared entries to their memory. */
  get #mustDropSpared(): boolean {
    const { sparedBytes, hasHeldRenewal } = this.#context.state.store
    if (this.#fitsAsStubs) return false
    // The spared entries would stay forever if they kept this node from catching up.
    const isBlocked = this.#memory().blockedBytes > 0
    if (isBlocked && this.#memory().isStuck) return true
    // The rule `reserve`.
    const fitsReserve = sparedBytes <= RESERVE_SHARE * this.#memory().limitBytes
    if (fitsReserve) return false
    // The rule `outnumbered` protects renewals, so it needs a store that uses them.
    const keepsAll = hasHeldRenewal && this.absent.outnumberThisNode
    return isBlocked || !keepsAll
  }

  /** The rule `stub`. A node that has begun to make stubs continues, because each new beginning revisits all spared keys. */
  #withStubsIfShort(collection: Collection): Collection {
    const usage = this.#outsideCache
    // In a fleet some pod has always just timed out, and whole values would keep its nodes nearly full.
    const crowdsBudget = this.#cuts.patience.cuts.length > 0 && usage.backlogBytes > this.#budgetOf(usage)
    const makesStubs = this.#isShort(usage) || crowdsBudget || this.#context.state.store.stubCount > 0
    return makesStubs ? { ...collection, makesStubs } : collection
  }

  /** The rules `missed` and `patience`: the collection up to a stable time, which does not account for forgotten members. */
  stableCollection(floor: number): Collection {
    const { state, options } = this.#context
    const cuts = this.#forgottenCuts
    if (cuts.length === 0) return collectionUpTo(floor)
    // Without early collections, a cache has no other way to drop its garbage.
    const blocksCache = options.backlogBytesMax === 0 && state.store.cacheBacklogBytes > 0 && this.#isShort(state.store)
    const mustDrop = !this.#cuts.missed.isEmpty && this.#mustDropSpared
    if (blocksCache || mustDrop) return collectionUpTo(floor)
    return this.#withStubsIfShort({ floor, cuts, slack: this.#slack })
  }

  get #forgottenCuts(): readonly number[] {
    return [...new Set([...this.#missedCuts, ...this.#cuts.patience.cuts])]
  }

  /** Missed members may also have the writes of runs that had ended before. */
  get #missedCuts(): readonly number[] {
    const { missed } = this.#cuts
    if (missed.isEmpty) return []
    const ended = this.#raised(this.#cuts.ended.times())
    return [...missed.cuts, ...ended, ...earlierBy(this.#slack, ended)]
  }

  /**
   * The garbage to collect without waiting for the members; `undefined` within the budget. An ordinary collection ends at
   * `stableFloor`, which lags behind the stable time while a touch may be in progress. Only a node that is short of memory
   * collects the garbage between those two times early.
   */
  earlyCollection(stableFloor: number | undefined): Collection | undefined {
    const overdue = this.overdueGarbage(this.#lookBackOfEntries)
    if (overdue === undefined) return undefined
    const awaited = this.#isShort(this.#outsideCache) ? stableFloor : this.#context.stableTime()
    return overdue.floor > (awaited ?? 0) ? overdue : undefined
  }

  /** As `earlyCollection`, for the garbage of the cache alone. */
  earlyCacheCollection(): Collection | undefined {
    const overdue = this.overdueCacheGarbage(this.#lookBackOfEntries)
    if (overdue === undefined || this.#isShort(this.#context.state.store)) return overdue
    return overdue.floor > (this.#context.stableTime() ?? 0) ? overdue : undefined
  }

  /** The rule `gap`: the oldest part of the cache's garbage, for a node that has no memory left to keep it. */
  oldestOfCache(mayBeRecent: boolean): Collection | undefined {
    const { state, options } = this.#context
    if (!this.canCollectCache) return undefined
    const present = this.#present
    const floorMax = mayBeRecent ? present : present - RECENT_TIME
    const oldest = state.store.oldestCollectableOfCache
    if (oldest > floorMax) return undefined
    const floor = Math.min(floorMax, oldest + Math.ceil(COLLECTED_SPAN_SHARE * (present - oldest)))
    return { ...collectionUpTo(floor), cachePrefixes: options.evictPrefixes }
  }

  /** False if the cache has no garbage, if early collection is off, or if all of that garbage has future timestamps. */
  get canCollectCache(): boolean {
    const { state, options } = this.#context
    return options.backlogBytesMax !== 0 && state.store.oldestCollectableOfCache <= this.#present
  }

  /** The rule `clocks`: this node's HLC time, capped so that it is not far ahead of the members. */
  get #present(): number {
    const { state, options } = this.#context
    const aheadMax = (PAUSE_MS + options.maxClockSkewMs) * HLC_PER_MS
    return Math.min(state.clock.last, (this.#latest?.time ?? state.clock.last) + aheadMax)
  }

  /**
   * The garbage that has been kept long enough; `undefined` while the backlog outside the cache is within the budget.
   */
  overdueGarbage(lookBack: number = this.#slack): Collection | undefined {
    const floor = this.#overdueFloor(this.#outsideCache)
    if (floor === undefined) return undefined
    if (this.#mustDropSpared) return { floor, cuts: [], slack: this.#slack }
    return this.#withStubsIfShort(this.#sparingCollection(floor, lookBack))
  }

  /** The garbage of the cache that has waited for long enough; `undefined` while the whole backlog is within the budget. */
  overdueCacheGarbage(lookBack: number = this.#slack): Collection | undefined {
    const { state, options } = this.#context
    const cachePrefixes = options.evictPrefixes
    const floor = cachePrefixes.length === 0 ? undefined : this.#overdueFloor(state.store)
    if (floor === undefined) return undefined
    if (this.#isShort(state.store)) return { floor, cuts: [], slack: this.#slack, cachePrefixes }
    return { ...this.#sparingCollection(floor, lookBack), cachePrefixes }
  }

  /** The time up to which garbage has been kept long enough; `undefined` while this backlog may wait. */
  #overdueFloor(usage: Usage): number | undefined {
    const { options, salvagedEntries } = this.#context
    const [oldest] = this.#samples
    if (usage.backlogBytes <= this.#budgetOf(usage) || oldest === undefined || this.#latest === undefined)
      return undefined
    if (this.#latest.runMs - oldest.runMs < options.backlogKeepMs) return undefined
    // Salvaged entries may still turn out to be older values of the keys that are deleted here.
    if (salvagedEntries.isPending && !this.#isShort(usage)) return undefined
    return Math.min(oldest.time, this.#latest.time)
  }

  /**
   * The rule `omit`: which expired values a reconciliation need not send to `peer`, whose version vector is `seen`.
   * There are none unless this node has collected ahead of the stable time, or the peer cannot read stubs.
   */
  omissionFor(peer: string, seen: Pick<VersionVector, 'get'>): (entry: Entry) => boolean {
    const { state, options, metMembers } = this.#context
    const omitsStubs = !metMembers.isUpgraded(peer)
    const omitsAny = this.#omissionAt(state.earlyFloor, peer, seen)
    const omitsCached = this.#omissionAt(state.cacheFloor, peer, seen)
    return (entry) => {
      if (omitsStubs && entry.isStub) return true
      return omitsAny(entry) || (omitsCached(entry) && isEvictable(options.evictPrefixes, entry))
    }
  }

  #omissionAt(earlyFloor: number, peer: string, seen: Pick<VersionVector, 'get'>): (entry: Entry) => boolean {
    const { state, membership } = this.#context
    const isAhead = earlyFloor > (this.#context.stableTime() ?? 0)
    if (!isAhead || this.#latest === undefined) return () => false
    // After its commit the peer has the writes of both sides.
    const others = [...membership.members.values()].filter(({ name }) => name !== peer)
    const written = others.map(({ heartbeat: { origin } }) =>
      Math.max(state.coverage.versionVector.get(origin), seen.get(origin)),
    )
    const cuts = [...written, ...this.#cuts.ended.times(peer)]
    const present = cuts.filter((cut) => cut >= earlyFloor)
    // The rule `clocks`: the peer may have arrived after the latest sample.
    const floor = Math.min(this.#latest.time, ...this.#heardClocks(), ...present) - this.#slack
    const absent = cuts.filter((cut) => cut < earlyFloor)
    const spared = [...absent, ...earlierBy(this.#lookBackOfEntries, absent), ...this.#forgottenCuts]
    const omission = { floor, cuts: spared, slack: this.#slack }
    return (entry) =>
      entry.expiresAt !== undefined && isDue(omission, collectableFrom(entry), state.store.heldSince(entry.key))
  }

  /**
   * The rule `known`. Call it when a checkpoint begins. Returns the time up to which the cuts spare a value,
   * whenever its key was first stored.
   */
  advanceKnownTime(): number {
    const { known, settled, clock } = this.#context.state
    const stable = this.#context.stableTime() ?? settled.time
    const oldestCut = Math.min(...this.#laggingSince())
    known.advance(Math.min(stable, clock.last, oldestCut))
    return Math.min(known.time, oldestCut) + this.#slack
  }

  /** The rule `known`: a start or a copied state adds the cuts of runs that may have ended before an earlier checkpoint. */
  #raised(cuts: readonly number[]): number[] {
    return cuts.map((cut) => this.#context.state.known.raised(cut))
  }

  /**
   * The rule `spare` uses two times per member: up to when this node has its writes, and its local stable time. The rules
   * `ended`, `missed` and `patience` add their cuts.
   */
  #laggingSince(): number[] {
    const members = [...this.#context.membership.members.values()]
    const received = members.map(({ heartbeat }) => heartbeat.localStableTime).filter((time) => time >= 0)
    return [...new Set([...this.#writtenUpTo(), ...received, ...this.#forgottenCuts])]
  }

  /**
   * The rule `spare` also covers values that expired up to `lookBack` before a cut. The member may have extended such a
   * value, because the touch that shortened it had not arrived yet.
   */
  #sparingCollection(floorMax: number, lookBack: number): Collection {
    const written = this.#writtenUpTo()
    // A healthy member lowers the floor instead of adding a cut, since every change of a cut revisits all spared keys.
    const healthy = written.filter((cut) => cut >= floorMax)
    const floor = Math.min(floorMax, ...earlierBy(lookBack, healthy))
    const cuts = new Set([...this.#laggingSince(), ...earlierBy(lookBack, written)])
    return { floor, cuts: [...cuts].filter((cut) => cut < floor), slack: this.#slack }
  }

  /** The store collects single entries, which need no look-back unless one of them has been touched. */
  get #lookBackOfEntries(): number {
    return this.#context.state.store.touchedCount > 0 ? this.#slack : 0
  }

  /** The times up to which this node has the writes of each member and, by the rule `ended`, of previous runs. */
  #writtenUpTo(): readonly number[] {
    const { state, membership } = this.#context
    const runs = Array.from(membership.members.values(), ({ heartbeat }) => heartbeat.origin)
    const written = runs.map((run) => state.coverage.versionVector.get(run))
    return [...written, ...this.#raised(this.#cuts.ended.times())]
  }
}

function earlierBy(span: number, times: readonly number[]): number[] {
  return times.map((time) => Math.max(0, time - span))
}
