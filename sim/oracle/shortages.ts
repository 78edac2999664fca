/**
 * Finds the versions that may be visible before a version vector covers them, because a node lacked the memory to keep
 * two versions of their key. Either the requester of an exchange merged them before its commit, or the responder sent
 * them in place of older entries.
 */

import { isCacheKey } from '../../src/core/model/cache-keys.ts'
import { collectableFrom, type Entry, entrySize, type Version, valueVersionOf } from '../../src/core/model/entry.ts'
import { VersionVector } from '../../src/core/model/version-vector.ts'
import type { LogRecord } from '../../src/core/protocol/log-record.ts'
import type { Body } from '../../src/core/protocol/message.ts'
import type { Effect, Input } from '../../src/core/protocol/step.ts'
import type { Replica } from '../../src/core/replica.ts'
import { CopiedRemovals } from './copied-removals.ts'
import { versionKey } from './wiped-writes.ts'

/** Keys outside the cache are affected only above this multiple of the limit. */
const OTHER_KEYS_FACTOR = 1.125
/** The maximum overhead of an entry beyond its key and value. */
const ENTRY_BYTES_MAX = 150

/** The latest step at which memory was short, tracked separately for cache keys and for other keys. */
class LatestShortage {
  cache = -1
  other = -1

  note(shareOfLimit: number, step: number): void {
    if (shareOfLimit > 1) this.cache = step
    if (shareOfLimit > OTHER_KEYS_FACTOR) this.other = step
  }
}

/** An exchange that a process has answered, with the step and the version vector of its first request. */
interface Served {
  readonly isReconciliation: boolean
  readonly beganAt: number
  readonly seen: VersionVector
}

/** Tracks the memory shortages of one process. Time is measured in its steps. */
class Process {
  /** By the id of the exchange. */
  readonly served = new Map<number, Served>()
  /** The ids of the exchanges that it has committed as their requester. */
  readonly committed = new Set<number>()
  readonly #replica: Replica
  #step = 0
  readonly #betweenSteps = new LatestShortage()
  readonly #withinStep = new LatestShortage()
  /** The memory in use after the previous step. */
  #before = { storeBytes: 0, transferBytes: 0 }
  /**
   * Whether the node has reached its memory ceiling since it began its latest reconciliation. It then applies every
   * change that needs no additional memory.
   */
  #wasExhausted = false

  constructor(replica: Replica) {
    this.#replica = replica
  }

