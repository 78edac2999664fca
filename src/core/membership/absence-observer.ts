/** What membership tells garbage collection about members that come and go. Each call precedes the record of its event. */

import type { OriginId } from '../model/origin.ts'
import type { Heartbeat } from '../protocol/message.ts'
import type { Member } from './member-table.ts'

export interface AbsenceObserver {
  /** The member has joined, or has started a new run. */
  noteArrival(member: Member): void
  /** The member's run is replaced or forgotten. Its time in the version vector has not reverted to its last write yet. */
  noteEnd(member: Member, run: OriginId): void
  /** This heartbeat is about to advance the version vector. */
  noteHeartbeat(heartbeat: Heartbeat, former: Heartbeat): void
  /** The member has been silent for `forgetAfterMs`, and this node is about to forget it without missing it. */
  noteTimeout(member: Member): void
  /** This node's side has become a majority, and is about to stop missing members. */
  noteMissedTimeout(): void
  /** These members are about to be forgotten without a majority. */
  noteMissed(members: readonly Member[]): void
}
