/**
 * The seat of this node, if it has one. Its voter votes only while it is sure of everything that the seat has promised.
 * After a start, and after the loss of a disk, the other voters must say first that it still has the seat, and what it has
 * promised.
 */

import { HLC_PER_MS, unixMsFromHlc } from '../../model/hybrid-clock.ts'
import type {
  ElectionChange,
  Hold,
  Promised,
  Promises,
  Query,
  Recall,
  Recalled,
  Release,
  SeatHolder,
  SnapshotQuery,
} from '../../protocol/election-message.ts'
import type { Now } from '../../protocol/step.ts'
import { decodeConfiguration, firstConfigurationLease } from '../base/configuration.ts'
import {
  COMMAND_MS_MAX,
  CONFIGURATION_LEASE,
  type ElectionPorts,
  LEASE_MS_MAX,
  LEASE_MS_MIN,
  TRUST_DISK_ADVICE,
  VOTER_MARGIN,
} from '../base/election-ports.ts'
import { mergePromises } from '../base/promises.ts'
import { INCARNATION_GAP, type Nominee } from '../base/voter-list.ts'
import { Voter } from '../leases/voter.ts'
import { type Incoming, IncomingSeat } from './incoming-seat.ts'
import { SeatCheck, type Witnesses } from './seat-check.ts'
import { SeatRecovery } from './seat-recovery.ts'

/** Messages that wait until the voter votes, ms and number. After this time the sender asks again. */
const POSTPONED_MS = LEASE_MS_MIN / 3
const POSTPONED_MAX = 1_000
/** Former voters hear of an epoch within this time, ms. */
const LIST_PROPAGATION_MS = 4_000
/** A voter that asks the others, and cannot vote after this time, logs the reason, ms. */
const WARN_MS = 5_000

interface OwnSeatPorts extends ElectionPorts {
  replaced(seat: number, holder: SeatHolder, now: Now): void
}

type ToVoter = Hold | Query | Release | Recall

export class OwnSeat {
  readonly incoming: IncomingSeat
  readonly #ports: OwnSeatPorts
  #voter: Voter | undefined
  #recovery: SeatRecovery | undefined
  /** Set until this node knows whether the seat is still its own. */
  #seatCheck: SeatCheck | undefined
  /** The voters that this one has named when it stopped in good order. Set until it takes its seat again. */
  #witnesses: readonly number[] | undefined
  /** Messages for the voter while it does not vote. */
  #postponed: { readonly from: string; readonly message: ToVoter; readonly atMs: number }[] = []
  #warnDueMs = Number.POSITIVE_INFINITY

  constructor(ports: OwnSeatPorts) {
    this.#ports = ports
    this.incoming = new IncomingSeat(ports)
  }

  get voter(): Voter | undefined {
    return this.#voter
  }

  /** The voters that this one waits for before it votes; `undefined` if it votes, or has no seat. */
  get awaited(): readonly string[] | undefined {
    return this.#recovery?.missing ?? this.#seatCheck?.missing
  }

  replay(change: ElectionChange): void {
    this.incoming.replay(change)
    // These are no votes, and may follow a stop in good order.
    if (['nominee', 'distrusted', 'seats', 'incoming', 'automatic'].includes(change.kind)) return
    this.#witnesses = change.kind === 'closed' ? change.witnesses : undefined
    if (change.kind === 'left') this.#voter = undefined
    else if (change.kind === 'seat') this.#voter = this.#newVoter(change.seat, change.incarnation, change)
    else this.#voter?.replay(change)
  }

  /** The disk may lack any promise. */
  forget(): void {
    this.incoming.forget()
    this.#voter = undefined
    this.#recovery = undefined
    this.#witnesses = undefined
  }