  stepped(input: Input, effects: readonly Effect[]): void {
    const { memory } = this.#replica
    const body = input.kind === 'message' ? input.message.body : undefined
    this.#step++
    this.#measure(effects)
    if (effects.some(beginsReconciliation)) this.#wasExhausted = false
    if (memory.isExhausted) this.#wasExhausted = true
    const begun = body && exchangeBegunBy(body)
    if (begun === undefined || this.served.has(begun)) return
    this.served.set(begun, { isReconciliation: body?.kind === 'cellsRequest', beganAt: this.#step, seen: this.seen() })
  }

  /** A copy of its current version vector. */
  seen(): VersionVector {
    return new VersionVector(this.#replica.coverage.versionVector.toEntries())
  }

  /** Whether it has committed a reconciliation with a snapshot of `responder` that covered this write. */
  hasReconciled(responder: Process, write: Version): boolean {
    const exchanges = [...this.committed].flatMap((id) => responder.served.get(id) ?? [])
    return exchanges.some(({ isReconciliation, seen }) => isReconciliation && seen.covers(write))
  }

  /** For a requester, which checks its memory once per message, before it changes anything. */
  isShortFor(key: string, since: number = this.#step): boolean {
    return this.#wasExhausted || this.#betweenSteps[this.#kindOf(key)] >= since
  }

  /**
   * For a responder, which checks its memory for each entry that it replaces. Eviction may end the shortage within the
   * same step.
   */
  wasShortFor(key: string, since: number): boolean {
    return this.isShortFor(key, since) || this.#withinStep[this.#kindOf(key)] >= since
  }

  #kindOf(key: string): 'cache' | 'other' {
    return isCacheKey(this.#replica.options.evictPrefixes, key) ? 'cache' : 'other'
  }

  #measure(effects: readonly Effect[]): void {
    const { store, memory } = this.#replica
    const limitBytes = memory.limits.smallest.bytes
    const before = this.#before
    const after = { storeBytes: store.memoryBytes, transferBytes: memory.transfers.usedBytes }
    this.#before = after
    this.#betweenSteps.note((after.storeBytes + after.transferBytes) / limitBytes, this.#step + 1)
    const changed = effects.flatMap((effect) => (effect.kind === 'notify' ? effect.entries : []))
    if (changed.length === 0) return
    const addedBytes = changed.reduce((bytes, entry) => bytes + entrySize(entry) + ENTRY_BYTES_MAX, 0)
    const peakBytes = before.storeBytes + addedBytes + Math.max(before.transferBytes, after.transferBytes)
    this.#withinStep.note(peakBytes / limitBytes, this.#step)
  }
}

/** A responder has collected the successor of an entry in its snapshot, and so reported the key as absent. */
interface Absence {
  readonly responder: Process
  /** The version vector of the snapshot. */
  readonly seen: VersionVector
  /** The responder's version vector when it replied. */
  readonly seenAtReply: VersionVector
  /** Whether the responder had removed the key ahead of a commit, so that its version vector lacks the cause. */
  readonly isRemovedAhead: boolean
  readonly floor: number
}

export class Shortages {
  /** Key → the nodes that removed its value, or replaced it with a collectable entry, before the exchange committed. */
  readonly removers: Map<string, Set<string>> = new Map()
  readonly #copiedRemovals = new CopiedRemovals(this.removers)
  /** Key hash in the reconciliation sketch → a written key with that hash. */
  readonly #keyOfHash = new Map<number, string>()
  /** Version → the nodes that have merged it ahead of a commit. */
  readonly #ahead = new Map<string, Set<string>>()
  readonly #absences = new Map<string, Absence[]>()
  readonly #processes = new WeakMap<Replica, Process>()

  excuses(version: Version): boolean {
    return this.#ahead.has(versionKey(version))
  }

  nodesAheadWith(version: Version): ReadonlySet<string> | undefined {
    return this.#ahead.get(versionKey(version))
  }

  /** Whether the node has removed the key ahead of a commit, or has copied the absence of `value` from one that did. */
  mayLack(node: string, key: string, value: Version): boolean {
    return this.removers.get(key)?.has(node) === true || this.#copiedRemovals.has(node, key, value)
  }

  /**
   * Whether a responder collected `death` during an exchange whose snapshot lacked the older `write`. The requester then
   * keeps that write, and may pass it on. `holder`, if given, must not have had the chance to drop it yet.
   */
  isCollectedDuringExchange(write: Version, death: Entry, holder?: Replica): boolean {
    const process = holder && this.#processes.get(holder)
    const absences = this.#absences.get(death.key) ?? []
    return absences.some((absence) => hidesDeath(absence, write, death) && !isRepaired(absence, write, process))
  }

  stepped(replica: Replica, input: Input, effects: readonly Effect[]): void {
    this.#followExchanges(replica, input, effects)
    // A transfer that ran short of memory keeps substituting newer entries even after the limit has been lifted.
    const hasHadLimit = Number.isFinite(replica.memory.limits.smallest.bytes) || this.#processes.has(replica)
    if (!hasHadLimit) return
    const process = this.#processes.getOrInsertComputed(replica, () => new Process(replica))
    process.stepped(input, effects)
    for (const effect of effects) {
      if (effect.kind === 'append' && effect.record.kind === 'write')
        for (const { key } of effect.record.entries) this.#keyOfHash.set(replica.store.summary.kOf(key), key)
      if (effect.kind === 'append') this.#logged(replica.options.name, process, effect.record)
      if (effect.kind === 'send') this.#sent(replica.options.name, effect.to, process, effect.message.body, input)
    }
  }

  /** A node needs no limit of its own to copy a removal. */
  #followExchanges(replica: Replica, input: Input, effects: readonly Effect[]): void {
    const begun = input.kind === 'message' ? exchangeBegunBy(input.message.body) : undefined
    if (begun !== undefined) this.#copiedRemovals.began(begun, replica.options.name)
    for (const effect of effects)
      if (effect.kind === 'append' && effect.record.kind === 'commit')
        this.#copiedRemovals.committed(effect.record.exchange, replica)
  }

  #logged(node: string, process: Process, record: LogRecord): void {
    if (record.kind === 'reconciled')
      for (const key of record.removed) if (process.isShortFor(key)) this.#recordRemoval([node], key)
    if (record.kind === 'commit' && record.exchange !== 0) process.committed.add(record.exchange)
    if (record.kind !== 'commit' || record.exchange !== 0) return
    for (const entry of record.entries) if (process.isShortFor(entry.key)) this.#recordAppliedAhead([node], entry)
  }

