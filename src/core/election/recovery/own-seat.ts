/**
 * Manages this node's seat, if it has one. A voter must not vote until it has recovered all promises made under its
 * seat. After a restart or the loss of its disk, it therefore asks the other voters whether the seat is still its own
 * (`SeatCheck`), and then what the seat has promised (`SeatRecovery`).
 */

import { HLC_PER_MS, hlcFromUnixMs, unixMsFromHlc } from '../../model/hybrid-clock.ts'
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
  StateQuery,
} from '../../protocol/election-message.ts'
import { machineMsOf, type Now } from '../../protocol/step.ts'
import { TRUST_DISK_ADVICE } from '../base/advice.ts'
import type { BulkSender } from '../base/bulk-sender.ts'
import { decodeConfiguration, firstConfigurationLease } from '../base/configuration.ts'
import {
  COMMAND_MS_MAX,
  CONFIGURATION_LEASE,
  type ElectionPorts,
  LEASE_MS_MAX,
  LEASE_MS_MIN,
  VOTER_MARGIN,
} from '../base/election-ports.ts'
import { mergePromises } from '../base/promises.ts'
import { INCARNATION_GAP, type Nominee } from '../base/voter-list.ts'
import { firstStatesIn } from '../leases/state-listing.ts'
import { Voter } from '../leases/voter.ts'
import { type Incoming, IncomingSeat } from './incoming-seat.ts'
import { SeatCheck, type Witnesses } from './seat-check.ts'
import { SeatRecovery } from './seat-recovery.ts'

/** How long and how many requests are kept while the voter cannot vote. Senders retry after this time anyway. */
const POSTPONED_MS = LEASE_MS_MIN / 3
const POSTPONED_MAX = 1_000
/** The time that previous voters are given to learn of a new epoch. */
const LIST_PROPAGATION_MS = 4_000
/** A recovery that takes longer than this is logged. */
const WARN_MS = 5_000

interface OwnSeatPorts extends ElectionPorts {
  readonly bulkSender: BulkSender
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
  /** The witnesses recorded at the last clean shutdown. Cleared when the seat check ends. */
  #witnesses: readonly number[] | undefined
  /** Requests that arrived while the voter was recovering or frozen. */
  #postponed: { readonly from: string; readonly message: ToVoter; readonly atMs: number }[] = []
  #warnDueMs = Number.POSITIVE_INFINITY

  constructor(ports: OwnSeatPorts) {
    this.#ports = ports
    this.incoming = new IncomingSeat(ports)
  }

  get voter(): Voter | undefined {
    return this.#voter
  }

  /** The voters whose answers the recovery still needs; `undefined` if no recovery is in progress. */
  get awaited(): readonly string[] | undefined {
    return this.#recovery?.missing ?? this.#seatCheck?.missing
  }

  /** Whether the rule `single` keeps this node from voting. */
  awaitsFormerPeers(now: Now): boolean {
    return this.#seatCheck !== undefined && this.#mayHaveSuccessors(this.#seatCheck, now)
  }

  replay(change: ElectionChange): void {
    this.incoming.replay(change)
    // These changes are not votes, so they do not invalidate the record of a clean shutdown.
    if (['nominee', 'distrusted', 'seats', 'incoming', 'automatic'].includes(change.kind)) return
    this.#witnesses = change.kind === 'closed' ? change.witnesses : undefined
    if (change.kind === 'left') this.#voter = undefined
    else if (change.kind === 'seat') this.#voter = this.#newVoter(change.seat, change.incarnation, change)
    else this.#voter?.replay(change)
  }

