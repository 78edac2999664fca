/**
 * A command that names voters without any promises. Each of them first draws an incarnation and writes it to its disk. Only then
 * does the list of voters exist, so a voter that finds its incarnation in the list knows that it has promised nothing.
 */

import type { Refusal } from '../../errors.ts'
import type { Nominated, Seats } from '../../protocol/election-message.ts'
import type { Now } from '../../protocol/step.ts'
import { COMMAND_MS_MAX, type ElectionPorts } from '../base/election-ports.ts'
import { Round } from '../base/round.ts'

const ASK_EVERY_MS = 500
/** The incarnation of a voter that was absent. It has drawn none, so it takes its seat as after the loss of its disk. */
const NO_INCARNATION = 0

export interface BootstrapRequest {
  readonly op: number
  readonly nodes: readonly string[]
  /** An operator names the `first` voters, or names voters `again`; or the cluster names its first ones itself. */
  readonly kind: 'first' | 'again' | 'automatic'
  /** A minority of the nodes, which need not answer. */
  readonly absent: readonly string[]
}

export class Bootstrap {
  readonly request: BootstrapRequest
  readonly #ports: ElectionPorts
  readonly #epoch: number
  readonly #memberCount: number
  /** Each node answers with its incarnation. */
  readonly #round: Round<number>

  constructor(ports: ElectionPorts, request: BootstrapRequest, now: Now) {
    this.#ports = ports
    this.request = request
    this.#epoch = ports.voters.laterEpoch(ports.timestamp(now))
    this.#memberCount = ports.node.membership.members.size
    const asked = request.nodes.filter((node) => !request.absent.includes(node))
    const untilMs = now.monoMs + COMMAND_MS_MAX
    this.#round = new Round(asked, (node) => this.#nominate(node), { askEveryMs: ASK_EVERY_MS, untilMs })
  }

  /** Asks again. Returns the reason when the epoch has failed. */
  tick(now: Now): Refusal | undefined {
    if (this.#round.isLate(now) || this.#isOutdated) return this.#refusal()
    // The rule `peers`.
    const awaitsPeers = this.request.kind === 'first' && this.#ports.formerPeers.mayStillArrive(now)
    if (!awaitsPeers) this.#round.askIfDue(now)
    return undefined
  }

  #nominate(node: string): void {
    const { nodes, kind } = this.request
    const isAgain = kind === 'again'
    const isAutomatic = kind === 'automatic' && !this.#ports.featureSupport.lacks(node, 'reconfigure')
    const seat = nodes.indexOf(node)
    this.#ports.send(node, { kind: 'nominate', epoch: this.#epoch, seat, isAgain, isAutomatic })
  }

  /** Returns the voters as soon as all have answered. */
  nominated(from: string, { epoch, seat, incarnation }: Nominated, now: Now): Seats | undefined {
    const { nodes } = this.request
    // The voters count from the time of the epoch, so an answer that was long on its way comes too late.
    if (epoch !== this.#epoch || nodes[seat] !== from || this.#round.isLate(now)) return undefined
    this.#round.answered(from, incarnation)
    if (this.#round.missing.length > 0 || this.#isOutdated) return undefined
    return {
      epoch,
      holders: nodes.map((node) => ({ node, incarnation: this.#round.answers.get(node) ?? NO_INCARNATION })),
    }
  }

  /** The cluster has chosen these voters among other members than this node knows now. */
  get #isOutdated(): boolean {
    return this.request.kind === 'automatic' && this.#ports.node.membership.members.size !== this.#memberCount
  }

  #refusal(): Refusal {
    const unknown = this.#round.missing.find((name) => this.#ports.statusOf(name) === undefined)
    return unknown === undefined
      ? { code: 'ERR_TIMEOUT', reason: `${this.#round.missing.join(', ')} did not answer; no voters are set` }
      : { code: 'ERR_NO_SUCH_MEMBER', reason: `${unknown} is not a member; no voters are set` }
  }
}
