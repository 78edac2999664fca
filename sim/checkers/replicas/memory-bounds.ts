/**
 * I33: a node stays within its memory limit. It accepts no new key above the smallest limit of the members, evicts only
 * cached keys, and keeps its transfers and the writes of its peers within their own bounds. A cache evicts values
 * instead of refusing a write, stays nearly full, and never evicts an agreed value.
 */

import { type Entry, entrySize } from '../../../src/core/model/entry.ts'
import { elementKeyOf, isHiddenKey, isShardKey, ownerOf } from '../../../src/core/model/hidden-key.ts'
import { isBatchKey, isRevisionKey } from '../../../src/core/model/history-key.ts'
import { unixMsFromHlc } from '../../../src/core/model/hybrid-clock.ts'
import { RESERVED_PREFIX } from '../../../src/core/model/key.ts'
import { nameOf } from '../../../src/core/model/origin.ts'
import { type Change, changeSize } from '../../../src/core/model/write-request.ts'
import type { Effect, Input, Now } from '../../../src/core/protocol/step.ts'
import type { Replica } from '../../../src/core/replica.ts'
import { LISTED_ROWS_MAX } from '../../../src/core/values/rows/families.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { AGREED_PREFIX } from '../../faults/node/agreed-calls.ts'
import type { Call } from '../../history/history.ts'
import { bytesOutsideCache, isCached, oldestCacheGarbageOf } from '../../oracle/cache-usage.ts'
import { type Checker, type Handles, isMerged, serving } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'
import { sharesWrongSecret } from '../../oracle/wrong-secret.ts'
import { isOperation } from '../../plan/plan.ts'
import { SIM_EPOCH_MS } from '../../time/world.ts'

/** Tolerance for all bounds: a node checks its transfers only once per tick, and one more message may arrive. */
const ONE_MORE_BYTES = 8_000
/** Staged entries may raise a node's memory use to this multiple of its limit. */
const TRANSFER_FACTOR = 1.25
/** The maximum overhead of an entry beyond its key and value. */
const ENTRY_BYTES = 110
/** An accepted write must not raise the memory used outside the cache above this multiple of the limit. */
const OVERSHOOT_FACTOR = 9 / 8
/** After a turn, a node that can evict values must be below this multiple of the limit, or must not have grown. */
const CACHE_FACTOR = 17 / 16
/** Evicting a large value writes a marker, which needs memory for an index before the elements are removed. */
const TURN_SLACK_BYTES = 3_000
/** The memory of the index of one merged value. */
const INDEX_BYTES = 2_500
/** A node neither evicts nor refuses a small write below this share of its limit. */
const NEARLY_FULL_SHARE = 0.9
/** A node evicts no live value while the remains of deleted values use more than this fraction of its limit. */
const REMAINS_SHARE = 1 / 4
/** Revisions give way to data, up to this share of the limit. Each has this overhead. */
const HISTORY_SHARE = 3 / 16
const REVISION_BYTES = 132
/** These faults drop single messages, so that a node may learn of a limit only when it is repeated. */
const LOSSY: ReadonlySet<string> = new Set(['loss', 'corrupt'])
/** A node repeats the limits to one of its peers after 20 heartbeats, which take at most this long. */
const REPEAT_MS = 26_000
/** Faults that cannot make the nodes' data diverge. */
const SINGLE_HISTORY: ReadonlySet<string> = new Set(['crash', 'slow'])

type Write = Extract<Input, { kind: 'write' | 'agree' }>

/** The state of a node just before it handles a write. */
interface BeforeWrite {
  /** At the limit, the memory outside the cache; below it, all memory. */
  readonly bytes: number
  readonly limitBytes: number
  readonly isApplying: boolean
  /** Whether the write deletes more bytes of values than it puts. */
  readonly isExchange: boolean
  /** The keys and elements that the write would add to the store. */
  readonly newKeys: readonly string[]
}

