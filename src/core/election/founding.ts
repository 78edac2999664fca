/**
 * A command that names voters without any promises. Each of them first draws a stamp and writes it to its disk. Only then
 * does the list of voters exist, so a voter that finds its stamp in the list knows that it has promised nothing.
 */

import type { Refusal } from '../errors.ts'
import type { Nominated, Seats } from '../protocol/election-message.ts'
import type { Now } from '../protocol/step.ts'
import { COMMAND_MS_MAX, type ElectionPorts } from './election-ports.ts'
import { Round } from './round.ts'

const ASK_EVERY_MS = 500
/** The stamp of a voter that was absent. It has drawn none, so it takes its seat as after the loss of its disk. */
const NO_STAMP = 0

export interface FoundingOrder {
  readonly op: number
  readonly nodes: readonly string[]
  /** An operator names the `first` voters, or names voters `again`; or the cluster names its first ones itself. */
  readonly kind: 'first' | 'again' | 'selfNamed'
  /** A minority of the nodes, which need not answer. */
  readonly absent: readonly string[]
}

export class Founding {
  readonly order: FoundingOrder
  readonly #ports: ElectionPorts
  readonly #founding: number
  readonly #memberCount: number
  /** Each node answers with its stamp. */
  readonly #round: Round<number>

  constructor(ports: ElectionPorts, order: FoundingOrder, now: Now) {
    this.#ports = ports
    this.order = order
    this.#founding = ports.voters.laterFounding(ports.stamp(now))
    this.#memberCount = ports.node.membership.members.size
    const asked = order.nodes.filter((node) => !order.absent.includes(node))
    const untilMs = now.monoMs + COMMAND_MS_MAX
    this.#round = new Round(asked, (node) => this.#nominate(node), { askEveryMs: ASK_EVERY_MS, untilMs })
  }

  /** Asks again. Returns the reason when the founding has failed. */
  tick(now: Now): Refusal | undefined {
    if (this.#round.isLate(now) || this.#isOutdated) return this.#refusal()
    // The rule `peers`.
    const awaitsPeers = this.order.kind === 'first' && this.#ports.formerPeers.mayStillArrive(now)
    if (!awaitsPeers) this.#round.askIfDue(now)
    return undefined
  }

  #nominate(node: string): void {
    const { nodes, kind } = this.order
    const isAgain = kind === 'again'
    const isSelfNamed = kind === 'selfNamed' && !this.#ports.featureSupport.lacks(node, 'reconfigure')
    const seat = nodes.indexOf(node)
    this.#ports.send(node, { kind: 'nominate', founding: this.#founding, seat, isAgain, isSelfNamed })
  }

  /** Returns the voters as soon as all have answered. */
  nominated(from: string, { founding, seat, stamp }: Nominated, now: Now): Seats | undefined {
    const { nodes } = this.order
    // The voters count from the time of the founding, so an answer that was long on its way comes too late.
    if (founding !== this.#founding || nodes[seat] !== from || this.#round.isLate(now)) return undefined
    this.#round.answered(from, stamp)
    if (this.#round.missing.length > 0 || this.#isOutdated) return undefined
    return { founding, holders: nodes.map((node) => ({ node, stamp: this.#round.answers.get(node) ?? NO_STAMP })) }
  }

  /** The cluster has chosen these voters among other members than this node knows now. */
  get #isOutdated(): boolean {
    return this.order.kind === 'selfNamed' && this.#ports.node.membership.members.size !== this.#memberCount
  }

  #refusal(): Refusal {
    const unknown = this.#round.missing.find((name) => this.#ports.statusOf(name) === undefined)
    return unknown === undefined
      ? { code: 'ERR_TIMEOUT', reason: `${this.#round.missing.join(', ')} did not answer; no voters are set` }
      : { code: 'ERR_NO_SUCH_MEMBER', reason: `${unknown} is not a member; no voters are set` }
  }
}
