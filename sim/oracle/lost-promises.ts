/** Which voters of a plan may lose promises that they have written to their disks. */

import type { Plan } from '../plan/plan.ts'

const LOSING_FAULTS: ReadonlySet<string> = new Set([
  'emptyDisk',
  'oldImage',
  'clonedDisk',
  'bitRot',
  'misdirected',
  'cutFile',
  'lyingSync',
])

export function nodesThatLosePromises({ steps }: Plan): ReadonlySet<string> {
  return new Set(steps.flatMap((step) => (LOSING_FAULTS.has(step.kind) && 'node' in step ? [step.node] : [])))
}
