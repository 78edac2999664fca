/**
 * A command that names voters without any promises. Each of them first draws a stamp and writes it to its disk. Only then
 * does the list of voters exist, so a voter that finds its stamp in the list knows that it has promised nothing.
 */

import type { Refusal } from '../errors.ts'
import type { Nominated, Seats } from '../protocol/election-message.ts'
import type { Now } from '../protocol/step.ts'
import { COMMAND_MS_MAX, type ElectionPorts } from './election-ports.ts'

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
  /** By node. */
  readonly #stamps = new Map<string, number>()
  readonly #untilMs: number
  #askDueMs = 0

  constructor(ports: ElectionPorts, order: FoundingOrder, now: Now) {
    this.#ports = ports
    this.order = order
    this.#founding = ports.voters.laterFounding(ports.stamp(now))
    this.#memberCount = ports.node.membership.members.size
    this.#untilMs = now.monoMs + COMMAND_MS_MAX
  }

  /** Asks again. Returns the reason when the founding has failed. */
  tick(now: Now): Refusal | undefined {
    const { monoMs } = now
    if (monoMs >= this.#untilMs || this.#isOutdated) return this.#refusal()
    if (monoMs < this.#askDueMs) return undefined
    const { nodes, kind } = this.order
    // The rule `peers`.
    if (kind === 'first' && this.#ports.formerPeers.mayStillArrive(now)) return undefined
    this.#askDueMs = monoMs + ASK_EVERY_MS
    for (const node of this.#missing) {
      const isSelfNamed = kind === 'selfNamed' && !this.#ports.featureSupport.lacks(node, 'reconfigure')
      const seat = nodes.indexOf(node)
      this.#ports.send(node, {
        kind: 'nominate',
        founding: this.#founding,
        seat,
        isAgain: kind === 'again',
        isSelfNamed,
      })
    }
    return undefined
  }

  /** Returns the voters as soon as all have answered. */
  nominated(from: string, { founding, seat, stamp }: Nominated, { monoMs }: Now): Seats | undefined {
    const { nodes } = this.order
    // The voters count from the time of the founding, so an answer that was long on its way comes too late.
    if (founding !== this.#founding || nodes[seat] !== from || monoMs >= this.#untilMs) return undefined
    this.#stamps.set(from, stamp)
    if (this.#missing.length > 0 || this.#isOutdated) return undefined
    return { founding, holders: nodes.map((node) => ({ node, stamp: this.#stamps.get(node) ?? NO_STAMP })) }
  }

  get #missing(): readonly string[] {
    const { nodes, absent } = this.order
    return nodes.filter((node) => !this.#stamps.has(node) && !absent.includes(node))
  }

  /** The cluster has chosen these voters among other members than this node knows now. */
  get #isOutdated(): boolean {
    return this.order.kind === 'selfNamed' && this.#ports.node.membership.members.size !== this.#memberCount
  }

  #refusal(): Refusal {
    const unknown = this.#missing.find((name) => this.#ports.statusOf(name) === undefined)
    return unknown === undefined
      ? { code: 'ERR_TIMEOUT', reason: `${this.#missing.join(', ')} did not answer; no voters are set` }
      : { code: 'ERR_NO_SUCH_MEMBER', reason: `${unknown} is no member; no voters are set` }
  }
}