  start(now: Now): void {
    this.incoming.start()
    if (this.#voter === undefined) return
    const { self, voters, node } = this.#ports
    const { epoch, seat, incarnation } = this.#voter
    const holder = voters.seats.holders[seat]
    if (epoch !== voters.seats.epoch || holder?.node !== self) return
    // The former process may have counted its incarnation on by rule 18, and stopped before it voted.
    const isTrusted = node.options.trustDisk && holder.incarnation - incarnation < INCARNATION_GAP
    if (isTrusted) this.#claim(seat, 'any', now)
    else if (holder.incarnation === incarnation) this.#claim(seat, this.#witnesses, now)
  }

  /** The node stops in good order. It votes no more, and names the voters that will know whether its disk is the latest. */
  close(hasStoppedAlongside: (voter: string) => boolean): void {
    if (this.#voter?.isVoting !== true) return
    this.#voter.isVoting = false
    const { seat } = this.#voter
    const { node, voters, append } = this.#ports
    const { quorumSize } = voters
    // A voter that is there, or was there a moment ago, returns sooner than one that has been away for long.
    const seenMs = (name: string): number => {
      const isPresent = node.linked.has(name) || hasStoppedAlongside(name)
      return isPresent ? Number.MAX_SAFE_INTEGER : (node.membership.members.get(name)?.heardMs ?? -1)
    }
    // The rule `pair`: among equals the names decide, so voters that stop together choose each other.
    const others = voters.names.filter((_, other) => other !== seat).sort()
    others.sort((one, other) => seenMs(other) - seenMs(one))
    const witnesses = others.slice(0, quorumSize - 1).map((name) => voters.names.indexOf(name))
    append({ kind: 'closed', witnesses })
  }

  /** The changes whose replay leads to the present state. */
  *changes(): Iterable<ElectionChange> {
    yield* this.incoming.changes()
    if (this.#voter !== undefined) yield* this.#voter.changes()
    if (this.#witnesses !== undefined) yield { kind: 'closed', witnesses: this.#witnesses }
  }

  linked(peer: string): void {
    if (this.#recovery?.missing.includes(peer)) this.#recovery.ask(peer)
  }

  tick(now: Now): void {
    this.#voter?.tick(now.monoMs)
    this.#seatCheck?.tick(now)
    this.#endSeatCheck(now)
    this.#recovery?.tick(now)
    this.#endRecovery(now)
    if (now.monoMs < this.#warnDueMs) return
    this.#warnDueMs = Number.POSITIVE_INFINITY
    const { awaited } = this
    if (awaited === undefined) return
    const { effects, options } = this.#ports.node
    const text =
      'This voter cannot vote yet: its disk may be missing votes, and it is waiting to recover them from the listed voters'
    const mayTrust = this.#voter !== undefined && !options.trustDisk
    effects.log('warn', { voters: awaited }, mayTrust ? `${text}; ${TRUST_DISK_ADVICE}` : text)
  }

  /** While the voter does not vote, it keeps the message. */
  receive(from: string, message: ToVoter, now: Now): void {
    if (message.kind === 'recall') this.#sendPromises(from, message)
    const voter = this.#voter
    if (voter?.isVoting !== true) this.#postpone(from, message, now)
    else if (message.kind === 'hold') this.#hold(voter, from, message, now)
    else if (message.kind === 'query') voter.query(from, message, now.monoMs)
    else if (message.kind === 'release') this.#release(voter, from, message, now)
  }

  #release(voter: Voter, from: string, release: Release, now: Now): void {
    voter.release(from, release, now.monoMs)
    if (!voter.isFrozen) return
    // A postponed question of this attempt would leave its state at this voter alone.
    const isReleased = (message: ToVoter): boolean => message.kind === 'hold' && message.attempt === release.attempt
    this.#postponed = this.#postponed.filter(({ message }) => !isReleased(message))
    // The snapshot may be older than the release, and nodes of older versions do not repeat it.
    this.#postpone(from, release, now)
  }

  #hold(voter: Voter, from: string, hold: Hold, now: Now): void {
    if (hold.name === CONFIGURATION_LEASE) this.#holdConfigurationLease(voter, from, hold, now)
    // The rule `freeze`.
    else if (voter.isFrozen) this.#postpone(from, hold, now)
    else voter.hold(from, hold, now.monoMs)
  }

  #holdConfigurationLease(voter: Voter, from: string, hold: Hold, now: Now): void {
    const { seats } = this.#ports.voters
    const configuration = decodeConfiguration(hold.state?.value)
    // The rule `rank`: the configuration of a former list would overrule that of the present one by its number.
    if (configuration !== undefined && configuration.next <= voter.epoch) {
      this.#ports.send(from, { kind: 'seats', seats })
      return
    }
    const wasFrozen = voter.isFrozen
    voter.hold(from, hold, now.monoMs)
    if (wasFrozen && !voter.isFrozen) this.#processPostponed(now)
  }

  /** The rule `snapshot`: a voter answers only if this ballot, or a later one, has frozen it. */
  sendSnapshot(from: string, { epoch, ballot }: SnapshotQuery, now: Now): void {
    const { node, voters, ranges } = this.#ports
    const voter = this.#voter
    if (voter?.isVoting !== true || !voter.isFrozen) return
    if (voter.configuration?.next !== epoch || voter.configurationNumber < ballot) return
    const latestEnd = ranges.exactEnd()
    // The rule `drain`: the node that asked repeats its question.
    const hasOpenRange = latestEnd > node.state.clock.now(now.wallMs)
    if (hasOpenRange && voter.isDraining(now.monoMs)) return
    const agreed = { latestEnd, latestWrites: node.state.coverage.latestWrites.toEntries() }
    const snapshot = { floor: voter.floor, leases: voter.snapshot(now.monoMs), agreed }
    const answer = {
      kind: 'snapshot',
      epoch,
      ballot,
      incarnation: voter.incarnation,
      seats: voters.seats,
      snapshot,
    } as const
    node.effects.add({ kind: 'sync' })
    this.#ports.sendAfter(node.pendingRecords.appended, from, answer)
  }

  #postpone(from: string, message: ToVoter, { monoMs: atMs }: Now): void {
    if (this.#voter === undefined && this.#recovery === undefined && this.#seatCheck === undefined) return
    if (this.#postponed.length < POSTPONED_MAX) this.#postponed.push({ from, message, atMs })
    else this.#postponed = this.#postponed.filter((one) => atMs < one.atMs + POSTPONED_MS)
  }

  #processPostponed(now: Now): void {
    for (const { from, message, atMs } of this.#postponed.splice(0))
      if (now.monoMs < atMs + POSTPONED_MS) this.receive(from, message, now)
  }

  /** The answer names the new holder of the other seat, and waits until the disk of this node does so too. */
  #sendPromises(from: string, recall: Recall): void {
    const { self, node, voters, ranges } = this.#ports
    const { seats } = voters
    const seat = voters.seatOf(self)
    if (seat === undefined || seat === recall.seat || seats.holders[recall.seat]?.node !== from) return
    const voter = this.#voter
    const incarnation = voter?.isVoting === true ? voter.incarnation : undefined
    const known = { floor: voter?.floor, promised: voter?.promises() ?? [], agreed: ranges.factsFor(from) }
    const answer = { kind: 'recalled', forIncarnation: recall.incarnation, seat, incarnation, seats, ...known } as const
    if (!node.pendingRecords.isSynced) node.effects.add({ kind: 'sync' })
    this.#ports.sendAfter(node.pendingRecords.appended, from, answer)
  }

  recalled(answer: Recalled, now: Now): void {
    this.#recovery?.recalled(answer)
    this.#endRecovery(now)
  }

  /** Another node has told which voters it knows, and it knows no later holder of this seat. */
  heard(from: string, now: Now): void {
    this.#seatCheck?.heard(from)
    this.#endSeatCheck(now)
  }

  /** The voters have changed: this node may have got a seat, or lost it. */
  votersChanged(now: Now): void {
    const { self, voters } = this.#ports
    const { epoch, holders } = voters.seats
    this.incoming.votersChanged()
    const seat = voters.seatOf(self)
    const former = this.#voter
    const claims = [former, this.#recovery, this.#seatCheck]
    if (
      seat !== undefined &&
      claims.some((claim) => claim?.epoch === epoch && claim.incarnation === holders[seat]?.incarnation)
    )
      return
    this.#seatCheck = undefined
    this.#witnesses = undefined
    this.#recovery = undefined
    if (seat === undefined) {
      this.#dropVoter()
      return
    }
    // The record of a seat in a new list replaces the former one, so a crash between the two loses no promise.
    const incoming = this.incoming.of(seat)
    const nominee = voters.nomineeIn(seat)
    if (incoming !== undefined) this.#beginFromSnapshot(incoming, now)
    else if (nominee !== undefined) this.#beginAsNominee(nominee, now)
    else {
      const hasPromises = former?.epoch === epoch && former.seat === seat
      if (!hasPromises) this.#dropVoter()
      this.#claim(seat, undefined, now)
    }
  }

  #dropVoter(): void {
    if (this.#voter !== undefined) this.#ports.append({ kind: 'left' })
    this.#voter = undefined
  }

  /** The voters of a reconfiguration begin with the promises of the former list. The rule `install`. */
  #beginFromSnapshot({ change, arrived }: Incoming, now: Now): void {
    const { seat, incarnation, floor, promised, latestEnd } = change
    const voter = this.#newVoter(seat, incarnation, change)
    this.#voter = voter
    this.#ports.append({ kind: 'seat', seat, incarnation, seats: this.#ports.voters.seats, floor, promised })
    this.#ports.ranges.assume(latestEnd)
    if (arrived === undefined) {
      this.#claimAfterRestart(seat, now)
      return
    }
    voter.continueVotes(arrived.leases, arrived.atMs)
    this.#afterDisk(voter, () => {
      voter.isVoting = true
    })
  }

  /** The voters of an epoch begin with nothing, or with their own promises. */
  #beginAsNominee(nominee: Nominee, now: Now): void {
    const { seats } = this.#ports.voters
    const { seat, incarnation } = nominee
    // Their numbers are above those of any earlier epoch.
    const floor = Math.floor(seats.epoch / HLC_PER_MS)
    const promised = this.#firstPromises(nominee)
    const voter = this.#newVoter(seat, incarnation, { floor, promised })
    const change = { kind: 'seat', seat, incarnation, seats, floor, promised } as const
    if (nominee.index !== undefined) {
      this.#voteWith(voter, change, this.#silentMs(now))
      return
    }
    this.#voter = voter
    this.#ports.append(change)
    this.#claimAfterRestart(seat, now)
  }

