/**
 * I41: members catch up while clients keep writing, and a sender's memory does not grow with the length of a transfer.
 * If the link is too slow for that, both nodes report it. The checker applies to plans with `catchUpWithinMs` or
 * `slowLinkWithinMs`. It reads only version vectors and reports, so it does not depend on how the entries travel. I7
 * checks that the vectors are true.
 */

import { isCacheKey } from '../../../src/core/model/cache-keys.ts'
import { entrySize } from '../../../src/core/model/entry.ts'
import { type VectorEntries, VersionVector } from '../../../src/core/model/version-vector.ts'
import type { SlowLinkReport } from '../../../src/core/protocol/report.ts'
import type { Replica } from '../../../src/core/replica.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { Fault } from '../../faults/index.ts'
import { type Checker, serving } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'
import { isOperation, type Plan } from '../../plan/plan.ts'

/** A node has caught up if it has all writes that any node had this long ago. */
const LAG_MS_MAX = 3_000
/** The share of the memory limit that the manual allows for transfers. */
const TRANSFER_SHARE = 1 / 4
/** Up to this multiple of the limit, a transfer keeps two versions of a key. A cache evicts to stay below it. */
const TWO_VERSIONS_FACTOR = 9 / 8
/** Tolerance: a node checks its transfers only once per tick, and has a window of pieces in flight. */
const ONE_MORE_BYTES = 8_000
/** The maximum overhead of an entry beyond its key and value. */
const ENTRY_BYTES = 110

/** The union of the latest writes of all nodes at one moment. */
interface Frontier {
  readonly atMs: number
  readonly latestWrites: VectorEntries
}

export class CatchUp extends SceneChecker implements Checker {
  readonly id = 'I41'
  readonly rule =
    'a member catches up while clients keep writing, or both ends report that its link is slower than the writes, and its sender needs only bounded memory'
  readonly #reachableMs = outagesOf(this.scene.plan).reduce((ms, { atMs, forMs }) => Math.max(ms, atMs + forMs), 0)
  readonly #isTooSlow = this.scene.plan.slowLinkWithinMs !== undefined
  /** The links are fast enough, and no second fault interrupts the transfer. */
  readonly #isSteady = !this.#isTooSlow && outagesOf(this.scene.plan).length <= 1
  /** One for each sample, oldest first. */
  readonly #frontiers: Frontier[] = []

