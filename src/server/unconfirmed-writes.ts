/**
 * A write that arrives after a pause may have been stuck in the network while its client retried it elsewhere. It
 * therefore waits until the client has answered a ping (`client-liveness.ts`). This file bounds the requests that pile up
 * meanwhile. The answer arrives behind them, so the node cannot simply stop reading.
 */

import type { ConnectionAccount } from '../budget/connection-account.ts'
import type { ConnectionBudget } from '../budget/connection-budget.ts'
import type { Timers } from '../core/ports.ts'

/**
 * A client that writes in a loop sees the ping only when its socket is full, which never happens while the node keeps
 * up. So the node pauses reading once, when this much has arrived.
 */
const PAUSE_AT_BYTES = 2 * 1024 * 1024
const PAUSE_MS = 200
/** The part of the budget that must remain free after the next frame. */
const MARGIN_BYTES = 1024 * 1024

/**
 * Call this for each frame that is queued during the wait. Returns false if another frame of its size would not fit.
 */
export function paceUnconfirmed(
  account: ConnectionAccount,
  { budget, timers }: { readonly budget: ConnectionBudget; readonly timers: Pick<Timers, 'after'> },
  formerBytes: number,
  queuedBytes: number,
): boolean {
  if (queuedBytes < PAUSE_AT_BYTES) return true
  if (formerBytes < PAUSE_AT_BYTES) {
    account.setReadsPaused(true)
    timers.after(PAUSE_MS, () => account.setReadsPaused(false))
  }
  return budget.ledger.freeBytes >= queuedBytes - formerBytes + MARGIN_BYTES
}