export class MemoryBounds extends SceneChecker implements Checker {
  readonly id = 'I33'
  readonly rule =
    'a node accepts no new key above the smallest memory limit of the members, evicts only cached keys, and bounds its transfers'
  readonly #memory = this.scene.plan.memory
  readonly #hasLimits = this.#memory?.limitsBytes.some((bytes) => bytes > 0) === true
  /** Without limits in the plan the checker needs no steps; with them it needs all. */
  readonly handles: Handles | undefined = this.#hasLimits ? undefined : {}
  /** The first fault after which nodes may accept writes without knowing of each other's. */
  readonly #split = this.scene.plan.steps.find((step) => !isOperation(step) && !SINGLE_HISTORY.has(step.kind))
  readonly #beforeWrites = new WeakMap<Input, BeforeWrite>()
  /** The memory use of each process before the first write of its current turn. */
  readonly #bytesBeforeTurn = new WeakMap<Replica, number>()
  /** The latest process of each node, even if it has stopped. */
  readonly #replicas = new Map<SimNode, Replica>()
  readonly #deletedByClients = new Set<string>()
  /** The peak size of the data on any node. */
  #dataBytesMax = 0
  /** The peak size of the union of all nodes' data. It is computed only when a node exceeds the simpler bound. */
  #mergedBytesMax = 0
  /** The forced indexes that each process had when it was last below its ceiling. */
  readonly #indexesBelowCeiling = new WeakMap<Replica, readonly object[]>()
  /** Set while a node lacks the smallest limit: the time by which every peer has repeated it. */
  #repeatedMs: number | undefined

