/**
 * I41: members catch up while clients keep writing, and a sender's memory does not grow with the length of a transfer.
 * It applies to plans with `catchUpWithinMs`. It reads only version vectors and reports, so it does not depend on how
 * the entries travel. I7 checks that the vectors are true.
 */

import { entrySize } from '../../../src/core/model/entry.ts'
import { type VectorEntries, VersionVector } from '../../../src/core/model/version-vector.ts'
import type { Replica } from '../../../src/core/replica.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { type Checker, serving } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'
import { isOperation, type Plan } from '../../plan/plan.ts'

/** A node has caught up if it has all writes that any node had this long ago. */
const LAG_MS_MAX = 3_000
/** The share of the memory limit that the manual allows for transfers. */
const TRANSFER_SHARE = 1 / 4
/** A node looks at its transfers once a tick, and has a window of pieces under way. */
const ONE_MORE_BYTES = 8_000
/** The most memory that an entry takes beside its key and value. */
const ENTRY_BYTES = 110

/** The writes that the nodes had together at one time. */
interface Frontier {
  readonly atMs: number
  readonly latestWrites: VectorEntries
}

export class CatchUp extends SceneChecker implements Checker {
  readonly id = 'I41'
  readonly rule =
    'a member catches up while clients keep writing, if its link is faster than the writes, and its sender needs only bounded memory for that'
  readonly #reachableMs = reachableMsOf(this.scene.plan)
  /** One for each sample, oldest first. */
  readonly #frontiers: Frontier[] = []

  sample(): void {
    const { plan, phase, nodes, world } = this.scene
    if (plan.catchUpWithinMs === undefined || phase !== 'chaos') return
    this.#recordFrontier()
    for (const { node, replica } of serving(nodes)) this.#checkSenderMemory(node, replica)
    const waitedMs = Math.round(world.nowMs - this.#reachableMs)
    if (waitedMs < 0) return
    for (const node of nodes) {
      const shortfall = this.#shortfallOf(node)
      if (shortfall === undefined) continue
      if (waitedMs >= plan.catchUpWithinMs)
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

  /** The report adds up what a node sends and receives. It can have received only writes that it does not cover yet. */
  #checkSenderMemory({ name }: SimNode, replica: Replica): void {
    const { transferBytes, limitBytes = Number.POSITIVE_INFINITY } = replica.memory.report
    const allowedBytes = TRANSFER_SHARE * limitBytes + ONE_MORE_BYTES
    if (transferBytes <= allowedBytes) return
    const senderBytes = transferBytes - this.#uncoveredBytes(replica)
    if (senderBytes > allowedBytes)
      throw this.broken(`${name} keeps at least ${senderBytes} bytes for its peers, and its limit is ${limitBytes}`)
  }

  #uncoveredBytes({ coverage }: Replica): number {
    const writes = [...this.scene.ledger.writes.values()].flat()
    const uncovered = writes.filter((write) => !coverage.versionVector.covers(write))
    return uncovered.reduce((sum, write) => sum + entrySize(write) + ENTRY_BYTES, 0)
  }
}

/** The end of the last fault, apart from limits on the bandwidth. */
function reachableMsOf({ steps }: Plan): number {
  const ends = steps.flatMap((step) => (isOperation(step) || step.kind === 'bandwidth' ? [] : step.atMs + step.forMs))
  return ends.reduce((latest, endMs) => Math.max(latest, endMs), 0)
}

function memoryText({ name, host }: SimNode): string {
  const { usedBytes = 0, transferBytes = 0 } = host?.replica.memory.report ?? {}
  return `${name} uses ${usedBytes} + ${transferBytes} bytes`
}
