/** Determines from the answers of the nodes which of them are partitioned, and which are missing. */

import type { MemberReport } from '../../core/protocol/report.ts'
import type { NodeView } from '../../diagnosis/node-inspection.ts'
import { byName, graphOf, isHealthyShop, isReached, type NodeReport } from '../picture/cluster-graph.ts'
import { inDrawnOrder } from '../picture/layout.ts'

export type RunningNode = NodeReport & NodeView

/** A node that does not answer the server of the page. */
export interface MissingNode {
  readonly name: string
  /** Its status according to the running nodes. */
  readonly status: MemberReport['status']
  /** The time since any running node heard from it; `undefined` if none knows it. */
  readonly silentMs: number | undefined
}

export interface Reachability {
  /** The nodes that have answered, except those that are still starting. */
  readonly running: readonly RunningNode[]
  /** The names of the running nodes on each side, in the order of the diagram. Without a partition there is one side. */
  readonly sides: readonly (readonly string[])[]
  readonly missing: readonly MissingNode[]
  /** The members that work according to the running nodes, although the server of the page cannot query them. */
  readonly shops: readonly string[]
}

/** If the running nodes disagree about a member that none of them reaches, the first of these statuses applies. */
const ABSENT_STATUSES = ['dead', 'left', 'suspect'] as const

export function reachabilityOf(answers: readonly NodeReport[]): Reachability {
  const running = answers.filter((node): node is RunningNode => (node.members ?? []).length > 0).sort(byName)
  const sides = inDrawnOrder(graphOf(answers).sides)
    .map((side) => running.filter(({ name }) => side.some((drawn) => drawn.name === name)))
    .filter((side) => side.length > 0)
    .map((side) => side.map(({ name }) => name))
  const shops = healthyShops(running)
  const missing = missingNodes(answers, running).filter(({ name }) => !shops.includes(name))
  return { running, sides, missing, shops }
}

function healthyShops(running: readonly RunningNode[]): readonly string[] {
  const reportsByName = new Map<string, MemberReport[]>()
  for (const report of running.flatMap(({ members }) => members))
    reportsByName.set(report.name, [...(reportsByName.get(report.name) ?? []), report])
  for (const { name } of running) reportsByName.delete(name)
  return [...reportsByName].filter(([, reports]) => isHealthyShop(reports)).map(([name]) => name)
}

function missingNodes(answers: readonly NodeReport[], running: readonly RunningNode[]): readonly MissingNode[] {
  const reports = running.flatMap(({ members }) => members)
  // In a large cluster, the server does not query every member.
  const candidates = [...answers, ...reports.filter(({ status }) => status !== 'alive')].sort(byName)
  const names = new Set(candidates.map(({ name }) => name))
  for (const { name, status } of answers) if (status !== undefined) names.delete(name)
  return Array.from(names, (name) => {
    const seen = reports.filter((report) => report.name === name)
    const silentMs = seen.length === 0 ? undefined : Math.min(...seen.map((report) => report.silentMs))
    return { name, status: statusBy(seen), silentMs }
  })
}

function statusBy(reports: readonly MemberReport[]): MemberReport['status'] {
  if (reports.some(isReached)) return 'alive'
  return ABSENT_STATUSES.find((absent) => reports.some(({ status }) => status === absent)) ?? 'alive'
}

/** The time since any side heard from another one; `undefined` if the sides have never met. */
export function partitionMs({ running, sides }: Reachability): number | undefined {
  const silences = running.flatMap(({ name: observer, members }) => {
    const beyond = sides.filter((side) => !side.includes(observer)).flat()
    return members.filter(({ name }) => beyond.includes(name)).map(({ silentMs }) => silentMs)
  })
  return silences.length === 0 ? undefined : Math.min(...silences)
}
