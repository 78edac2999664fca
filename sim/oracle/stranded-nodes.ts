/**
 * Detects nodes that cannot find their cluster, because the machines that they would dial are gone permanently. Only the
 * removals, the seeds and who has met whom can strand a node, so that a symptom of a bug is never its excuse.
 */

import type { SimNode } from '../cluster/sim-node.ts'
import { isShop } from '../network/sites.ts'
import { isConnected } from '../plan/places.ts'
import { type Scene, serving } from './checker.ts'
import type { Meetings } from './meetings.ts'

export function isAnyStranded({ nodes, machines, plan, ledger: { meetings } }: Scene): boolean {
  if (machines.length === nodes.length) return false
  if (nodes.every(({ name }) => isShop(plan.sites, name))) return true
  if (nodes.length === 1) return nodes.some((node) => awaitsRemovedSeed(node, meetings))
  const canFind = (one: SimNode, other: SimNode): boolean =>
    one.seedAddresses.includes(other.address) || (meetings.hasMet(one, other) && meetings.hasMet(other, one))
  const links = nodes.flatMap((one) =>
    nodes.filter((other) => canFind(one, other)).map((other) => [one.name, other.name] as const),
  )
  return !isConnected({ nodes: nodes.map(({ name }) => name), links })
}

/** The last node has no stable time until it has met another one. It needs no excuse if its disk remembers one. */
function awaitsRemovedSeed(node: SimNode, meetings: Meetings): boolean {
  const hasMissedSeed = node.seedAddresses.some((seed) => seed !== node.address) && !meetings.hasMetAnyone(node)
  return hasMissedSeed && node.host?.replica.stableTime() === undefined
}

/** Divides the serving nodes into the groups that their links connect. */
export function linkedGroupsOf(nodes: readonly SimNode[]): readonly (readonly SimNode[])[] {
  let groups: SimNode[][] = []
  for (const { node, replica } of serving(nodes)) {
    const reached = groups.filter((group) => group.some(({ name }) => replica.linked.has(name)))
    groups = [...groups.filter((group) => !reached.includes(group)), [...reached.flat(), node]]
  }
  return groups
}
