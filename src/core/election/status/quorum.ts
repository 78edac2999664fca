/** Which voters are available to this node at one instant, with an explanation for operators if they are too few. */

import type { VoteState } from '../../protocol/election-message.ts'
import type { QuorumReport } from '../../protocol/report.ts'
import type { Now } from '../../protocol/step.ts'
import { onlyVoterAdvice, SET_AGAIN_RISK, TRUST_DISK_ADVICE } from '../base/advice.ts'
import type { ElectionPorts } from '../base/election-ports.ts'
import type { Standings } from './standings.ts'

type Availability = VoteState | 'unreachable'

const SET_AGAIN_ADVICE = `if this lasts, most voters may have lost their disks: name new fixed voters with \`hearsay voters set --again\`, but ${SET_AGAIN_RISK}`

export class Quorum {
  readonly #ports: ElectionPorts
  readonly #standings: Standings
  readonly #now: Now
  readonly #byVoter: ReadonlyMap<string, Availability>

  constructor(ports: ElectionPorts, standings: Standings, now: Now) {
    this.#ports = ports
    this.#standings = standings
    this.#now = now
    const availabilityOf = (voter: string): Availability =>
      isReachable(ports, voter) ? standings.of(voter, now).vote : 'unreachable'
    this.#byVoter = new Map(ports.voters.names.map((voter) => [voter, availabilityOf(voter)]))
  }

  get exists(): boolean {
    return this.voters('ready').length >= this.#ports.voters.quorumSize
  }

  /** A `failed` voter whose disk is merely full can still log its votes for leases and reconfigurations, in the reserved space. */
  get mayVote(): boolean {
    return this.voters('ready', 'failed').length >= this.#ports.voters.quorumSize
  }

  voters(...states: readonly Availability[]): readonly string[] {
    return [...this.#byVoter].filter(([, state]) => states.includes(state)).map(([voter]) => voter)
  }

  /** Like `voters`, but without this node and the voters that are shutting down or leaving. */
  remaining(...states: readonly Availability[]): readonly string[] {
    const isStaying = (voter: string): boolean => this.#standings.of(voter, this.#now).departure === 'staying'
    return this.voters(...states).filter((voter) => voter !== this.#ports.self && isStaying(voter))
  }

  get report(): QuorumReport {
    const available = this.voters('ready')
    const failuresTolerated = Math.max(0, available.length - this.#ports.voters.quorumSize)
    return { exists: this.exists, available, failuresTolerated, isSelfNamed: this.#standings.mode.isAutomatic }
  }

  /** The error message for a call that did not reach a quorum in time. */
  get timeoutReason(): string {
    const otherCause = this.#standings.isDiskFull
      ? 'the disk of this node is full, so it cannot fetch their writes'
      : 'a quorum is available, so the key is contended, or the network or their disks are slow'
    const causes = this.exists ? [otherCause] : [...this.#causes(), ...this.#advice()]
    return `no majority of the voters ${this.#ports.voters.names.join(', ')} agreed in time: ${causes.join('; ')}`
  }

  *#causes(): Iterable<string> {
    const texts: Readonly<Record<Exclude<Availability, 'ready'>, (names: string) => string>> = {
      unreachable: (names) => `this node has no link to ${names}`,
      recovering: (names) => `${names} must first learn from the other voters which votes a restart may have lost`,
      silent: (names) => `${names} must wait until 78 s after the voters were named again`,
      failed: (names) => `the disk of ${names} has failed or is full`,
    }
    for (const [state, text] of Object.entries(texts)) {
      const names = this.voters(state as Availability)
      if (names.length > 0) yield text(names.join(', '))
    }
  }

  *#advice(): Iterable<string> {
    const { voters, isVolatile, statusOf, node } = this.#ports
    const unreachable = this.voters('unreachable')
    const recovering = this.voters('recovering')
    const withDisks = recovering.filter((voter) => !isVolatile(voter))
    const wouldVote = this.voters('ready').length + withDisks.length
    const isTrustEnough = unreachable.length > 0 && wouldVote >= voters.quorumSize
    const isPermanentlyGone = (voter: string): boolean => statusOf(voter) === undefined || isVolatile(voter)
    const mayBeLost =
      recovering.length + unreachable.filter(isPermanentlyGone).length > voters.names.length - voters.quorumSize
    if (voters.names.length === 1) yield* unreachable.filter((voter) => !isVolatile(voter)).map(onlyVoterAdvice)
    if (isTrustEnough) yield TRUST_DISK_ADVICE
    // A node without any link cannot tell lost voters from a partition.
    else if (mayBeLost && (node.linked.size > 0 || unreachable.length === 0)) yield SET_AGAIN_ADVICE
  }
}

/** In a large cluster most members have no link to this node, and get one on demand. */
function isReachable({ self, node, statusOf }: ElectionPorts, name: string): boolean {
  if (name === self) return true
  return statusOf(name) === 'alive' && (node.reaches(name) || !node.membership.topology.isMesh)
}
