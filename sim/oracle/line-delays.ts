/** How slow the lines of a plan's sites are, and whether the time limits of checkers can hold on them. */

import { REPLICA_DEFAULTS } from '../../src/core/replica-options.ts'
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
  // If a hub has a line of its own, a link can cross two lines.
  const hubLineMs = lineMs.filter((_, at) => sites[at]?.nodes.some((name) => !isShop(sites, name)))
  return baseMs + Math.max(0, ...lineMs) + Math.max(0, ...hubLineMs)
}

/**
 * Whether even an idle line may delay a probe beyond its timeout. Grants the exemption if so.
 * With `names`, only the lines of those nodes count.
 */
export function isLineTooSlow({ plan, ledger }: Scene, names?: readonly string[]): boolean {
  if (plan.sites === undefined) return false
  const sites = plan.sites.filter(({ nodes }) => names?.some((name) => nodes.includes(name)) ?? true)
  const isLong = 2 * linkDelayMsMax({ ...plan, sites }, PROBE_BYTES) >= REPLICA_DEFAULTS.probeTimeoutMs
  const isNarrow = sites.some(({ bytesPerSecond = BYTES_PER_SECOND_MIN }) => bytesPerSecond < BYTES_PER_SECOND_MIN)
  return ledger.exemptions.grant('lineTooSlow', isLong || isNarrow)
}
