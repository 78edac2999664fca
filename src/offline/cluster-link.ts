/**
 * Connects a mirror to its cluster. For each new connection, it verifies that the node belongs to the same cluster as
 * the store, and then starts the watch and the sender. It also tracks the two situations that the application must
 * resolve with `adopt`: a different cluster, and entries that the cluster has lost.
 */

import { HearsayError } from '../core/errors.ts'
import { hasCommon } from '../core/lifecycle/cluster-identity.ts'
import type { Entry } from '../core/model/entry.ts'
import { unixMsFromHlc } from '../core/model/hybrid-clock.ts'
import { madeAtOf } from '../core/model/late-write.ts'
import type { OriginId } from '../core/model/origin.ts'
import { baseOf, rebased } from './change.ts'
import { ChangeSender } from './change-sender.ts'
import type { WaitingValue } from './conflicts.ts'
import { ConnectedNode } from './connected-node.ts'
import type { DeviceParts } from './device-parts.ts'
import { LateArrivals } from './late-arrivals.ts'
import { NodeWatch } from './node-watch.ts'
import type { EntriesRecord } from './storage/device-storage.ts'

/** How long old changes wait for a node to catch up. The wait accumulates across short-lived connections. */
const PATIENCE_MS = 7_000
const PATIENCE_MS_MIN = 2_000
/** The size limit for values until a node has reported its own. */
const VALUE_BYTES_MAX: number = 1024 * 1024
const ADOPT = "adopt('mine') sends what the device has, adopt('theirs') drops it"

export class ClusterLink {
  valueBytesMax: number = VALUE_BYTES_MAX
  readonly #device: DeviceParts
  #isAdopting = false
  #node: ConnectedNode | undefined
  /** Exists while the mirror is connected to a node of the store's own cluster. */
  #session: { watch: NodeWatch; sender: ChangeSender; lateArrivals: LateArrivals } | undefined
  /** Identifies the cluster from which the entries in memory came. */
  #founders: readonly OriginId[] = []
  /** Set if the most recent node belonged to a different cluster. */
  #otherCluster: { readonly error: HearsayError; readonly founders: readonly OriginId[] } | undefined
  #lostError: HearsayError | undefined
  #patienceMs = PATIENCE_MS
  /** The Unix time at which the entries were last up to date. */
  #savedMs: number | undefined

  constructor(device: DeviceParts) {
    this.#device = device
  }

  /** Whether the mirror is connected to a node of the store's own cluster. */
  get isConnected(): boolean {
    return this.#session !== undefined
  }

  get isCurrent(): boolean {
    return this.#session?.watch.state === 'current'
  }

