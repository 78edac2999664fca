/**
 * An internal option that limits how long a write waits for other members, without shortening the wait for its own node.
 * A short `timeout` would limit both, and leave the caller unsure whether the write was applied.
 */

import type { BatchOptions } from './store.ts'

/** A global symbol, because a bundle may contain several copies of this module. */
const ACK_WAIT_MS = Symbol.for('hearsay.ack-wait-ms')

export function withAckWait(options: BatchOptions, waitMs: number): BatchOptions {
  return Object.assign({ [ACK_WAIT_MS]: waitMs }, options)
}

export function ackWaitMsOf(options: BatchOptions | undefined): number | undefined {
  return options && Reflect.get(options, ACK_WAIT_MS)
}
