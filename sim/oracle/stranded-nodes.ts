/** Detects nodes that cannot find their cluster, because the machines that they would dial are gone permanently. */

import type { SimNode } from '../cluster/sim-node.ts'
import { isShop } from '../network/sites.ts'
import { type Scene, serving } from './checker.ts'

export function isAnyStranded({ nodes, machines, plan }: Scene): boolean {
  if (machines.length === nodes.length) return false
  if (nodes.every(({ name }) => isShop(plan.sites, name))) return true
  if (nodes.every((node) => awaitsRemovedSeeds(node, nodes))) return true
  return [...serving(nodes)].some(({ node, replica }) => {
    const others = nodes.filter((other) => other !== node)
    if (others.some(({ address }) => node.seeds.includes(address))) return false
    // A node that began alone has no stable time until it has reached a seed.
    const awaitsSeed = replica.stableTime() === undefined
    const isOutOfReach = ({ name, host }: SimNode): boolean => {
      const member = replica.members.get(name)
      const canDial =
        member !== undefined && member.heartbeat.origin === host?.replica.origin && !isShop(plan.sites, name)
      return member?.status !== 'alive' && !canDial
    }
    return awaitsSeed || others.some(isOutOfReach)
  })
}

/** A new node that its seeds have refused serves nothing until one accepts it, which a removed machine never does. */
function awaitsRemovedSeeds({ host, seeds }: SimNode, nodes: readonly SimNode[]): boolean {
  const isRefused = host?.replica.run.isJoining === true && host.replica.seeds.isRefused
  return isRefused && !nodes.some(({ address }) => seeds.includes(address))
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