  /** Discards the voter's state, since a corrupt log may have lost any promise. */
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
    // The previous run may have incremented its incarnation (see `#recover`), and stopped before it voted.
    const isTrusted = node.options.trustDisk && holder.incarnation - incarnation < INCARNATION_GAP
    if (isTrusted) this.#claim(seat, 'any', now)
    else if (holder.incarnation === incarnation) this.#claim(seat, this.#witnesses, now)
  }

  /** Stops voting for a clean shutdown, and logs the witnesses that can later confirm that this disk is up to date. */
  close(hasStoppedAlongside: (voter: string) => boolean): void {
    if (this.#voter?.isVoting !== true) return
    this.#voter.isVoting = false
    const { seat } = this.#voter
    const { node, voters, append } = this.#ports
    const { quorumSize } = voters
    // Prefer recently seen voters, which are the most likely to be available at the restart.
    const seenMs = (name: string): number => {
      const isPresent = node.linked.has(name) || hasStoppedAlongside(name)
      return isPresent ? Number.MAX_SAFE_INTEGER : (node.membership.members.get(name)?.heardMs ?? -1)
    }
    // The rule `pair`: ties are broken by name, so voters that shut down together choose each other.
    const others = voters.names.filter((_, other) => other !== seat).sort()
    others.sort((one, other) => seenMs(other) - seenMs(one))
    const witnesses = others.slice(0, quorumSize - 1).map((name) => voters.names.indexOf(name))
    append({ kind: 'closed', witnesses })
  }

  /** The changes that recreate the current state, for a checkpoint. */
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
    const { effects, options, seeds } = this.#ports.node
    if (this.awaitsFormerPeers(now) && seeds.isRefusedByNode(now.monoMs)) {
      effects.log(
        'warn',
        {},
        'This voter cannot vote while a seed refuses it: the cluster may have other voters by now',
      )
      return
    }
    const text =
      'This voter cannot vote yet: its disk may be missing votes, and it is waiting to recover them from the listed voters'
    const mayTrust = this.#voter !== undefined && !options.trustDisk
    effects.log('warn', { voters: awaited }, mayTrust ? `${text}; ${TRUST_DISK_ADVICE}` : text)
  }

  /** Handles a request, or postpones it if the voter cannot vote yet. */
  receive(from: string, message: ToVoter, now: Now): void {
    if (message.kind === 'recall') this.#sendPromises(from, message, now)
    const voter = this.#voter
    if (voter?.isVoting !== true) this.#postpone(from, message, now)
    else if (message.kind === 'hold') this.#hold(voter, from, message, now)
    else if (message.kind === 'query') voter.query(from, message, now.monoMs)
    else if (message.kind === 'release') this.#release(voter, from, message, now)
  }

  #release(voter: Voter, from: string, release: Release, now: Now): void {
    voter.release(from, release, now.monoMs)
    if (!voter.isFrozen) return
    // Handling a postponed request of the released attempt would save its state on this voter alone.
    const isReleased = (message: ToVoter): boolean => message.kind === 'hold' && message.attempt === release.attempt
    this.#postponed = this.#postponed.filter(({ message }) => !isReleased(message))
    // The snapshot may be older than the release, and its sender may not live to repeat it.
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
    // The rule `rank`: a configuration of a previous list has a greater number, and would overwrite the current one.
    if (configuration !== undefined && configuration.next <= voter.epoch) {
      this.#ports.send(from, { kind: 'seats', seats })
      return
    }
    const wasFrozen = voter.isFrozen
    voter.hold(from, hold, now.monoMs)
    if (wasFrozen && !voter.isFrozen) this.#processPostponed(now)
  }

  /** The rule `listing`: a frozen voter may have successors, which it does not know yet. */
  sendStates(from: string, { candidate, attempt, prefix, after }: StateQuery): void {
    const voter = this.#voter
    if (voter?.isVoting !== true || voter.isFrozen) return
    const states = firstStatesIn({ prefix, after }, voter.promises())
    const { seats } = this.#ports.voters
    this.#ports.send(from, { kind: 'stateList', candidate, attempt, states, incarnation: voter.incarnation, seats })
  }

  /** The rule `snapshot`: a voter answers only if this ballot, or a later one, has frozen it. */
  sendSnapshot(from: string, { epoch, ballot }: SnapshotQuery, now: Now): void {
    const { node, voters, ranges, bulkSender } = this.#ports
    const voter = this.#voter
    if (voter?.isVoting !== true || !voter.isFrozen) return
    const subject = `snapshot ${epoch} ${ballot} ${voter.incarnation}`
    if (bulkSender.isUnderWay(from, subject, now)) return
    if (voter.configuration?.next !== epoch || voter.configurationNumber < ballot) return
    const latestEnd = ranges.exactEnd()
    // The rule `drain`: do not answer yet. The request will be repeated.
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
    if (!bulkSender.admit(from, subject, answer, now)) return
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

  /** Answers a recovering voter, but only once its new incarnation is durable here. */
  #sendPromises(from: string, recall: Recall, now: Now): void {
    const { self, node, voters, ranges, bulkSender } = this.#ports
    const { seats } = voters
    const seat = voters.seatOf(self)
    if (seat === undefined || seat === recall.seat || seats.holders[recall.seat]?.node !== from) return
    const voter = this.#voter
    const incarnation = voter?.isVoting === true ? voter.incarnation : undefined
    const subject = `recalled ${recall.incarnation} ${incarnation}`
    if (bulkSender.isUnderWay(from, subject, now)) return
    const known = { floor: voter?.floor, promised: voter?.promises() ?? [], agreed: ranges.factsFor(from) }
    const answer = { kind: 'recalled', forIncarnation: recall.incarnation, seat, incarnation, seats, ...known } as const
    if (!bulkSender.admit(from, subject, answer, now)) return
    if (!node.pendingRecords.isSynced) node.effects.add({ kind: 'sync' })
    this.#ports.sendAfter(node.pendingRecords.appended, from, answer)
  }

  recalled(answer: Recalled, now: Now): void {
    this.#recovery?.recalled(answer)
    this.#endRecovery(now)
  }

  /** Called when a peer's view of the current list has been merged. A later holder of this seat would be known by now. */
  heard(from: string, now: Now): void {
    this.#seatCheck?.heard(from)
    this.#endSeatCheck(now)
  }

  /** Takes, keeps or drops the seat according to the changed list. */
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
    // No `left` is logged here: the new `seat` record replaces the old one atomically, so a crash loses no promise.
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

  /** The rule `install`: after a reconfiguration, the voter starts with the promises of the previous list. */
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

  /** After a bootstrap, the voter has no promises except those that it made under a concurrent bootstrap. */
  #beginAsNominee(nominee: Nominee, now: Now): void {
    const { seats } = this.#ports.voters
    const { seat, incarnation } = nominee
    // This floor is above the tokens of all earlier epochs.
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

  /** The rule `configuration`: only an automatic list starts with a configuration. */
  #firstPromises(nominee: Nominee): readonly Promised[] {
    const { voters, statusOf } = this.#ports
    const kept = voters.state === 'first' ? (this.#voter?.promises() ?? []) : []
    if (voters.isNominatedAsFixed(nominee.epoch, statusOf))
      return kept.filter(({ name }) => name !== CONFIGURATION_LEASE)
    return mergePromises([...kept, firstConfigurationLease(true, voters.successorOf(nominee))])
  }

  /** An earlier run chose the incarnation. The log shows no vote under it, but the disk may be an old copy. */
  #claimAfterRestart(seat: number, now: Now): void {
    this.#claim(seat, this.#ports.node.options.trustDisk ? 'any' : undefined, now)
  }

  /** Starts the seat check, which is followed by the recovery. */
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
    const { trustDisk, hasSeeds, seeds = [], address } = node.options
    const isSingle = voters.names.length === 1 && this.#voter?.configuration?.isAutomatic === true
    if (!isSingle || trustDisk) return false
    if (node.seeds.isRefusedByNode(now.monoMs)) return true
    if (!formerPeers.mayStillArrive(now)) return false
    const members = [...node.membership.members.values()]
    if (members.length === 0) return hasSeeds || seeds.includes(address)
    return members.some(({ name }) => !check.hasHeard(name))
  }

  /** Chooses a new incarnation, and asks the other voters what the seat has promised. */
  #recover(seat: number, now: Now, witnesses?: Witnesses): void {
    if (this.#voter !== undefined) this.#voter.isVoting = false
    const { self, node, voters } = this.#ports
    // A starting node takes its time from its log, which may have been rolled back.
    const time = Math.max(this.#ports.timestamp(now), hlcFromUnixMs(machineMsOf(now)))
    const incarnationByClock = voters.laterIncarnation(seat, time)
    // The rule `successor`: another node may have taken the seat since the witnesses answered, and must outrank this
    // one.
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
    // A list with a configuration need not wait: it has inherited all leases, or has already waited for them to expire.
    this.#voteWith(voter, change, voter.configuration === undefined ? this.#silentMs(now) : 0)
  }

  /** How much longer leases of the previous voters may be held after `voters set --again`. */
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

  /** Calls `start` once the voter's initial state is durable, unless it has lost its seat by then. */
  #afterDisk(voter: Voter, start: (now: Now) => void): void {
    const { incarnation } = voter
    this.#ports.afterDisk(this.#ports.node.pendingRecords.appended, (now) => {
      if (this.#voter !== voter || voter.incarnation !== incarnation || this.awaited !== undefined) return
      start(now)
      this.#processPostponed(now)
    })
  }
}