  /** The rule `configuration`: only a list that the cluster has named begins with one. */
  #firstPromises(nominee: Nominee): readonly Promised[] {
    const { voters } = this.#ports
    const kept = voters.state === 'first' ? (this.#voter?.promises() ?? []) : []
    const next = voters.successorOf(nominee)
    if (next === undefined) return kept.filter(({ name }) => name !== CONFIGURATION_LEASE)
    return mergePromises([...kept, firstConfigurationLease(true, next)])
  }

  /** An earlier process has drawn the incarnation. The disk shows no vote under it, but may have gone back in time. */
  #claimAfterRestart(seat: number, now: Now): void {
    this.#claim(seat, this.#ports.node.options.trustDisk ? 'any' : undefined, now)
  }

  /** Takes the seat as soon as the other voters say that no other node has got it. */
  #claim(seat: number, witnesses: Witnesses | undefined, now: Now): void {
    this.#warnDueMs = now.monoMs + WARN_MS
    this.#seatCheck = new SeatCheck(this.#ports, seat, witnesses)
    if (this.#ports.node.linked.size > 0) this.#seatCheck.tick(now)
    this.#endSeatCheck(now)
  }

  #endSeatCheck(now: Now): void {
    const check = this.#seatCheck
    if (check?.result === undefined || this.#mayHaveSuccessors(check, now)) return
    this.#seatCheck = undefined
    this.#witnesses = undefined
    this.#recover(check.seat, now, check.result === 'latest' ? check.witnesses : undefined)
  }

  /** The rule `single`: the disk may be a copy from before the seat moved, and only other members can tell. */
  #mayHaveSuccessors(check: SeatCheck, now: Now): boolean {
    const { voters, node, formerPeers } = this.#ports
    const { trustDisk, hasSeeds, isOwnSeed = false } = node.options
    const isSingle = voters.names.length === 1 && this.#voter?.configuration?.isAutomatic === true
    if (!isSingle || trustDisk || !formerPeers.mayStillArrive(now)) return false
    const members = [...node.membership.members.values()]
    if (members.length === 0) return hasSeeds || isOwnSeed
    return members.some(({ name }) => !check.hasHeard(name))
  }

  /** Draws an incarnation for the seat, and asks the other voters what the seat has promised. */
  #recover(seat: number, now: Now, witnesses?: Witnesses): void {
    if (this.#voter !== undefined) this.#voter.isVoting = false
    const { self, node, voters } = this.#ports
    const incarnationByClock = voters.laterIncarnation(seat, this.#ports.timestamp(now))
    // Rule 18: witnesses report no promises, so this incarnation must lose against any node that got the seat since they answered.
    const incarnation = witnesses === undefined ? incarnationByClock : voters.nextIncarnation(seat)
    const disk = { hasPromises: this.#voter !== undefined, witnesses }
    const floor = Math.floor(incarnationByClock / HLC_PER_MS)
    this.#recovery = new SeatRecovery(this.#ports, { seat, incarnation, floor }, disk)
    this.#warnDueMs = now.monoMs + WARN_MS
    this.#ports.replaced(seat, { node: self, incarnation }, now)
    if (node.linked.size > 0) this.#recovery.tick(now)
    this.#endRecovery(now)
  }

  #endRecovery(now: Now): void {
    const promises = this.#recovery?.promises()
    if (promises === undefined || this.#recovery === undefined) return
    const { seat, incarnation, latestEnd } = this.#recovery
    this.#ports.ranges.assume(latestEnd)
    this.#recovery = undefined
    const former = this.#voter
    const voter = former ?? this.#newVoter(seat, incarnation, promises)
    const { seats } = this.#ports.voters
    const change = former?.resume(incarnation, promises) ?? { kind: 'seat', seat, incarnation, seats, ...promises }
    // A list gets its configuration from a reconfiguration, which keeps all leases, or when its voters are silent no more.
    this.#voteWith(voter, change, voter.configuration === undefined ? this.#silentMs(now) : 0)
  }

  /** The time in which leases of the former voters may still last after a later epoch, ms. */
  #silentMs({ wallMs }: Now): number {
    const { state, seats } = this.#ports.voters
    if (state !== 'successor') return 0
    const sinceMs = Math.max(0, wallMs - unixMsFromHlc(seats.epoch))
    return Math.max(0, COMMAND_MS_MAX + LIST_PROPAGATION_MS + LEASE_MS_MAX * VOTER_MARGIN - sinceMs)
  }

  #newVoter(seat: number, incarnation: number, { floor, promised }: Promises): Voter {
    const voter = new Voter(this.#ports, seat, incarnation, floor)
    for (const one of promised) voter.promise(one)
    return voter
  }

  #voteWith(voter: Voter, change: ElectionChange, silentMs: number): void {
    this.#voter = voter
    this.#ports.append(change)
    this.#afterDisk(voter, (now) => voter.start(now.monoMs, silentMs))
  }

  /** The voter votes when the disk holds what it begins with, unless it has lost its seat by then. */
  #afterDisk(voter: Voter, start: (now: Now) => void): void {
    const { incarnation } = voter
    this.#ports.afterDisk(this.#ports.node.pendingRecords.appended, (now) => {
      if (this.#voter !== voter || voter.incarnation !== incarnation || this.awaited !== undefined) return
      start(now)
      this.#processPostponed(now)
    })
  }
}
