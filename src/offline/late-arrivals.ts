/**
 * Repairs lost updates caused by changes that arrive late. A node gives an old change a new timestamp, so the change
 * can overwrite a more recent write that this node had not received, for example during a partition. Once the node has
 * caught up, the device asks it for lost updates, reports both values to the application, and restores the other value
 * if it is the more recent one.
 */

import { compareVersions, type Version } from '../core/model/entry.ts'
import type { ConflictReport } from '../core/protocol/report.ts'
import type { ConnectedNode } from './connected-node.ts'
import { conflictOf, type LateArrival } from './storage/store-lines.ts'

/** The number of lost updates to request. A node does not keep more than this. */
const LOST_UPDATES_MAX = 1_000

export class LateArrivals {
  readonly #node: ConnectedNode
  #isAsking = false

  constructor(node: ConnectedNode) {
    this.#node = node
  }

  /** Checks all late arrivals, as soon as the node has received every write made up to now. */
  async ask(): Promise<void> {
    const node = this.#node
    const { admin, store, clock } = node.device
    if (this.#isAsking) return
    const arrivals = [...store.notes].filter(([, { kind }]) => kind === 'late')
    if (arrivals.length === 0) return
    this.#isAsking = true
    await node.freshAt(clock.monoMs())
    const asked = node.prefixes.map((prefix) => admin.conflicts({ ...node.options, prefix, limit: LOST_UPDATES_MAX }))
    // If a request fails, a later call retries it.
    const reports = (await Promise.all(asked).catch(() => undefined))?.flat()
    this.#isAsking = false
    if (reports === undefined) return
    for (const [id, arrival] of arrivals) {
      if (!store.notes.has(id)) continue
      for (const report of reports) this.#compare(arrival as LateArrival, report)
      store.removeNote(id)
    }
    await this.ask()
  }

  #compare(arrival: LateArrival, { key, lost, kept, isProbable }: ConflictReport): void {
    const isOurs = (side: Version): boolean => compareVersions(side, arrival.version) === 0
    if (key !== arrival.key || (!isOurs(lost) && !isOurs(kept))) return
    // This is no conflict: the user had seen the overwritten value, although the node had not.
    if (arrival.base !== undefined && compareVersions(lost, arrival.base) === 0) return
    // That value has lost to an earlier write, which the device has then replaced.
    if (isProbable === true && isOurs(kept) && lost.kind === 'live') return
    const other = isOurs(kept) ? lost : kept
    const theirs = other.value === undefined ? undefined : Uint8Array.fromBase64(other.value)
    const { writtenMs, expiresAt } = lost
    const isLater = writtenMs > arrival.madeMs && theirs !== undefined
    const isMine = isOurs(kept) && !(isLater && this.#restore(arrival, theirs, expiresAt))
    this.#node.device.store.addNote(conflictOf(key, arrival, theirs, isMine ? 'mine' : 'theirs'))
  }

  /** Restores an overwritten value, or returns false if the key has changed since. `expiresAt` is in cluster time. */
  #restore({ key, version }: LateArrival, value: Uint8Array, expiresAt: number | null): boolean {
    const { entries, store, time, write } = this.#node.device
    const held = entries.get(key)
    if (held === undefined || compareVersions(held, version) !== 0 || store.changes.has(key)) return false
    const ttl = expiresAt === null ? undefined : Math.round(expiresAt - time.nowMs)
    if (ttl !== undefined && ttl < 1) write(key, undefined, undefined)
    else write(key, value, ttl)
    return true
  }
}
