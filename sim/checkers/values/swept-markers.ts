/**
 * Part of I30, the rule `sweep`: once the nodes have converged, they remove every marker that deleted or expired a
 * value. If such markers remain at the end, the run continues until they are gone, and thus no entry is hidden any
 * more.
 */

import { unixMsFromHlc } from '../../../src/core/model/hybrid-clock.ts'
import type { Replica } from '../../../src/core/replica.ts'
import type { Value } from '../../../src/core/values/value.ts'
import { IDLE_FLUSH_MS } from '../../../src/host/disk/log-flushes.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { type Scene, serving } from '../../oracle/checker.ts'
import { freshIndex } from '../../oracle/fresh-index.ts'
import { SIM_EPOCH_MS } from '../../time/world.ts'

/** How long the upkeep may need to remove all that a value's markers hide, after convergence and its last change. */
const SWEPT_MS = 13_000
/**
 * How long a marker may remain after those removals are collected. The upkeep visits the value about every 3 s. It
 * notices the removals only at the next visit, and so may need two more visits afterwards.
 */
const VISITED_MS = 6_000
/** The last wait of a marker writes nothing, so the nodes turn idle. They need two flushes to confirm a stable time. */
const IDLE_WAIT_MS = 2 * IDLE_FLUSH_MS
/** A value may still expire while its delete marker waits, and then needs another sweep, ms. */
const AWAITED_MS_MAX = 3 * SWEPT_MS + IDLE_WAIT_MS

export class SweptMarkers {
  readonly #scene: Scene
  /** Key → when a node last held a removal of that value. */
  readonly #removalsMs = new Map<string, number>()
  /** The keys that have had markers ever since the end of the run. */
  readonly #awaited = new Set<string>()
  /** Awaited key → the latest timestamp of that value that was seen to lie in the future, Unix ms. */
  readonly #futureWritesMs = new Map<string, number>()
  #settledMs = 0
  #finishedMs = 0

  constructor(scene: Scene) {
    this.#scene = scene
  }

  get areAwaited(): boolean {
    return this.#awaited.size > 0
  }

  settled(): void {
    this.#settledMs = this.#scene.world.nowMs
  }

  finish(): void {
    const { valueLedger, world } = this.#scene
    this.#finishedMs = world.nowMs
    for (const key of valueLedger.keys) if (this.#markedAt(key).length > 0) this.#awaited.add(key)
  }

  /** Describes the first marker that should have been removed by now, if any. */
  sample(): string | undefined {
    const { valueLedger, nodes, world } = this.#scene
    for (const { replica } of serving(nodes))
      for (const key of valueLedger.keys)
        if (replica.values.families.endedRowOf(key) >= 0) this.#removalsMs.set(key, world.nowMs)
    for (const key of this.#awaited) {
      const marked = this.#markedAt(key)
      for (const { value } of marked) this.#recordFutureWrite(value)
      const overdue = marked.find(({ node, value }) => this.#isOverdue(node, value))
      const isExempt = overdue !== undefined && this.#isStampedAhead(overdue.value)
      if (overdue !== undefined && !isExempt)
        return `${overdue.node.name} still has a marker that has deleted or ended ${key}`
      if (marked.length === 0 || isExempt) this.#awaited.delete(key)
    }
    return undefined
  }

  /** The nodes at which a marker has deleted or ended this value. */
  #markedAt(key: string): readonly { readonly node: SimNode; readonly value: Value }[] {
    const read = ({ node, replica }: { node: SimNode; replica: Replica }) => ({
      node,
      value: freshIndex(replica, key, node.readMs()),
    })
    const values = Array.from(serving(this.#scene.nodes), read)
    return values.filter(({ value: { markers } }) => markers.hidingId !== '' || markers.deletedAt > 0)
  }

  #isOverdue(node: SimNode, value: Value): boolean {
    const { nowMs } = this.#scene.world
    if (nowMs - this.#finishedMs > AWAITED_MS_MAX) return true
    const removalMs = this.#removalsMs.get(value.key) ?? 0
    if (nowMs - this.#settledMs < SWEPT_MS || nowMs - removalMs < VISITED_MS) return false
    // A node over its backlog budget removes hidden entries early, so the marker's last wait may outlast those removals.
    return changedMsOf(value) <= node.readMs() - SWEPT_MS - VISITED_MS - IDLE_WAIT_MS
  }

  /** Whether a clock that was ahead wrote the value, and true time is not yet `SWEPT_MS` past that write. */
  #isStampedAhead(value: Value): boolean {
    const { world, ledger, nodes } = this.#scene
    const isRecent = (this.#futureWritesMs.get(value.key) ?? 0) > SIM_EPOCH_MS + world.nowMs - SWEPT_MS
    const hasClockJumped = nodes.some(({ clock }) => clock.aheadMostMs > SWEPT_MS)
    return ledger.exemptions.grant('markerAheadOfClocks', isRecent && hasClockJumped)
  }

  #recordFutureWrite(value: Value): void {
    const { world, ledger } = this.#scene
    // The version of the value leaves out hidden entries and their removals.
    const writes = [...ledger.keys].filter((key) => key.startsWith(value.prefix)).flatMap((key) => ledger.writesOf(key))
    const latestMs = Math.max(changedMsOf(value), ...writes.map(({ time }) => unixMsFromHlc(time)))
    if (latestMs > SIM_EPOCH_MS + world.nowMs) this.#futureWritesMs.set(value.key, latestMs)
  }
}

/** A marker waits until every member has the latest write of its value. Returns the time of that write, Unix ms. */
function changedMsOf({ markers, version }: Value): number {
  return unixMsFromHlc(Math.max(markers.end.at, version?.time ?? 0, ...markers.entries.map(({ time }) => time)))
}