  sample(): void {
    const { plan, phase, nodes, world } = this.scene
    const withinMs = plan.catchUpWithinMs ?? plan.slowLinkWithinMs
    if (withinMs === undefined || phase !== 'chaos') return
    this.#recordFrontier()
    for (const { node, replica } of serving(nodes)) {
      this.#checkSenderMemory(node, replica)
      this.#checkCacheMakesRoom(node, replica)
    }
    const waitedMs = Math.round(world.nowMs - this.#reachableMs)
    if (waitedMs < 0) return
    for (const node of nodes) {
      if (this.#isSteady) this.#checkNoSlowLink(node)
      const shortfall = this.#shortfallOf(node)
      if (shortfall === undefined) continue
      if (waitedMs >= withinMs && this.#isTooSlow) this.#checkSlowLinkReports(node, shortfall)
      else if (waitedMs >= withinMs)
        throw this.broken(`${node.name} ${shortfall}, although all nodes have been reachable for ${waitedMs} ms`)
      world.say(`${this.id}: ${node.name} ${shortfall}; ${nodes.map(memoryText).join(', ')}`)
    }
  }

  #recordFrontier(): void {
    const all = new VersionVector()
    for (const { replica } of serving(this.scene.nodes)) all.union(replica.coverage.latestWrites.toEntries())
    this.#frontiers.push({ atMs: this.scene.world.nowMs, latestWrites: all.toEntries() })
  }

  /** Why the node has not caught up; `undefined` if it has. */
  #shortfallOf({ host, isServing }: SimNode): string | undefined {
    if (host === undefined) return 'is down'
    const { versionVector } = host.replica.coverage
    const isCovered = ({ latestWrites }: Frontier): boolean =>
      latestWrites.every(([origin, time]) => versionVector.covers({ origin, time }))
    const lagMs = Math.round(this.scene.world.nowMs - (this.#frontiers.findLast(isCovered)?.atMs ?? 0))
    if (lagMs > LAG_MS_MAX) return `is ${lagMs} ms behind`
    return isServing && host.unready === undefined ? undefined : 'is not ready'
  }

  #checkSlowLinkReports(node: SimNode, shortfall: string): void {
    const leadsHere = ({ to }: SlowLinkReport): boolean => to === node.name
    const senders = slowLinksOf(node)
      .filter(leadsHere)
      .map(({ from }) => this.nodeOf(from))
    if (!senders.some((sender) => slowLinksOf(sender).some(leadsHere)))
      throw this.broken(`${node.name} ${shortfall}, but it or its sender reports no slow link`)
  }

  #checkNoSlowLink(node: SimNode): void {
    const [report] = slowLinksOf(node)
    if (report !== undefined)
      throw this.broken(`${node.name} reports a link that is faster than the writes as slow: ${JSON.stringify(report)}`)
  }

  /**
   * A node reports the memory for sending and receiving as one sum. The receiving part is at most the size of the
   * writes that it does not cover yet, so the rest is used for sending.
   */
  #checkSenderMemory({ name }: SimNode, replica: Replica): void {
    const { usedBytes, transferBytes, limitBytes = Number.POSITIVE_INFINITY } = replica.memory.report
    // A node joins with a pull, whose responder sends its copies of overwritten entries first. They accumulate only if
    // the link is slower than the writes.
    const servesFastPull = this.#isSteady && this.scene.nodes.some(({ host }) => host?.replica.isJoining)
    // Then they may also use what the store leaves free, up to the bound of the rule `successor`.
    const mayFillStore = this.#isTooSlow && replica.options.evictPrefixes.length === 0
    const freeBytes = mayFillStore ? TWO_VERSIONS_FACTOR * limitBytes - usedBytes : 0
    const allowedBytes = (servesFastPull ? 0 : Math.max(TRANSFER_SHARE * limitBytes, freeBytes)) + ONE_MORE_BYTES
    if (transferBytes <= allowedBytes) return
    const paidBytes = servesFastPull ? 0 : bytesPaidByCache(replica)
    const senderBytes = transferBytes - this.#uncoveredBytes(replica) - paidBytes
    if (senderBytes > allowedBytes)
      throw this.broken(`${name} keeps at least ${senderBytes} bytes for its peers, and its limit is ${limitBytes}`)
  }

  /** The cache must shrink during a transfer, or else the keys outside it could no longer change atomically. */
  #checkCacheMakesRoom({ name }: SimNode, { memory, store }: Replica): void {
    const { usedBytes, transferBytes, limitBytes = Number.POSITIVE_INFINITY, evictPrefixes } = memory.report
    if (store.isApplying || usedBytes + transferBytes <= TWO_VERSIONS_FACTOR * limitBytes) return
    const cached = [...store.all()].filter(({ key }) => isCacheKey(evictPrefixes, key))
    const cachedBytes = cached.reduce((sum, { value }) => sum + (value?.length ?? 0), 0)
    if (cachedBytes > TRANSFER_SHARE * limitBytes)
      throw this.broken(`${name} uses ${usedBytes} + ${transferBytes} bytes, although it could evict ${cachedBytes}`)
  }

  #uncoveredBytes({ coverage }: Replica): number {
    const writes = [...this.scene.ledger.writes.values()].flat()
    const uncovered = writes.filter((write) => !coverage.versionVector.covers(write))
    return uncovered.reduce((sum, write) => sum + entrySize(write) + ENTRY_BYTES, 0)
  }
}

/** All faults apart from limits on the bandwidth. */
function outagesOf({ steps }: Plan): readonly Fault[] {
  return steps.filter((step): step is Fault => !isOperation(step) && step.kind !== 'bandwidth')
}

function slowLinksOf(node: SimNode | undefined): readonly SlowLinkReport[] {
  return node?.host?.replica.slowLinks.reports ?? []
}

function memoryText({ name, host }: SimNode): string {
  const { usedBytes = 0, transferBytes = 0 } = host?.replica.memory.report ?? {}
  return `${name} uses ${usedBytes} + ${transferBytes} bytes`
}

/** The rule `transfers`: the cache shrinks to fit one copy of the other keys per peer, however slow that peer is. */
function bytesPaidByCache({ options: { evictPrefixes }, store, linked }: Replica): number {
  if (evictPrefixes.length === 0) return 0
  const others = store.all().filter(({ key }) => !isCacheKey(evictPrefixes, key))
  return linked.size * others.reduce((sum, entry) => sum + entrySize(entry) + ENTRY_BYTES, 0)
}
