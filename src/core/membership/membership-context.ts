/** The part of `ReplicaContext` that the classes of this folder use. */

import type { ReplicaOptions } from '../protocol/options.ts'
import type { Effects } from '../state/effects.ts'
import type { OwnRun } from '../state/own-run.ts'
import type { PendingRecords } from '../state/pending-records.ts'
import type { ReplicaState } from '../state/replica-state.ts'
import type { Member } from './member-table.ts'
import type { Membership } from './membership.ts'
import type { MetMembers } from './met-members.ts'

export interface MembershipContext {
  readonly options: ReplicaOptions
  readonly run: OwnRun
  readonly state: ReplicaState
  readonly membership: Membership
  readonly metMembers: MetMembers
  readonly pendingRecords: PendingRecords
  readonly effects: Effects
  /** The peers with an open link. */
  readonly linked: ReadonlySet<string>
  /** The part of `relay/routes.ts` that gossip and probes use. */
  readonly routes: {
    readonly served: ReadonlySet<string>
    relayedMembers(): readonly Member[]
    mayHaveLink(peer: string, name: string): boolean
  }
}