  #sent(node: string, peers: readonly string[], process: Process, body: Body, input: Input): void {
    if (body.kind !== 'piece' && body.kind !== 'successorsReply') return
    const served = process.served.get(body.exchange)
    if (served === undefined) return
    const wasShortFor = (key: string): boolean => process.wasShortFor(key, served.beganAt)
    // An entry that an earlier shortage has put ahead is the only one that the responder can send for its key.
    const mayBeAhead = (entry: Entry): boolean =>
      wasShortFor(entry.key) || this.nodesAheadWith(entry)?.has(node) === true
    for (const entry of body.entries)
      if (!served.seen.covers(entry) && mayBeAhead(entry)) this.#recordAppliedAhead(peers, entry)
    const request = input.kind === 'message' ? input.message.body : undefined
    if (body.kind === 'piece' || request?.kind !== 'entriesRequest') return
    const answered = request.keyHashes.slice(0, body.answered).flatMap((k) => this.#keyOfHash.get(k) ?? [])
    const absent = answered.filter((key) => !body.entries.some((entry) => entry.key === key))
    for (const key of absent.filter(wasShortFor)) {
      const isRemovedAhead = this.removers.get(key)?.has(node) === true
      const vectors = { seen: served.seen, seenAtReply: process.seen() }
      this.#recordRemoval(peers, key)
      this.#absences.getOrInsert(key, []).push({
        ...vectors,
        responder: process,
        isRemovedAhead,
        floor: body.floor,
      })
    }
  }

  #recordAppliedAhead(nodes: readonly string[], entry: Entry): void {
    for (const version of [entry, valueVersionOf(entry)])
      for (const node of nodes) this.#ahead.getOrInsertComputed(versionKey(version), () => new Set()).add(node)
    if (Number.isFinite(collectableFrom(entry))) this.#recordRemoval(nodes, entry.key)
  }

  #recordRemoval(nodes: readonly string[], key: string): void {
    for (const node of nodes) this.removers.getOrInsertComputed(key, () => new Set()).add(node)
  }
}

/** Whether the responder received and collected `death` after its snapshot, which lacked `write` too. */
function hidesDeath({ seen, seenAtReply, isRemovedAhead, floor }: Absence, write: Version, death: Entry): boolean {
  const lackedBoth = !seen.covers(write) && !seen.covers(death)
  const hadReceivedDeath = seenAtReply.covers(death) || isRemovedAhead
  return lackedBoth && hadReceivedDeath && collectableFrom(death) <= floor
}

/** A responder that has seen the write never accepts it again, and a later reconciliation with it removes the write. */
function isRepaired({ responder, seenAtReply }: Absence, write: Version, holder: Process | undefined): boolean {
  if (holder === undefined || !seenAtReply.covers(write)) return false
  return holder === responder || holder.hasReconciled(responder, write)
}

function beginsReconciliation(effect: Effect): boolean {
  const body = effect.kind === 'send' ? effect.message.body : undefined
  return body?.kind === 'cellsRequest' && body.from === 0
}

function exchangeBegunBy(body: Body): number | undefined {
  const isFirstPull = body.kind === 'pull' && body.nextPiece === 0
  const isFirstComparison = body.kind === 'cellsRequest' && body.from === 0
  return isFirstPull || isFirstComparison ? body.exchange : undefined
}
