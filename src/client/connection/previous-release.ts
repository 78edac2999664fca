/**
 * The calls that a node of the previous release cannot serve rightly. They are checked against the node of each
 * attempt, because a failover may lead to an older one.
 */

import { HearsayError } from '../../core/errors.ts'
import { spansKeys } from '../../core/model/write-request.ts'
import { RELEASE, releaseName } from '../../core/protocol/release.ts'
import type { NodeHello, Reply, Request } from '../../wire/client/messages.ts'

type Write = Pick<Extract<Request, { kind: 'write' }>, 'changes' | 'condition' | 'ack' | 'agree'>

/** Returns an error if the node could not decode the write. */
export function unsupportedWriteError(node: NodeHello | undefined, write: Write): HearsayError | undefined {
  if (!isOlder(node)) return undefined
  if (write.changes.length === 0) return unconfirmedRemovalError(node)
  const isAgreedBatch = write.changes.some(({ kind }) => kind === 'check') || (write.agree && spansKeys(write.changes))
  if (isAgreedBatch) return tooOldError(node, 'check or agree on several keys')
  if (write.condition === undefined) return undefined
  const subject = write.condition === null ? 'ifVersion: null for a field or member' : 'the ifVersion of a whole batch'
  return tooOldError(node, `check ${subject}`)
}

/** Returns an error if the node has answered a removal that changed nothing, without waiting for its `ack`. */
export function unreliableReplyError(
  node: NodeHello | undefined,
  write: Write,
  reply: Reply,
): HearsayError | undefined {
  if (!isOlder(node) || reply.kind !== 'written') return undefined
  const hasSkippedWait = (write.ack ?? 1) !== 1 && reply.version.time === 0
  const isRemoval = write.changes.some(({ kind }) => kind === 'delete' || kind === 'removeElement')
  return hasSkippedWait && isRemoval ? unconfirmedRemovalError(node) : undefined
}

/** Returns an error if the node could not decode the request for a listing, or would store a tombstone as a value. */
export function unsupportedStatesError(node: NodeHello | undefined): HearsayError | undefined {
  return isOlder(node) ? tooOldError(node, 'list or delete the states of leases') : undefined
}

function isOlder(node: NodeHello | undefined): node is NodeHello {
  return node !== undefined && node.release < RELEASE
}

function unconfirmedRemovalError(node: NodeHello): HearsayError {
  return tooOldError(node, 'wait for the ack of a removal that finds nothing to remove')
}

function tooOldError({ name, release }: NodeHello, task: string): HearsayError {
  const why = `${name} runs hearsay ${releaseName(release)}, which cannot ${task}: upgrade that node`
  return new HearsayError('ERR_PROTOCOL', why)
}
