/** How long new voters wait for the leases of previous ones, of which they know nothing. */

import type { Now } from '../../protocol/step.ts'
import { LEASE_MS_MAX, VOTER_MARGIN } from '../base/election-ports.ts'

/** The time after which every lease of previous voters has expired. */
export const LEASES_END_MS: number = LEASE_MS_MAX * VOTER_MARGIN

/** For a node that has started from a backup: the time until the leases from before the restore have expired, or 0. */
export function restoreWaitMs({ createdMs }: { readonly createdMs: number }, { monoMs }: Now): number {
  return Math.max(0, createdMs + LEASES_END_MS - monoMs)
}
