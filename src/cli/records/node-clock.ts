/**
 * The time of a node, for commands that evaluate expiries. Nodes expire values by their own clocks, and the operator's
 * machine may be hours ahead or behind.
 */

import type { Admin } from '../../client/admin.ts'
import { HearsayError } from '../../core/errors.ts'

/** Returns the current time in Unix ms. */
export type NodeClock = () => number

/**
 * Asks the node once. The clock is late by the travel time of the answer. Falls back to the clock of this machine if the
 * token lacks the right `status`, or if the node's version does not report its time.
 */
export async function clockOfNode(admin: Pick<Admin, 'status'>): Promise<NodeClock> {
  const status = await admin.status().catch(unlessRefused)
  if (status?.nowMs === undefined) return Date.now
  const offsetMs = status.nowMs - (status.clockIgnoredMs ?? 0) - Date.now()
  return () => Date.now() + offsetMs
}

/** Turns `ERR_NOT_ALLOWED` into `undefined`, and throws all other errors. */
export function unlessRefused(error: unknown): undefined {
  if (!(error instanceof HearsayError) || error.code !== 'ERR_NOT_ALLOWED') throw error
}
