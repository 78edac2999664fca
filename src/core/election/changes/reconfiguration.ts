/**
 * Replaces the voter list with any other, preserving all promises. It acquires the lease `hearsay/voters`, freezes the
 * voters, installs the promises of a quorum on the next voters, and saves the next list in the configuration.
 * Invariant: until a quorum has saved that list, the current voters can be thawed, and afterwards they are no longer
 * needed.
 */

import { invariant } from '../../errors.ts'
import type {
  Ballot,
  Held,
  ReconfigurationMessage,
  Seats,
  SnapshotAnswer,
  VoteSnapshot,
} from '../../protocol/election-message.ts'
import type { Now } from '../../protocol/step.ts'
import type { BulkSender } from '../base/bulk-sender.ts'
import {
  type Configuration,
  decodeConfiguration,
  encodeConfiguration,
  FROZEN,
  firstConfigurationLease,
  OPEN,
} from '../base/configuration.ts'
import { DRAIN_MS, type ElectionPorts } from '../base/election-ports.ts'
import { mergeSnapshots, type Tombstones, withoutTombstones } from '../base/promises.ts'
import { Round } from '../base/round.ts'
import type { VoterCall } from '../base/voter-call.ts'
import type { Candidate, CandidateEvent } from '../leases/candidate.ts'
import { lockConfiguration } from './configuration-lock.ts'

/** A step fails when nodes have not answered within this time plus two round trips, ms. */
const STEP_MS = 1_000
const ASK_EVERY_MS = 50
/** Resent less often, because a snapshot may be several megabytes. */
const INSTALL_EVERY_MS = 500
/** Both intervals grow by a round trip, up to this. A measurement may include a pause, and must not stall a shutdown. */
const ANSWER_WAIT_MS_MAX = 500
/** A snapshot lists every run that has written. Busy nodes need about this long to exchange a thousand of them. */
const THOUSAND_RUNS_MS = 25
/** A step with snapshots allows for this many in a row, since one node sends or receives them all. */
const SNAPSHOTS_PER_STEP = 5
/** Any lease time of the lock allows for this much transfer of saved states. */
const UNEXPECTED_MS_MAX = 50

export interface Goal {
  readonly nodes: readonly string[]
  readonly isAutomatic: boolean
  /** The next list starts without these. It replaces the current one even if it has the same nodes. */
  readonly swept?: Tombstones
}

/**
 * `reached`: success. `overtaken`: another reconfiguration came first, or had to be finished first. `failed`: `silent`
 * lists the nodes that did not answer, and is empty if the lease was unavailable or lost.
 */
export type Outcome =
  | { readonly kind: 'reached' }
  | { readonly kind: 'overtaken' }
  | { readonly kind: 'failed'; readonly silent: readonly string[]; readonly maybeApplied: boolean }

export interface ReconfigurationPorts extends ElectionPorts {
  /** Whether this voter is expected to answer. */
  isAvailable(voter: string, now: Now): boolean
  /** Whether the node has announced that it is shutting down or leaving. */
  isDeparting(name: string, now: Now): boolean
  /** Publishes the next list once it is decided. */
  announce(seats: Seats, isAutomatic: boolean, now: Now): void
  /** The longest round trip to a peer, ms. */
  roundTripMs(): number
  /** A snapshot has at least this many promises. */
  statesCount(): number
  /** How long the saved states prolong the transfer of a snapshot. */
  statesTransferMs(): number
  readonly bulkSender: BulkSender
}

export interface ReconfigurationRequest {
  readonly op: number
  /** The deadline for acquiring the lease, monotonic ms. */
  readonly untilMs: number
  /** Called while the lease is held. Returns `undefined` to change nothing. */
  goalFor(configuration: Configuration, now: Now): Goal | undefined
  end(outcome: Outcome, now: Now): void
}

type Step =
  | { readonly kind: 'locking' }
  | { readonly kind: 'inviting'; readonly goal: Goal; readonly round: Round<true> }
  /** Waits until a quorum has saved the configuration. */
  | { readonly kind: 'saving'; saved(now: Now): void }
  | Collecting
  | Installing
  | { readonly kind: 'over' }