  replayed(node: SimNode): void {
    if (!this.#hasLimits || node.host === undefined) return
    if (!this.#replicas.has(node)) node.beforeStep((input) => this.#beforeStep(node, input))
    this.#replicas.set(node, node.host.replica)
  }

  stepped(node: SimNode, _now: Now, input: Input, effects: readonly Effect[]): void {
    const replica = node.host?.replica
    if (replica === undefined) return
    const tombstones = ownTombstonesIn(effects, replica)
    if (input.kind === 'write' || input.kind === 'agree') {
      for (const { kind, key } of input.changes)
        if (kind === 'delete' && input.kind === 'write') this.#deletedByClients.add(key)
      if (isAdmitted(input, effects)) this.#checkAdmission(node, replica, input)
      if (isRefusedForMemory(input, effects)) this.#checkRefusal(node, replica, input)
    }
    if (input.kind === 'turn') this.#checkRoomMade(node, replica)
    this.#checkEvictions(node, replica, tombstones)
    this.#checkCeiling(node, replica)
    this.#checkTransfers(node, replica)
  }

  ended({ code, node: name }: Call): void {
    if (code === 'ERR_MEMORY_FULL' && !this.#hasLimits)
      throw this.broken(`${name} refuses a write, but no member has a limit`)
  }

  sample(): void {
    const replicas = [...serving(this.scene.nodes)]
    const sizes = replicas.map(({ replica: { store } }) => (store.isApplying ? 0 : store.memoryBytes))
    this.#dataBytesMax = Math.max(this.#dataBytesMax, ...sizes)
    if (this.#repeatedMs !== undefined) this.#checkLimits(this.#repeatedMs)
  }

  settled(nodes: readonly SimNode[]): void {
    const { phase, plan, world } = this.scene
    if (phase !== 'whole') return
    const wasLossy = plan.steps.some(({ kind }) => LOSSY.has(kind))
    this.#checkLimits(world.nowMs + (wasLossy ? (nodes.length - 1) * REPEAT_MS : 0))
  }

  isUndecided(): boolean {
    return this.#repeatedMs !== undefined
  }

  #checkLimits(repeatedMs: number): void {
    const { nodes, world } = this.scene
    this.#repeatedMs = undefined
    const limits = nodes.map(({ memoryBytesMax }) => memoryBytesMax || Number.POSITIVE_INFINITY)
    const members = new Set(nodes.map(({ name }) => name))
    for (const { node, replica } of serving(nodes)) {
      const { bytes } = replica.memory.limits.smallest
      const least = Math.min(...limits.filter((_, at) => mustApplyLimit(nodes[at])))
      const hasOtherMembers = [...replica.members.values()].some(({ name }) => !members.has(name))
      const isTooLow = bytes < Math.min(...limits) && !hasOtherMembers
      if (bytes > least) this.#repeatedMs = repeatedMs
      if (isTooLow || (bytes > least && world.nowMs >= repeatedMs))
        throw this.broken(`${node.name} applies the limit ${bytes}, but the smallest of the members is ${least}`)
    }
  }

  #beforeStep(node: SimNode, input: Input): void {
    const { host } = node
    if (host === undefined || (input.kind !== 'write' && input.kind !== 'agree')) return
    const { store, memory } = host.replica
    const newKeys = input.changes.flatMap(storedKeysOf).filter((key) => store.held(key)?.kind !== 'live')
    // New nodes that reach only each other announce no limit, but must keep to their own.
    const isApart = node.memoryBytesMax > 0 && sharesWrongSecret(node, this.scene)
    const limitBytes = Math.min(memory.limits.smallest.bytes, isApart ? node.memoryBytesMax : Number.POSITIVE_INFINITY)
    const bytes = store.memoryBytes < limitBytes ? store.memoryBytes : fixedBytesOf(host.replica)
    const isExchange = input.changes.reduce((sum, change) => sum + addedValueBytes(change, store), 0) < 0
    this.#beforeWrites.set(input, { bytes, limitBytes, isExchange, isApplying: store.isApplying, newKeys })
    // A node whose clock is ahead refuses the write. It can still grow by replication, which only a ceiling bounds.
    const mayAccept = host.replica.clockSkewDetector.state !== 'ahead'
    if (mayAccept && !host.replica.isTurnOpen) this.#bytesBeforeTurn.set(host.replica, store.memoryBytes)
  }

  #checkAdmission({ name }: SimNode, replica: Replica, input: Write): void {
    const { store } = replica
    const before = this.#beforeWrites.get(input)
    if (before === undefined) return
    // An agreed call writes in a later step. A plain write adds no key if it is a retry of an earlier one.
    const added = before.newKeys.find((key) => input.kind === 'agree' || store.held(key)?.kind === 'live')
    if (added === undefined || before.isExchange) return
    if (Math.max(before.bytes, store.memoryBytes) < before.limitBytes) return
    const bytesAfter = fixedBytesOf(replica)
    if (!before.isApplying && bytesAfter > OVERSHOOT_FACTOR * before.limitBytes + ONE_MORE_BYTES)
      throw this.broken(
        `${name} accepts a write that takes it to ${bytesAfter} bytes; its limit is ${before.limitBytes}`,
      )
    // A cache evicts just before the write, which also frees indexes and other garbage.
    const admittedBytes = bytesAfter - writtenBytesOf(input)
    const bytes = replica.options.evictPrefixes.length > 0 ? Math.min(before.bytes, admittedBytes) : before.bytes
    if (bytes < before.limitBytes) return
    if (this.isExempt('admissionDuringMerge', before.isApplying)) return
    throw this.broken(
      `${name} accepts the new key ${added} with ${bytes} bytes in use, and its limit is ${before.limitBytes}`,
    )
  }

  #checkRefusal({ name }: SimNode, replica: Replica, input: Write): void {
    const { transferBytes, limitBytes = 0 } = replica.memory.report
    const bytes = fixedBytesOf(replica) + writtenBytesOf(input)
    if (bytes >= NEARLY_FULL_SHARE * limitBytes || bytes + transferBytes >= TRANSFER_FACTOR * limitBytes) return
    // The rule `clocks` forbids a floor in the future, even if such garbage fills the node.
    const { cacheGarbageBytes } = replica.store
    const aheadMs = unixMsFromHlc(oldestCacheGarbageOf(replica)) - SIM_EPOCH_MS - this.scene.world.nowMs
    const isFarAhead = Number.isFinite(aheadMs) && aheadMs > replica.options.maxClockSkewMs / 2
    const fillsNode = cacheGarbageBytes > limitBytes / 4 || bytes + cacheGarbageBytes >= NEARLY_FULL_SHARE * limitBytes
    if (this.isExempt('garbageBehindWrongClock', isFarAhead && fillsNode)) return
    throw this.broken(`${name} refuses a write with ${bytes} bytes outside its cache; its limit is ${limitBytes}`)
  }

