/** How slow the lines of a plan's sites are, and whether the time limits of checkers can hold on them. */

import { MESH_MAX } from '../../src/core/membership/topology.ts'
import { REPLICA_DEFAULTS } from '../../src/core/replica-options.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import { isShop } from '../network/sites.ts'
import type { Plan } from '../plan/plan.ts'
import type { Scene } from './checker.ts'

const PROBE_BYTES = 250
/** Below this, heartbeats and the concurrent calls of the final checks fill a line. */
const BYTES_PER_SECOND_MIN = 4_000

/** An upper bound on the time that these bytes need over one link. */
export function linkDelayMsMax({ delayMs, sites = [] }: Plan, bytes: number): number {
  const { near, far, regions, matrixMs = [] } = delayMs
  const baseMs = regions.length > 1 ? Math.max(far[1], ...matrixMs.flat()) : near[1]
  const lineMs = sites.map(
    ({ delayMs = 0, bytesPerSecond = Number.POSITIVE_INFINITY }) => delayMs + (1_000 * bytes) / bytesPerSecond,
  )
  // If a hub has a line of its own, a link can cross that and the line of another site.
  const pairsMs = sites.map(({ nodes }, at) => {
    const hasHub = nodes.some((name) => !isShop(sites, name))
    return (lineMs[at] ?? 0) + (hasHub ? Math.max(0, ...lineMs.toSpliced(at, 1)) : 0)
  })
  return baseMs + Math.max(0, ...pairsMs)
}

/** The plan without the lines of all other nodes. */
export function withLinesOf(plan: Plan, names: readonly string[]): Plan {
  if (plan.sites === undefined) return plan
  return { ...plan, sites: plan.sites.filter(({ nodes }) => names.some((name) => nodes.includes(name))) }
}

/**
 * Whether even an idle line may delay a probe beyond its timeout. Grants the exemption if so.
 * With `names`, only the lines of those nodes count.
 */
export function isLineTooSlow({ plan, ledger }: Scene, names?: readonly string[]): boolean {
  const own = names === undefined ? plan : withLinesOf(plan, names)
  if (own.sites === undefined) return false
  const isLong = 2 * linkDelayMsMax(own, PROBE_BYTES) >= REPLICA_DEFAULTS.probeTimeoutMs
  const isNarrow = own.sites.some(({ bytesPerSecond = BYTES_PER_SECOND_MIN }) => bytesPerSecond < BYTES_PER_SECOND_MIN)
  return ledger.exemptions.grant('lineTooSlow', isLong || isNarrow)
}

/**
 * The nodes whose messages to each other cross no line that is too slow. A shop may choose any hub as its relay, and
 * without a full mesh a message may pass through any node.
 */
export function fastNodesOf(scene: Scene): readonly SimNode[] {
  const { nodes, plan } = scene
  if (!isLineTooSlow(scene)) return nodes
  const names = nodes.map(({ name }) => name)
  if (nodes.length > MESH_MAX) return isLineTooSlow(scene, names) ? [] : nodes
  const hubs = names.filter((name) => !isShop(plan.sites, name))
  const usableHubs = hubs.filter((hub) => !isLineTooSlow(scene, [hub]))
  const isFast = ({ name }: SimNode): boolean =>
    [name, ...(hubs.includes(name) ? usableHubs : hubs)].every((peer) => !isLineTooSlow(scene, [name, peer]))
  return nodes.filter(isFast)
}