interface Collecting {
  readonly kind: 'collecting'
  readonly goal: Goal
  readonly ballot: Ballot
  readonly round: Round<SnapshotAnswer>
  /** The end of the wait for snapshots beyond a quorum, monotonic ms. */
  readonly graceUntilMs: number
}

interface Installing {
  readonly kind: 'installing'
  readonly goal: Goal
  readonly ballot: Ballot
  /** The answer is the incarnation of the node. */
  readonly round: Round<number>
}

const REACHED: Outcome = { kind: 'reached' }
const OVERTAKEN: Outcome = { kind: 'overtaken' }

export class Reconfiguration implements VoterCall {
  readonly #ports: ReconfigurationPorts
  readonly #request: ReconfigurationRequest
  readonly #lock: Candidate
  /** The transfer of saved states for which the lease time of the lock allows. */
  readonly #expectedTransferMs: number
  /** The lock emits events from within its own methods, so they are queued to avoid reentrancy. */
  readonly #events: CandidateEvent[] = []
  #step: Step = { kind: 'locking' }
  /** The latest configuration that this call has read or saved. */
  #configuration: Configuration

  constructor(ports: ReconfigurationPorts, request: ReconfigurationRequest, now: Now) {
    this.#ports = ports
    this.#request = request
    this.#configuration = { isAutomatic: false, next: ports.voters.successorOf(ports.voters.seats), phase: OPEN }
    this.#expectedTransferMs = ports.statesTransferMs()
    this.#lock = lockConfiguration(
      ports,
      request.op,
      (event) => this.#events.push(event),
      now,
      this.#expectedTransferMs,
    )
  }

  tick(now: Now): void {
    this.#lock.tick(now)
    this.#advance(now)
  }

  held(from: string, answer: Held, now: Now): void {
    this.#lock.held(from, answer, now)
    this.#advance(now)
  }

  offered(seat: number, now: Now): void {
    this.#lock.offered(seat, now)
  }

  listChanged(now: Now): void {
    this.#end(OVERTAKEN, now)
  }

  answered(from: string, answer: ReconfigurationMessage, now: Now): void {
    const step = this.#step
    if (step.kind === 'inviting' && answer.kind === 'accepted') step.round.answered(from, true)
    else if (step.kind === 'collecting' && answer.kind === 'snapshot' && isSameBallot(answer, step.ballot))
      step.round.answered(from, answer)
    else if (step.kind === 'installing' && answer.kind === 'installed' && isSameBallot(answer, step.ballot))
      step.round.answered(from, answer.incarnation)
    this.#advance(now)
  }

  #advance(now: Now): void {
    for (const event of this.#events.splice(0)) this.#onLockEvent(event, now)
    const step = this.#step
    if (step.kind === 'locking' && now.monoMs >= this.#request.untilMs) this.#end(failure([]), now)
    else if (step.kind === 'inviting') this.#checkInvitations(step.goal, step.round, now)
    else if (step.kind === 'collecting') this.#checkSnapshots(step, now)
    else if (step.kind === 'installing') this.#checkInstallations(step, now)
    if ('round' in this.#step) this.#step.round.askIfDue(now)
  }

  #onLockEvent(event: CandidateEvent, now: Now): void {
    const step = this.#step
    if (event.kind === 'lost') this.#end({ kind: 'failed', silent: [], maybeApplied: step.kind === 'saving' }, now)
    else if (event.kind === 'held' && step.kind === 'locking') this.#locked(decodeConfiguration(event.state), now)
    else if (event.kind === 'saved' && step.kind === 'saving') step.saved(now)
  }

  #locked(found: Configuration | undefined, now: Now): void {
    const { voters } = this.#ports
    if (found !== undefined && found.next > voters.seats.epoch) this.#configuration = found
    const { phase, isAutomatic } = this.#configuration
    // The rule `decide`: the previous holder may already have announced this list, so it is final.
    if (phase.kind === 'decided') {
      this.#announce(OVERTAKEN, now)
      return
    }
    // The rule `resume`: a minority may have stored a decision. A newer freeze must override it before any voter thaws.
    if (phase.kind === 'frozen') {
      this.#save({ phase: FROZEN }, now, (later) => this.#thaw(OVERTAKEN, later))
      return
    }
    const goal: Goal = this.#request.goalFor(this.#configuration, now) ?? { nodes: voters.names, isAutomatic }
    // Saving an unchanged configuration also corrects a voter that has missed the latest one.
    if (voters.consistsOf(goal.nodes) && goal.swept === undefined)
      this.#save({ isAutomatic: goal.isAutomatic }, now, (later) => this.#end(REACHED, later))
    // A node without a seat may have learned of the states only from the votes. Its caller starts over, with a longer lease.
    else if (this.#ports.statesTransferMs() > this.#expectedTransferMs + UNEXPECTED_MS_MAX) this.#end(OVERTAKEN, now)
    else this.#invite(goal, now)
  }

  #invite(goal: Goal, now: Now): void {
    const { bulkSender, statesCount } = this.#ports
    // These nodes would accept, and the voters would then be frozen in vain.
    const unfit = goal.nodes.filter((node) => !bulkSender.admitsCount(node, statesCount(), now))
    if (unfit.length > 0) {
      this.#end(failure(unfit), now)
      return
    }
    // The newest writes show whether a node is up to date. Only the rule `install` needs all of them.
    const latestWrites = this.#ports.node.state.coverage.newestWrites.toEntries()
    const ask = (node: string): void => this.#ports.send(node, { kind: 'invite', latestWrites })
    this.#step = { kind: 'inviting', goal, round: this.#newRound(goal.nodes, ask, ASK_EVERY_MS, now) }
  }

  #checkInvitations(goal: Goal, round: Round<true>, now: Now): void {
    const { isDeparting, statusOf } = this.#ports
    // Fail early: these nodes will never accept, and a voter that is shutting down has little time for a retry.
    const departed = round.missing.filter((node) => isDeparting(node, now) || statusOf(node) === 'left')
    if (round.missing.length === 0) this.#save({ phase: FROZEN }, now, (later) => this.#collect(goal, later))
    else if (departed.length > 0) this.#end(failure(departed), now)
    else if (round.isLate(now)) this.#end(failure(round.missing), now)
  }

  #collect(goal: Goal, now: Now): void {
    const ballot = { epoch: this.#configuration.next, ballot: this.#lock.savedNumber }
    const ask = (node: string): void => this.#ports.send(node, { kind: 'snapshotQuery', ...ballot })
    const { names } = this.#ports.voters
    const transferMs = this.#snapshotTransferMs()
    const round = this.#newRound<SnapshotAnswer>(names, ask, ASK_EVERY_MS, now, transferMs)
    const lastAskMs = now.monoMs + DRAIN_MS + ASK_EVERY_MS + this.#answerWaitMs(names) + transferMs
    const graceUntilMs = lastAskMs + 2 * this.#ports.roundTripMs() + transferMs
    this.#step = { kind: 'collecting', goal, ballot, round, graceUntilMs }
  }

  /** The rule `snapshot`. Snapshots beyond a quorum help to distinguish lease holders from candidates that lost. */
  #checkSnapshots(step: Collecting, now: Now): void {
    const { voters, isAvailable } = this.#ports
    const { round } = step
    const valid = [...round.answers].filter(([voter, { incarnation }]) => voters.isCurrent(voter, incarnation))
    const expectsMore = now.monoMs < step.graceUntilMs && round.missing.some((voter) => isAvailable(voter, now))
    if (valid.length >= voters.quorumSize && !expectsMore) {
      const snapshots = valid.map(([, { snapshot }]) => snapshot)
      this.#install(step, withoutTombstones(mergeSnapshots(snapshots, voters.names.length), step.goal.swept), now)
    } else if (round.isLate(now)) this.#thaw(failure(round.missing), now)
  }

  #install({ goal, ballot }: Collecting, joined: VoteSnapshot, now: Now): void {
    // The rule `rank`.
    const configuration = firstConfigurationLease(goal.isAutomatic, ballot.epoch + 1)
    const snapshot = { ...joined, leases: [...joined.leases, configuration] }
    const { seats } = this.#ports.voters
    const { bulkSender } = this.#ports
    const subject = `install ${ballot.epoch} ${ballot.ballot}`
    const ask = (node: string, later: Now): void => {
      if (bulkSender.isUnderWay(node, subject, later)) return
      const install = { kind: 'install', ...ballot, seat: goal.nodes.indexOf(node), seats, snapshot } as const
      if (bulkSender.admit(node, subject, install, later)) this.#ports.send(node, install)
    }
    const round = this.#newRound<number>(goal.nodes, ask, INSTALL_EVERY_MS, now, this.#snapshotTransferMs())
    this.#step = { kind: 'installing', goal, ballot, round }
  }

  #checkInstallations({ goal, round }: Installing, now: Now): void {
    if (round.missing.length === 0) {
      const holders = goal.nodes.map((node) => ({ node, incarnation: round.answers.get(node) ?? 0 }))
      const decision = { isAutomatic: goal.isAutomatic, phase: { kind: 'decided', holders } } as const
      // The rule `decide`.
      this.#save(decision, now, (later) => this.#announce(REACHED, later))
      return
    }
    // The voters are frozen, so they do not wait for a node that has stopped since its invitation.
    const stopped = round.missing.filter((node) => this.#ports.statusOf(node) === 'left')
    if (stopped.length > 0) this.#thaw(failure(stopped), now)
    else if (round.isLate(now)) this.#thaw(failure(round.missing), now)
  }

  #announce(outcome: Outcome, now: Now): void {
    const { phase, next, isAutomatic } = this.#configuration
    invariant(phase.kind === 'decided', 'only a decided list is announced')
    this.#step = { kind: 'over' }
    this.#ports.announce({ epoch: next, holders: phase.holders }, isAutomatic, now)
    this.#request.end(outcome, now)
  }

  #thaw(outcome: Outcome, now: Now): void {
    this.#save({ phase: OPEN }, now, (later) => this.#end(outcome, later))
  }

  #save(change: Partial<Configuration>, now: Now, saved: (now: Now) => void): void {
    invariant(this.#configuration.phase.kind !== 'decided', 'a decision is never taken back')
    this.#configuration = { ...this.#configuration, ...change }
    this.#step = { kind: 'saving', saved }
    this.#lock.save(encodeConfiguration(this.#configuration), now)
  }

  #newRound<Answer>(
    nodes: readonly string[],
    ask: (node: string, now: Now) => void,
    askEveryMs: number,
    now: Now,
    transferMs = 0,
  ): Round<Answer> {
    const untilMs = now.monoMs + STEP_MS + 2 * this.#ports.roundTripMs() + SNAPSHOTS_PER_STEP * transferMs
    return new Round(nodes, ask, { askEveryMs: askEveryMs + this.#answerWaitMs(nodes) + transferMs, untilMs })
  }

  #snapshotTransferMs(): number {
    const runsMs = THOUSAND_RUNS_MS * Math.floor(this.#ports.node.state.coverage.latestWrites.size / 1_000)
    return runsMs + this.#ports.statesTransferMs()
  }

  /** A request that is repeated before its answer can have arrived only lengthens the queue of a slow line. */
  #answerWaitMs(nodes: readonly string[]): number {
    const roundTripsMs = nodes.map((node) => this.#ports.roundTripOf(node) ?? 0)
    return Math.min(Math.max(...roundTripsMs), ANSWER_WAIT_MS_MAX)
  }

  #end(outcome: Outcome, now: Now): void {
    if (this.#step.kind === 'over') return
    this.#step = { kind: 'over' }
    this.#lock.resign()
    this.#request.end(outcome, now)
  }
}

function failure(silent: readonly string[]): Outcome {
  return { kind: 'failed', silent, maybeApplied: false }
}

function isSameBallot(one: Ballot, other: Ballot): boolean {
  return one.epoch === other.epoch && one.ballot === other.ballot
}
