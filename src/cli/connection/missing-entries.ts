/** Why a node may lack data, for the commands that copy its entries. Each reason continues a sentence about the node. */

import type { CallOptions } from '../../client/calls/call-options.ts'
import type { RangeOptions } from '../../client/calls/range-options.ts'
import type { Client } from '../../client/client.ts'
import { HearsayError } from '../../core/errors.ts'
import { isStray, whyCutOff } from '../../core/protocol/isolation.ts'
import type { StatusReport } from '../../core/protocol/report.ts'
import { count, namesOrCount } from '../../diagnosis/words.ts'

/**
 * The status of the node that will serve `range`. A starting node reports its status too, but does not know its keys
 * and members yet.
 */
export async function servingStatus(
  client: Client<Uint8Array>,
  range: RangeOptions & CallOptions,
): Promise<StatusReport> {
  const { signal } = range
  const status = await client.admin.status({ signal })
  if (status.state !== 'recovering' && status.state !== 'joining') return status
  // The client repeats a read until a node serves it.
  for await (const _ of client.keys({ ...range, limit: 1 })) break
  return client.admin.status({ signal })
}

/** Why the node may lack the writes of other members. */
export function whyStuck(status: StatusReport): string | undefined {
  const { behindMembers, memory } = status
  const cutOff = whyCutOff(status)
  if (cutOff !== undefined) return cutOff
  if (behindMembers.length > 0) return `is behind ${namesOrCount(behindMembers)}`
  return memory?.state === 'exhausted' ? 'has no memory for the writes of other nodes' : undefined
}

/** Like `whyStuck`, but also considers the node's own log. */
export function whyIncomplete(status: StatusReport): string | undefined {
  const quarantined = status.salvage?.entries ?? 0
  if (quarantined === 0) return whyStuck(status)
  return `has not yet restored ${count(quarantined, 'entry', 'entries')} from its damaged log`
}

/**
 * Called before a smaller file replaces `path`. A small or empty result alone is no reason to refuse, because a queue may
 * have drained.
 */
export function refuseIfUnfilled(status: StatusReport, path: string): void {
  const why = whyUnfilled(status)
  if (why === undefined) return
  const message = `${path} was not replaced, because ${status.name} ${why}, or write to a new file`
  throw new HearsayError('ERR_NOT_READY', message)
}

/** Why the node may never have received the data of its cluster, and what to do. Its programs may have written keys already. */
function whyUnfilled(status: StatusReport): string | undefined {
  const { keys, unmetSeeds, awaitedMembers } = status
  const advice = 'check its data folder and its seeds'
  if (keys === 0 && isStray(status)) return `has no keys and has not reached its cluster; ${advice}`
  if (unmetSeeds !== undefined) return `began with an empty store and has not reached its cluster; ${advice}`
  if (awaitedMembers.length === 0) return undefined
  return `is still catching up with ${namesOrCount(awaitedMembers)}; wait until it is ready`
}
