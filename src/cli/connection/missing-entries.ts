/** Why a node may lack data, for the commands that copy its entries. Each reason continues a sentence about the node. */

import type { StatusReport } from '../../core/protocol/report.ts'
import { count, namesOrCount } from '../../diagnosis/words.ts'

/** Why the node may lack the writes of other members. */
export function whyStuck({ behindMembers = [], unmetSeeds, refusal, memory }: StatusReport): string | undefined {
  if (unmetSeeds !== undefined || refusal !== undefined) return 'has not reached its cluster'
  if (behindMembers.length > 0) return `is behind ${namesOrCount(behindMembers)}`
  return memory?.state === 'exhausted' ? 'has no memory for the writes of other nodes' : undefined
}

/** Like `whyStuck`, but also considers the node's own log. */
export function whyIncomplete(status: StatusReport): string | undefined {
  const quarantined = status.salvage?.entries ?? 0
  if (quarantined === 0) return whyStuck(status)
  return `has not yet restored ${count(quarantined, 'entry', 'entries')} from its damaged log`
}
