/** Which voters of a plan may lose promises that they have written to their disks. */

import type { Plan, Step } from '../plan/plan.ts'

const LOSING_FAULTS: ReadonlySet<string> = new Set([
  'emptyDisk',
  'oldImage',
  'clonedDisk',
  'bitRot',
  'misdirected',
  'cutFile',
  'lyingSync',
])

export function nodesThatLosePromises({ steps, isDiskless = false }: Plan): ReadonlySet<string> {
  const losesPromises = ({ kind }: Step): boolean => LOSING_FAULTS.has(kind) || (isDiskless && kind === 'crash')
  return new Set(steps.flatMap((step) => (losesPromises(step) && 'node' in step ? [step.node] : [])))
}
