/** Tells which faults of a plan concern two nodes, so that a fault elsewhere or at another time excuses nothing. */

import { type Fault, struckNodes } from '../faults/index.ts'
import { apart } from '../faults/network/partitions.ts'
import { isOperation, type Plan } from '../plan/plan.ts'

/** Plans list these among the faults, but they only make calls. */
const WORKLOADS: ReadonlySet<string> = new Set(['leases', 'agreedCall', 'voters', 'voterCommand', 'seat'])

export function faultsOf({ steps }: Plan): readonly Fault[] {
  return steps.filter((step): step is Fault => !isOperation(step) && !WORKLOADS.has(step.kind))
}

/** Whether the fault strikes one of the two nodes, or comes between them. */
export function concernsPair(fault: Fault, one: string, other: string): boolean {
  if (fault.kind === 'partition' || fault.kind === 'flapping') return apart(fault)(one, other)
  const places = struckNodes(fault)
  return places.length === 0 || places.includes(one) || places.includes(other)
}

export function isActiveBetween({ atMs, forMs }: Fault, sinceMs: number, untilMs: number): boolean {
  return atMs <= untilMs && atMs + forMs >= sinceMs
}
