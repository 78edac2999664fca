/** The commands that name and change the voters, and the answers of this node when it is named. */

import type { Refusal } from '../errors.ts'
import type { Nominate, Nominated, SeatHolder, Seats } from '../protocol/election-message.ts'
import type { Now } from '../protocol/step.ts'
import { COMMAND_MS_MAX, type ElectionPorts } from './election-ports.ts'
import { Founding, type FoundingOrder } from './founding.ts'
import type { Goal, Outcome, ReconfigurationOrder } from './reconfiguration.ts'
import type { Standings } from './standings.ts'
import type { VoterCall } from './voter-call.ts'
import { VoterPoll } from './voter-poll.ts'
import { refusalOf, VoterReplacement } from './voter-replacement.ts'

/** Named voters have this time to learn of each other before the command ends, ms. */
const FOUNDED_MS = 2_000
/** No caller waits for the first voters as for a command. */
const NO_OP = 0
const NAMING: Refusal = { code: 'ERR_NOT_READY', reason: 'another command is already naming the voters' }

interface VoterCommandsPorts extends ElectionPorts {
  readonly standings: Standings
  /** The call gets the answers for this number. */
  begin(op: number, call: VoterCall): void
  /** Ends that call, and answers its caller. */
  end(op: number, refusal?: Refusal): void
  reconfigure(order: Omit<ReconfigurationOrder, 'op'>, now: Now): void
  announce(seats: Seats, isSelfNamed: boolean, now: Now): void
  replaced(seat: number, holder: SeatHolder, now: Now): void
}

export class VoterCommands {
  readonly #ports: VoterCommandsPorts
  /** The command that names the voters just now. */
  #founding: Founding | undefined

  constructor(ports: VoterCommandsPorts) {
    this.#ports = ports
  }

  get isNaming(): boolean {
    return this.#founding !== undefined
  }