  get ageMs(): number {
    const { entries, clock } = this.#device
    if (entries.isFull) return Number.POSITIVE_INFINITY
    if (this.#session?.watch.state === 'current') return this.#session.watch.ageMs
    const ageMs = clock.wallMs() - (this.#savedMs ?? Number.NEGATIVE_INFINITY)
    // The device's clock was set back, so the age is unknown.
    return ageMs < 0 ? Number.POSITIVE_INFINITY : ageMs
  }

  /** The Unix time up to which the entries are known to be complete. */
  #completeUntilMs(): number | undefined {
    const watch = this.#session?.watch
    return watch?.state === 'current' ? this.#device.clock.wallMs() - Math.ceil(watch.ageMs) : this.#savedMs
  }

  get error(): HearsayError | undefined {
    return this.#otherCluster?.error ?? (this.#lostEntries().length > 0 ? this.#lostError : undefined)
  }

  /** The likely reason why the mirror cannot sync. */
  get obstacle(): HearsayError | undefined {
    return this.#device.link.refusal ?? this.#device.faults.send ?? this.#session?.watch.error
  }

  start(): void {
    this.#device.link.observers.add(this)
    this.changed()
  }

  stop(): void {
    this.#device.link.observers.delete(this)
    this.#disconnect()
  }

  isIdle(): boolean {
    const { store, entries, streams, isAwaited } = this.#device
    if (store.changes.size + streams > 0 || isAwaited()) return false
    return entries.isFull || (entries.position.cursor !== undefined && entries.position.progress === undefined)
  }

  advance(): void {
    this.#session?.sender.wake()
    void this.#session?.watch.findLost()
    if (this.#device.isKeeper() && this.isCurrent) void this.#session?.lateArrivals.ask()
    this.#reportLost()
    const { error } = this
    if (error !== undefined && !this.#isAdopting && (this.#device.isKeeper() || this.#device.isAwaited()))
      this.#device.conflicts.reportWithheld(this.#withheldValues(), error)
  }

  syncOutcome(): HearsayError | undefined | 'waiting' {
    const { store, conflicts } = this.#device
    const isOther = this.#otherCluster !== undefined && this.#node !== undefined
    const { error, searches = 0 } = this.#session?.watch ?? {}
    if (conflicts.waiting + searches > 0 || this.#isAdopting || store.isSaving || (store.changes.size > 0 && !isOther))
      return 'waiting'
    if (error?.code === 'ERR_NOT_ALLOWED' || error?.code === 'ERR_OVERLOADED') return error
    if (!isOther && !this.isCurrent) return 'waiting'
    return this.error && (conflicts.hasHandled(this.#withheldValues()) ? undefined : this.error)
  }

  /** The values that are withheld from the cluster until the application calls `adopt`. */
  #withheldValues(): readonly WaitingValue[] {
    if (this.#otherCluster !== undefined)
      return [...this.#device.store.changes].map(([key, { id, value }]) => ({ id, key, value }))
    return this.#lostEntries().map(({ key, time, value }) => ({ id: `${time} ${key}`, key, value }))
  }

  /** Reads a key from the node, if the mirror is connected. */
  async fetch(key: string): Promise<void> {
    if (this.isConnected) await this.#node?.fetch(key)
  }

  /** Merges entries that another tab has received. */
  merge(entries: readonly Entry[]): void {
    if (this.#otherCluster === undefined) for (const entry of entries) this.#device.entries.merge(entry)
  }

  takeRecord(isWhole: boolean, isLast: boolean): EntriesRecord | undefined {
    const { entries, time, isKeeper } = this.#device
    entries.mustSaveAll ||= isWhole
    if (!isKeeper() || entries.isFull) return undefined
    const savedMs = this.#completeUntilMs()
    return entries.takeRecord({ savedMs, behindMs: time.behindMs, valueBytesMax: this.valueBytesMax }, isLast)
  }

  async adopt(kept: 'mine' | 'theirs'): Promise<void> {
    const { store, entries } = this.#device
    const other = this.#otherCluster
    if (this.#isAdopting) return
    this.#isAdopting = true
    for (const [key, change] of other ? [...store.changes] : []) {
      if (kept === 'mine') store.edit(key, () => rebased(change, undefined))
      else store.settle(key, change, undefined)
    }
    const lost = [...entries.lost]
    for (const entry of kept === 'theirs' ? [] : other ? entries.all() : this.#lostEntries())
      if (!store.changes.has(entry.key)) this.#sendAgain(entry, other === undefined)
    // Until the changes are saved, the entries are the only copy.
    const error = await store.save()
    this.#isAdopting = false
    if (error !== undefined && store.isLoaded && kept === 'mine') throw error
    if (other === undefined) this.discardLost(lost)
    else {
      store.setFounders(other.founders)
      this.#restart([])
    }
  }

  discardLost(lost: Iterable<Entry> = this.#device.entries.lost): void {
    for (const entry of lost) this.#device.entries.discard(entry)
    this.#device.entries.releaseRevived()
  }

  /**
   * Converts an entry into a change. `isKnown` means that it came from this cluster, so it serves as the change's base.
   */
  #sendAgain(entry: Entry, isKnown: boolean): void {
    const { key, value, expiresAt } = entry
    const { store } = this.#device
    const behindMs = this.#device.time.behindMs ?? 0
    const times = {
      behindMs,
      madeMs: unixMsFromHlc(madeAtOf(entry)) - behindMs,
      expiresAt: expiresAt && expiresAt - behindMs,
    }
    const base = isKnown ? baseOf(entry) : undefined
    if (isKnown || value !== undefined) store.put(key, { ...store.stamp(), ...times, value, base, sent: [] })
  }

  /**
   * Called after the storage was read. It may have opened late, or another tab may have adopted a different cluster.
   */
  loaded(records: readonly EntriesRecord[] | undefined): void {
    const { store, entries } = this.#device
    const founders = store.founders ?? []
    const isOther = founders.length > 0 && this.#founders.length > 0 && !hasCommon(founders, this.#founders)
    // A store of format 1 does not identify its cluster.
    const received = isOther || (founders.length === 0 && records?.length) ? [] : records && entries.all()
    if (received !== undefined) this.#restart(records ?? [])
    else if (this.#founders.length === 0) this.#founders = founders
    for (const entry of received ?? []) entries.merge(entry)
    for (const [key, { isDraft }] of store.changes)
      if (isDraft) store.edit(key, (draft) => ({ ...rebased(draft, entries.get(key)), isDraft: false }))
  }

  /** Restarts the mirror from these records, for the cluster that is recorded in the store. */
  #restart(records: readonly EntriesRecord[]): void {
    const { store, entries, time } = this.#device
    const contact = records.at(-1)?.contact
    this.#disconnect()
    // A new store belongs to the cluster that the mirror has connected to in the meantime.
    this.#founders = store.founders ?? (contact ? [] : this.#founders)
    this.#otherCluster = undefined
    this.#savedMs = contact?.savedMs
    time.restore(contact?.behindMs)
    this.valueBytesMax = contact?.valueBytesMax ?? this.valueBytesMax
    entries.restore(records)
    this.changed()
  }

  /** Called when the connection changes, or its node reports different founders. */
  changed(): void {
    const { node: hello, status, observers } = this.#device.link
    this.#device.store.retries = status !== 'closed'
    if (!observers.has(this) || (hello === this.#node?.hello && this.#otherCluster === undefined)) return
    this.#disconnect()
    if (hello === undefined) return
    this.#node = new ConnectedNode(hello, this.#device)
    // If the node cannot respond, the client fails over, and the next node is verified.
    this.#verifyCluster(this.#node).catch(() => {})
  }

  async #verifyCluster(node: ConnectedNode): Promise<void> {
    const { store, entries } = this.#device
    // Another tab may have recorded a cluster since this tab read the store.
    if (this.#founders.length === 0 && store.error === undefined) await store.read()
    const runs = entries.position.cursor?.latestWrites.map(([origin]) => origin) ?? []
    const isOwn = await node.belongsTo(this.#founders, runs)
    if (node.isOver) return
    // The rule `oneCluster`: the device neither sends to nor watches a different cluster.
    if (isOwn) this.#startSession(node)
    else this.#noteWrongCluster(node)
    this.#device.moved()
  }

  #disconnect(): void {
    if (this.#node === undefined) return
    this.#savedMs = this.#completeUntilMs()
    const lastedMs = this.#node.ageMs
    this.#patienceMs = lastedMs >= PATIENCE_MS ? PATIENCE_MS : Math.max(PATIENCE_MS_MIN, this.#patienceMs - lastedMs)
    this.#session?.watch.stop()
    this.#node.end()
    this.#node = this.#session = undefined
  }

  #noteWrongCluster({ founders, hello }: ConnectedNode): void {
    const why = `the store of the device belongs to another cluster than node ${hello.name}: ${ADOPT}`
    const error = this.#otherCluster?.error ?? new HearsayError('ERR_WRONG_CLUSTER', why)
    if (this.#otherCluster === undefined) this.#device.conflicts.report(error)
    this.#otherCluster = { error, founders }
  }

  #startSession(node: ConnectedNode): void {
    const { store } = this.#device
    this.#otherCluster = undefined
    this.valueBytesMax = node.hello.valueBytesMax
    if (node.founders.length > 0) this.#founders = node.founders
    if (store.founders?.join() !== this.#founders.join()) store.setFounders(this.#founders)
    const watch = new NodeWatch(node)
    const sender = new ChangeSender(node, watch, this.#patienceMs)
    this.#session = { watch, sender, lateArrivals: new LateArrivals(node) }
  }

  #reportLost(): void {
    const { entries, conflicts } = this.#device
    for (const entry of entries.lost) if (entries.get(entry.key) !== entry) entries.lost.delete(entry)
    const [first] = this.#lostEntries()
    if (first === undefined) this.#lostError = undefined
    else if (this.#lostError === undefined) {
      const why = `the cluster has lost writes that this device has, such as that of "${first.key}": ${ADOPT}`
      this.#lostError = new HearsayError('ERR_BEHIND', why)
      conflicts.report(this.#lostError)
    }
  }

  #lostEntries(): readonly Entry[] {
    return [...this.#device.entries.lost].filter((entry) => this.#device.entries.isUnconfirmed(entry))
  }
}
