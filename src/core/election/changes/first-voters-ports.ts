/** What the selection of the first voters needs from its node. Its two messages travel in the frames of agreed calls. */

import type { ReplicaContext } from '../../context/replica-context.ts'
import type { Refusal } from '../../errors.ts'
import type { AgreementMessage } from '../../protocol/agreement-message.ts'
import type { Now } from '../../protocol/step.ts'
import type { PeerFacts } from '../base/election-ports.ts'
import type { FormerPeers } from '../base/former-peers.ts'

export interface FirstVotersPorts extends PeerFacts {
  readonly node: ReplicaContext
  readonly election: {
    readonly hasVoters: boolean
    readonly isNaming: boolean
    readonly withdrawals: number
    readonly wasNominated: boolean
    readonly isRestored: boolean
    readonly formerPeers: FormerPeers
    noteReport(to: string, attempt: number, now: Now): boolean
    nameVoters(nodes: readonly string[], isAgain: boolean, end: (refusal: Refusal | undefined) => void, now: Now): void
    nameFirstVoters(nodes: readonly string[], absent: readonly string[], now: Now): void
  }
  send(to: string, message: AgreementMessage): void
  nextAttempt(): number
}