  /** Names the voters. `isAgain`: also if the cluster has had others, whose leases then no longer count. */
  nameVoters(op: number, nodes: readonly string[], isAgain: boolean, now: Now): void {
    if (this.#hasVoters && !isAgain) this.#fix(op, nodes, now.monoMs + COMMAND_MS_MAX, now)
    else if (this.#founding !== undefined) this.#ports.end(op, NAMING)
    else this.#found({ op, nodes, kind: isAgain ? 'again' : 'first', absent: [] }, now)
  }

  /** The cluster names its own first voters. The `absent` ones get their seats without an answer. */
  nameFirstVoters(nodes: readonly string[], absent: readonly string[], now: Now): void {
    this.#found({ op: NO_OP, nodes, kind: 'selfNamed', absent }, now)
  }

  /** The present voters follow the membership from now on. */
  makeSelfNamed(op: number, now: Now, untilMs: number = now.monoMs + COMMAND_MS_MAX): void {
    const { voters, reconfigure, end } = this.#ports
    const goalFor = (): Goal => ({ nodes: voters.names, isSelfNamed: true })
    const ended = (outcome: Outcome, later: Now): void => {
      if (outcome.kind === 'overtaken') this.makeSelfNamed(op, later, untilMs)
      else end(op, outcome.kind === 'failed' ? timeoutOf(outcome) : undefined)
    }
    reconfigure({ untilMs, goalFor, end: ended }, now)
  }

  /** Another node takes the seat of a voter. */
  replaceVoter(op: number, former: string, next: string, now: Now): void {
    const { voters, stamp, replaced, begin } = this.#ports
    const end = (failure?: Refusal): void => this.#ports.end(op, failure)
    const refusal = refusalOf(this.#ports, former, next)
    if (refusal !== undefined) {
      end(refusal)
      return
    }
    const take = (seat: number, later: Now): void =>
      replaced(seat, { node: next, stamp: voters.laterStamp(seat, stamp(later)) }, later)
    begin(op, new VoterReplacement(this.#ports, { op, former, next, take, end }, now))
  }

  tick(now: Now): void {
    const founding = this.#founding
    const refusal = founding?.tick(now)
    if (founding === undefined || refusal === undefined) return
    this.#founding = undefined
    this.#ports.end(founding.order.op, refusal)
  }

  /** Draws a stamp for the founding, and tells it when the disk holds it. */
  nominate(from: string, { founding, seat, isAgain, isSelfNamed }: Nominate, now: Now): void {
    const { voters, send, sendAfter, append } = this.#ports
    if (voters.seats.founding >= founding || (this.#hasVoters && !isAgain)) {
      send(from, { kind: 'seats', seats: voters.seats })
      return
    }
    // The rule `peers`: this node may have forgotten the voters. The sender repeats its question.
    if (!isAgain && this.#ports.formerPeers.mayStillArrive(now)) return
    const { stamp, index = 0 } = voters.nominated(founding, seat, () => {
      const nominee = { founding, seat, stamp: this.#ports.stamp(now), isAgain, isSelfNamed }
      return { ...nominee, index: append({ kind: 'nominee', ...nominee }) }
    })
    sendAfter(index, from, { kind: 'nominated', founding, seat, stamp })
  }

  /** With the last answer the list of voters exists. */
  nominated(from: string, answer: Nominated, now: Now): void {
    const founding = this.#founding
    const seats = founding?.nominated(from, answer, now)
    if (founding === undefined || seats === undefined) return
    this.#founding = undefined
    this.#ports.announce(seats, founding.order.kind === 'selfNamed', now)
    this.#endWhenAllVote(founding.order.op, now)
  }

  /** This node has learned of a list, so a first founding comes too late. */
  listChanged(now: Now): void {
    const order = this.#founding?.order
    if (order === undefined || order.kind === 'again') return
    this.#founding = undefined
    if (order.kind === 'first') this.nameVoters(order.op, order.nodes, false, now)
  }

  get #hasVoters(): boolean {
    return this.#ports.voters.state !== 'unnamed'
  }

  #found(order: FoundingOrder, now: Now): void {
    this.#founding = new Founding(this.#ports, order, now)
    this.tick(now)
  }

  /** An operator names voters although the cluster has some. A self-named list moves to these nodes, and stays there. */
  #fix(op: number, nodes: readonly string[], untilMs: number, now: Now): void {
    const { standings, voters, reconfigure, end } = this.#ports
    const refusal = standings.mode.isFixed ? this.#refusalOfFixed(nodes) : this.#refusalOfMove(nodes)
    // The rule `confirm`: this node may have missed a change of the list or of its charter.
    if (refusal !== undefined || !standings.mode.hasBeenSelfNamed) {
      end(op, refusal)
      return
    }
    const ended = (outcome: Outcome, later: Now): void => {
      if (outcome.kind === 'overtaken') this.#fix(op, nodes, untilMs, later)
      else if (outcome.kind === 'failed') end(op, timeoutOf(outcome))
      else if (voters.consistsOf(nodes)) this.#endWhenAllVote(op, later)
      else end(op, this.#refusalOfFixed(nodes))
    }
    // The rule `charter`: another command may have fixed the list meanwhile.
    const goalFor: ReconfigurationOrder['goalFor'] = (charter) =>
      charter.isSelfNamed ? { nodes, isSelfNamed: false } : undefined
    reconfigure({ untilMs, goalFor, end: ended }, now)
  }

  #refusalOfFixed(nodes: readonly string[]): Refusal | undefined {
    const { voters } = this.#ports
    if (voters.consistsOf(nodes)) return undefined
    const advice = '`hearsay voters replace` changes one; to name others, run `hearsay voters auto` first'
    return { code: 'ERR_NOT_ALLOWED', reason: `the cluster has voters already: ${voters.names.join(', ')}; ${advice}` }
  }

  #refusalOfMove(nodes: readonly string[]): Refusal | undefined {
    const { voters, statusOf, featureSupport } = this.#ports
    if (voters.consistsOf(nodes)) return undefined
    const absent = nodes.find((name) => statusOf(name) !== 'alive')
    if (absent !== undefined)
      return { code: 'ERR_NO_SUCH_MEMBER', reason: `${absent} is not a live member; the voters stay as they are` }
    const outdated = nodes.find((name) => featureSupport.lacks(name, 'reconfigure'))
    if (outdated === undefined) return undefined
    return {
      code: 'ERR_NOT_ALLOWED',
      reason: `${outdated} has an older version, and cannot take over: upgrade it first`,
    }
  }

  #endWhenAllVote(op: number, now: Now): void {
    if (op === NO_OP) return
    const all = [...this.#ports.voters.seats.holders.keys()]
    const order = { id: op, seats: all, wanted: all.length, untilMs: now.monoMs + FOUNDED_MS, mayBeNew: true }
    const poll = new VoterPoll(this.#ports, order, () => this.#ports.end(op))
    this.#ports.begin(op, poll)
    poll.tick(now)
  }
}

function timeoutOf({ silent, maybeApplied }: Extract<Outcome, { readonly kind: 'failed' }>): Refusal {
  const cause =
    silent.length > 0
      ? `${silent.join(', ')} did not answer`
      : 'too few voters answered, or another command is changing them'
  if (maybeApplied) return { code: 'ERR_TIMEOUT', reason: `${cause}; the change may still take effect`, maybeApplied }
  return { code: 'ERR_TIMEOUT', reason: `${cause}; the voters stay as they are` }
}
