/** Tells from the plan which nodes a misconfigured deploy has started beside their cluster. */

import type { SimNode } from '../cluster/sim-node.ts'
import type { Scene } from './checker.ts'

/** Whether the node started with an empty disk and a wrong secret, which it still shares with other nodes. */
export function sharesWrongSecret({ name, startedMs }: SimNode, { plan, world }: Scene): boolean {
  return plan.steps.some((step) => {
    if (step.kind !== 'otherSecret' || step.sharedWith === undefined) return false
    const isActiveSinceStart = step.atMs < startedMs && world.nowMs < step.atMs + step.forMs
    const wasEmptied = plan.steps.some((other) => other.kind === 'emptyDisk' && other.node === name)
    return isActiveSinceStart && wasEmptied && [step.node, ...step.sharedWith].includes(name)
  })
}
