/** Tells the sides of a partition apart, in plans that are simple enough for a checker to know them. */

import type { PartitionFault } from '../faults/network/partitions.ts'
import { isOperation, type Plan } from '../plan/plan.ts'

/** The partition of a plan that has exactly one, and otherwise only faults of the `tolerated` kinds. */
export function lonePartitionOf({ steps, core }: Plan, tolerated: readonly string[] = []): PartitionFault | undefined {
  const [fault, ...others] = steps.filter((step) => !isOperation(step) && !tolerated.includes(step.kind))
  const isSimple = others.length === 0 && core.nodes.length === 0
  return isSimple && fault?.kind === 'partition' && fault.bridge === undefined ? fault : undefined
}

export function partOf({ parts }: PartitionFault, name: string): readonly string[] {
  return parts.find((part) => part.includes(name)) ?? []
}
