/** The rule `rejoin` may stop a node only if a compaction cannot have waited for its data. */

import type { Plan } from '../plan/plan.ts'
import { faultsOf } from './planned-faults.ts'

/**
 * After these faults, a node can run with less data than it had confirmed. A forgotten member is no such cause, because
 * no run lasts longer than its hold.
 */
const OUTDATING: ReadonlySet<string> = new Set(['oldImage', 'emptyDisk', 'clonedDisk'])

export function mayBeRefused(plan: Plan, name: string): boolean {
  return faultsOf(plan).some((fault) => OUTDATING.has(fault.kind) && 'node' in fault && fault.node === name)
}
