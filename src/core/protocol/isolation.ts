/**
 * What a status says about whether its node is separated from its cluster. The node uses it for its own warnings, and
 * the command for the reports of any version.
 */

import type { StatusReport } from './report.ts'

/** Whether the node's seeds promise a cluster that it has never been part of, as after a boot without its volume. */
export function isStray(status: StatusReport): boolean {
  const { unmetSeeds, formerMembers = 0 } = status
  return unmetSeeds !== undefined || (isAloneDespiteSeeds(status) && formerMembers === 0)
}

/** Why a new node does not serve. The reason continues a sentence about the node. */
export function tooFewSeeds({ met, all }: NonNullable<StatusReport['missingMajority']>): string {
  return `it has no data, and reaches ${met} of ${all} ${all === 1 ? 'seed' : 'seeds'}; it needs a member of its cluster, or a majority`
}

/** Why other nodes may have writes that cannot reach this one. The reason continues a sentence about the node. */
export function whyCutOff(status: StatusReport): string | undefined {
  if (isStray(status) || status.refusal !== undefined) return 'has not reached its cluster'
  if (isAloneDespiteSeeds(status)) return 'reaches none of its seeds'
  // A member that has shut down cleanly has handed over its writes. If it has since restarted out of reach, this node cannot know.
  const { alive, suspect, dead } = status.members
  return suspect + dead >= alive ? 'does not reach a majority of its members' : undefined
}

function isAloneDespiteSeeds({ members, silentSeeds }: StatusReport): boolean {
  const { alive, suspect, dead, left } = members
  return alive + suspect + dead + left === 1 && silentSeeds.length > 0
}