  /** A cache accepts writes above its limit, so it must evict enough to compensate by the end of the turn. */
  #checkRoomMade({ name }: SimNode, replica: Replica): void {
    const { store, memory } = replica
    const limitBytes = memory.limits.smallest.bytes
    const bytesBefore = this.#bytesBeforeTurn.get(replica) ?? Number.POSITIVE_INFINITY
    this.#bytesBeforeTurn.delete(replica)
    if (store.memoryBytes <= Math.max(bytesBefore, CACHE_FACTOR * limitBytes + TURN_SLACK_BYTES)) return
    if (bytesOutsideCache(replica) >= NEARLY_FULL_SHARE * limitBytes) return
    if (this.isExempt('admissionDuringMerge', store.isApplying)) return
    throw this.broken(`the cache of ${name} grows to ${store.memoryBytes} bytes, and its limit is ${limitBytes}`)
  }

  #checkEvictions({ name }: SimNode, replica: Replica, tombstones: readonly Entry[]): void {
    const prefixes = this.#memory?.evictPrefixes ?? []
    for (const tombstone of tombstones) {
      const key = isHiddenKey(tombstone.key) ? ownerOf(tombstone.key) : tombstone.key
      const isAgreedKey = key.startsWith(AGREED_PREFIX)
      // I49 checks the dropping of revisions, and I32 finds a batch whose entries were deleted too early.
      if (this.#deletedByClients.has(key) || isRevisionKey(tombstone.key) || isBatchKey(tombstone.key)) continue
      if (isAgreedKey && isCached(prefixes, tombstone)) throw this.broken(`${name} evicts the agreed value ${key}`)
      // Agreed calls and the upkeep of merged values write tombstones of their own. I32 and I30 find a wrong one.
      if (isAgreedKey || isMerged(this.scene, key)) continue
      if (!isCached(prefixes, tombstone))
        throw this.broken(`${name} deletes ${key}, which no client has deleted and which is no key of a cache`)
      const { usedBytes, transferBytes, limitBytes = 0 } = replica.memory.report
      const keptBytes = usedBytes - replica.store.cacheGarbageBytes
      if (keptBytes + transferBytes + ONE_MORE_BYTES < NEARLY_FULL_SHARE * limitBytes)
        throw this.broken(`${name} evicts ${key} down to ${keptBytes} bytes, and its limit is ${limitBytes}`)
      this.#checkRemains(name, replica, key)
    }
  }

  #checkRemains(name: string, { store, values, memory, options }: Replica, evictedKey: string): void {
    if (!values.families.hasEverHeld) return
    const bytesMax = REMAINS_SHARE * memory.limits.smallest.bytes + ONE_MORE_BYTES
    const shards = store.all().filter((entry) => isLastingShard(entry) && isCached(options.evictPrefixes, entry))
    const onceDeleted = shards.filter(({ key }) => this.#deletedByClients.has(ownerOf(key)))
    if (memoryBytesOf(onceDeleted) <= bytesMax) return
    const bytes = memoryBytesOf(onceDeleted.filter(({ key }) => values.at(ownerOf(key)).type === undefined))
    if (bytes > bytesMax) throw this.broken(`${name} evicts ${evictedKey}, but keeps ${bytes} bytes of deleted values`)
  }

  #checkCeiling({ name, memoryBytesMax }: SimNode, replica: Replica): void {
    const ceilingBytes = this.#memory?.ceilingBytes
    // Lifting the limit also removes the ceiling.
    if (ceilingBytes === undefined || memoryBytesMax === 0) return
    const { usedBytes, transferBytes } = replica.memory.report
    if (usedBytes + transferBytes <= ceilingBytes) this.#indexesBelowCeiling.set(replica, forcedIndexesOf(replica))
    const excessBytes = usedBytes + transferBytes - ceilingBytes - ONE_MORE_BYTES
    if (excessBytes <= 0) return
    const former = this.#indexesBelowCeiling.get(replica) ?? []
    const added = forcedIndexesOf(replica).filter((index) => !former.includes(index))
    if (this.isExempt('indexOfForcedMarker', excessBytes <= INDEX_BYTES * added.length)) return
    throw this.broken(
      `${name} uses ${usedBytes} bytes and ${transferBytes} for transfers, and its ceiling is ${ceilingBytes}`,
    )
  }

  #checkTransfers({ name }: SimNode, replica: Replica): void {
    const { usedBytes, transferBytes, limitBytes = Number.POSITIVE_INFINITY } = replica.memory.report
    const fitsBeside = (dataBytes: number): boolean =>
      usedBytes + transferBytes <= TRANSFER_FACTOR * Math.max(limitBytes, dataBytes) + ONE_MORE_BYTES
    if (fitsBeside(this.#dataBytesMax)) return
    const mayBeSplit = this.#split !== undefined && this.#split.atMs <= this.scene.world.nowMs
    if (!fitsBeside(this.#mergedBytesMax)) this.#mergedBytesMax = Math.max(this.#mergedBytesMax, this.#mergedBytes())
    if (this.isExempt('dataOfBothSides', mayBeSplit && fitsBeside(this.#mergedBytesMax))) return
    throw this.broken(
      `${name} uses ${usedBytes} bytes and ${transferBytes} for transfers, and its limit is ${limitBytes}`,
    )
  }

  /** The memory that one store would need for the largest entry of each key on any node, and for their indexes. */
  #mergedBytes(): number {
    const sizes = new Map<string, number>()
    let indexes = 0
    for (const { store, values } of this.#replicas.values()) {
      for (const entry of store.all()) sizes.set(entry.key, Math.max(entrySize(entry), sizes.get(entry.key) ?? 0))
      indexes = Math.max(indexes, [...values.families.indexed()].length)
    }
    return [...sizes.values()].reduce((sum, size) => sum + size + ENTRY_BYTES, INDEX_BYTES * indexes)
  }
}

/** The memory that neither eviction nor the history gives up. */
function fixedBytesOf(replica: Replica): number {
  if (!replica.values.families.hasEverHeld) return bytesOutsideCache(replica)
  const revisions = replica.store.all().filter(({ key }) => isRevisionKey(key))
  const historyBytes = revisions.reduce((sum, entry) => sum + entrySize(entry) + REVISION_BYTES, 0)
  return bytesOutsideCache(replica) - Math.min(historyBytes, HISTORY_SHARE * replica.memory.limits.smallest.bytes)
}

/**
 * The small values that have an index because this node has written a marker for them. Some plans force that
 * with a low `smallValueEntriesMax`, which users cannot set.
 */
function forcedIndexesOf({ values, store, options }: Replica): readonly object[] {
  if (options.smallValueEntriesMax >= LISTED_ROWS_MAX) return []
  const isOwn = (row: number): boolean => nameOf(store.records.borrowAt(row).origin) === options.name
  const small = [...values.families.indexed()].filter(({ rows }) => rows.size <= LISTED_ROWS_MAX)
  return small.filter(({ markers }) => markers.some(isOwn))
}

/** A node that was already serving when it joined its cluster does not apply a limit below the size of the data. */
function mustApplyLimit(node: SimNode | undefined): boolean {
  if (node?.isServing !== true || node.host === undefined) return false
  const { memory, store } = node.host.replica
  return !memory.limits.isHeldBack || store.memoryBytes - store.backlogBytes <= node.memoryBytesMax
}

/** The key in the store to which a change puts a value. The cluster's own keys have a reserve beyond the limit. */
function storedKeysOf(change: Change): readonly string[] {
  if (change.key.startsWith(RESERVED_PREFIX)) return []
  if (change.kind === 'putElement') return [elementKeyOf(change.key, change.element)]
  return change.kind === 'put' ? [change.key] : []
}

function isLastingShard({ kind, key, expiresAt }: Entry): boolean {
  return kind === 'live' && expiresAt === undefined && isHiddenKey(key) && isShardKey(key)
}

function memoryBytesOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, entry) => sum + ENTRY_BYTES + entrySize(entry), 0)
}

function writtenBytesOf({ changes }: Write): number {
  return changes.reduce((sum, change) => sum + ENTRY_BYTES + changeSize(change), 0)
}

function addedValueBytes(change: Change, store: Replica['store']): number {
  if (change.kind === 'delete') return -(store.held(change.key)?.value?.length ?? 0)
  return changeSize(change) - change.key.length
}

function isRefusedForMemory({ op }: Write, effects: readonly Effect[]): boolean {
  return effects.some((effect) => effect.kind === 'refuse' && effect.op === op && effect.code === 'ERR_MEMORY_FULL')
}

function isAdmitted({ op }: Write, effects: readonly Effect[]): boolean {
  return !effects.some((effect) => effect.kind === 'refuse' && effect.op === op)
}

function ownTombstonesIn(effects: readonly Effect[], { origin }: Replica): readonly Entry[] {
  const tombstones: Entry[] = []
  for (const effect of effects) {
    if (effect.kind !== 'append' || effect.record.kind !== 'write' || effect.record.origin !== origin) continue
    for (const entry of effect.record.entries) if (entry.kind === 'tombstone') tombstones.push(entry)
  }
  return tombstones
}
