/** A call of a program or an operator that asks the voters until it ends: for a lease, for example. */

import type { Held, ReconfigurationMessage, TokenAnswer } from '../../protocol/election-message.ts'
import type { Now } from '../../protocol/step.ts'

export interface VoterCall {
  tick(now: Now): void
  held(from: string, answer: Held, now: Now): void
  /** Whether the caller has a lease, or is about to get it. */
  readonly isHolder?: boolean
  /** The lease is free, and this voter keeps it for the caller for a moment. */
  offered?(seat: number, now: Now): void
  /** Another list of voters has replaced the one that the call has asked so far. */
  listChanged?(now: Now): void
  /** A node has answered a step of a reconfiguration. */
  answered?(from: string, answer: ReconfigurationMessage, now: Now): void
  /** The node of a holder has told its token. */
  receiveToken?(from: string, answer: TokenAnswer, now: Now): void
  /** The token of the lease `name`, if the caller holds it. */
  tokenOf?(name: string): number | undefined
  /** Leaves state for the next holder. */
  save?(value: Uint8Array, now: Now): void
  /** The machine may have slept, and its monotonic clock with it. */
  interrupt?(now: Now): void
  /** Withdraws. A holder stops its work first. */
  resign?(): void
}
