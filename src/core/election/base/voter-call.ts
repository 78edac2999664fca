/** A long-running operation that exchanges messages with the voters, such as a candidate or a reconfiguration. */

import type { Held, ReconfigurationMessage, StateList, TokenAnswer } from '../../protocol/election-message.ts'
import type { Now } from '../../protocol/step.ts'

export interface VoterCall {
  tick(now: Now): void
  held(from: string, answer: Held, now: Now): void
  /** Whether the caller has a lease, or is about to get it. */
  readonly isHolder?: boolean
  /** Prompts a request to this voter, which has reserved the free lease for the caller or has just become reachable. */
  offered?(seat: number, now: Now): void
  /** Called when a list with a new epoch replaces the voters. */
  listChanged?(now: Now): void
  /** A node has answered a step of a reconfiguration. */
  answered?(from: string, answer: ReconfigurationMessage, now: Now): void
  /** Receives the fencing token from the node of the holder. */
  receiveToken?(from: string, answer: TokenAnswer, now: Now): void
  /** The token of the lease `name`, if the caller holds it. */
  tokenOf?(name: string): number | undefined
  /** Receives a page of the saved states from a voter. */
  receiveStates?(from: string, answer: StateList): void
  /** The value that the holder's next save replaces, which may be a tombstone. */
  readonly storedValue?: Uint8Array | undefined
  /** Saves state for the next holder. */
  save?(value: Uint8Array, now: Now): void
  /** Called when the machine may have been suspended, which can stop its monotonic clock. */
  interrupt?(now: Now): void
  /** Called when this node learns that the attempt has been released for good. */
  released?(name: string, attempt: number): void
  /** Releases the lease, or stops waiting for it. A holder must stop its work first. */
  resign?(): void
}
