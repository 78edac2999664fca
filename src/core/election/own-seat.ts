/**
 * The seat of this node, if it has one. Its voter votes only while it is sure of everything that the seat has promised.
 * After a start, and after the loss of a disk, the other voters must say first that it still has the seat, and what it has
 * promised.
 */

import { HLC_PER_MS, unixMsFromHlc } from '../model/hybrid-clock.ts'
import type {
  ElectionChange,
  Hold,
  Promises,
  Query,
  Recall,
  Recalled,
  Release,
  SeatHolder,
} from '../protocol/election-message.ts'
import type { Now } from '../protocol/step.ts'
import { type ElectionPorts, LEASE_MS_MAX, LEASE_MS_MIN, type SeatSlices, VOTER_MARGIN } from './election-ports.ts'
import { FOUNDING_MS_MAX } from './founding.ts'
import { SeatCheck } from './seat-check.ts'
import { SeatRecovery } from './seat-recovery.ts'
import { Voter } from './voter.ts'

/** Messages that wait until the voter votes, ms and number. After this time the sender asks again. */
const POSTPONED_MS = LEASE_MS_MIN / 3
const POSTPONED_MAX = 1_000
/** Former voters hear of a founding within this time, ms. */
const NEWS_MS = 4_000
/** A voter that asks the others, and cannot vote after this time, logs the reason, ms. */
const WARN_MS = 5_000

interface OwnSeatPorts extends ElectionPorts {
  readonly slices: SeatSlices
  /** Calls back when the disk holds the log up to this index. */
  afterDisk(index: number, call: (now: Now) => void): void
  replaced(seat: number, holder: SeatHolder, now: Now): void
}

type ToVoter = Hold | Query | Release | Recall

export class OwnSeat {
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
  }

  get voter(): Voter | undefined {
    return this.#voter
  }

  replay(change: ElectionChange): void {
    // These are for the list of voters. They may follow a stop in good order.
    if (change.kind === 'nominee' || change.kind === 'distrusted' || change.kind === 'seats') return
    this.#witnesses = change.kind === 'closed' ? change.witnesses : undefined
    if (change.kind === 'left') this.#voter = undefined
    else if (change.kind === 'seat') this.#voter = this.#newVoter(change.seat, change.stamp, change)
    else this.#voter?.replay(change)
  }

  /** The disk may lack any promise. */
  forget(): void {
    this.#voter = undefined
    this.#recovery = undefined
    this.#witnesses = undefined
  }

  start(now: Now): void {
    if (this.#voter === undefined) return
    const { seat, stamp } = this.#voter
    const holder = this.#ports.voters.seats.holders[seat]
    if (holder?.node !== this.#ports.self || holder.stamp !== stamp) return
    this.#claim(seat, now)
  }

  /** The node stops in good order. It votes no more, and names the voters that will know whether its disk is the latest. */
  close(): void {
    if (this.#voter?.isVoting !== true) return
    this.#voter.isVoting = false
    const { seat } = this.#voter
    const { node, voters, append } = this.#ports
    const { seats, majority } = voters
    // A voter that is there, or was there a moment ago, returns sooner than one that has been away for long.
    const seenMs = (other: number): number => {
      const name = seats.holders[other]?.node ?? ''
      return node.linked.has(name) ? Number.MAX_SAFE_INTEGER : (node.membership.members.get(name)?.heardMs ?? -1)
    }
    const others = [...seats.holders.keys()].filter((other) => other !== seat)
    others.sort((one, other) => seenMs(other) - seenMs(one))
    append({ kind: 'closed', witnesses: others.slice(0, majority - 1) })
  }

  /** The changes whose replay leads to the present state. */
  *changes(): Iterable<ElectionChange> {
    if (this.#voter !== undefined) yield* this.#voter.changes()
    if (this.#witnesses !== undefined) yield { kind: 'closed', witnesses: this.#witnesses }
  }

  linked(peer: string): void {
    if (this.#recovery?.missing.includes(peer)) this.#recovery.ask(peer)
  }

  tick(now: Now): void {
    this.#voter?.tick(now.monoMs)
    this.#seatCheck?.tick(now)
    this.#recovery?.tick(now)
    this.#endRecovery(now)
    if (now.monoMs < this.#warnDueMs) return
    this.#warnDueMs = Number.POSITIVE_INFINITY
    const missing = this.#recovery?.missing ?? this.#seatCheck?.missing
    if (missing === undefined) return
    const text = 'This voter does not vote yet: its disk may lack votes, and it waits until these voters tell them'
    this.#ports.node.effects.log('warn', { voters: missing }, text)
  }

  /** While the voter does not vote, it keeps the message. */
  receive(from: string, message: ToVoter, now: Now): void {
    if (message.kind === 'recall') this.#tellPromises(from, message)
    if (this.#voter?.isVoting !== true) this.#keep(from, message, now)
    else if (message.kind === 'hold') this.#voter.hold(from, message, now.monoMs)
    else if (message.kind === 'query') this.#voter.query(from, message, now.monoMs)
    else if (message.kind === 'release') this.#voter.release(from, message, now.monoMs)
  }

  #keep(from: string, message: ToVoter, { monoMs: atMs }: Now): void {
    if (this.#voter === undefined && this.#recovery === undefined && this.#seatCheck === undefined) return
    if (this.#postponed.length < POSTPONED_MAX) this.#postponed.push({ from, message, atMs })
    else this.#postponed = this.#postponed.filter((one) => atMs < one.atMs + POSTPONED_MS)
  }

  /** The answer names the new holder of the other seat, and waits until the disk of this node does so too. */
  #tellPromises(from: string, recall: Recall): void {
    const { self, node, voters, slices } = this.#ports
    const { seats } = voters
    const seat = voters.seatOf(self)
    if (seat === undefined || seat === recall.seat || seats.holders[recall.seat]?.node !== from) return
    const voter = this.#voter
    const stamp = voter?.isVoting === true ? voter.stamp : undefined
    const known = { floor: voter?.floor, promised: voter?.promises() ?? [], agreed: slices.factsFor(from) }
    const answer = { kind: 'recalled', forStamp: recall.stamp, seat, stamp, seats, ...known } as const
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
    const { seats } = voters
    const { founding } = seats
    const seat = voters.seatOf(self)
    const holder = seat === undefined ? undefined : seats.holders[seat]
    const nominee = seat === undefined ? undefined : voters.nomineeIn(seat)
    const former = this.#voter
    const claims = [former, this.#recovery, this.#seatCheck]
    if (holder !== undefined && claims.some((claim) => claim?.stamp === holder.stamp)) return
    this.#seatCheck = undefined
    this.#witnesses = undefined
    this.#recovery = undefined
    const hasPromises = former?.founding === founding && former.seat === seat
    // The record of a founded seat replaces the former one, so a crash between the two loses no promise.
    if (former !== undefined && !hasPromises && nominee === undefined) this.#ports.append({ kind: 'left' })
    if (!hasPromises) this.#voter = undefined
    if (seat === undefined) return
    if (nominee !== undefined) {
      // The voters of a founding begin with nothing, or with their own promises. Their numbers are above those of any
      // earlier founding.
      const floor = Math.floor(founding / HLC_PER_MS)
      const promised = voters.state === 'founded' ? (former?.promises() ?? []) : []
      const { stamp } = nominee
      const voter = this.#newVoter(seat, stamp, { floor, promised })
      const change = { kind: 'seat', seat, stamp, seats, floor, promised } as const
      if (nominee.index !== undefined) {
        this.#voteWith(voter, change, this.#silentMs(now))
        return
      }
      this.#voter = voter
      this.#ports.append(change)
    }
    this.#claim(seat, now)
  }

  /** Takes the seat as soon as the other voters say that no other node has got it. */
  #claim(seat: number, now: Now): void {
    this.#warnDueMs = now.monoMs + WARN_MS
    this.#seatCheck = new SeatCheck(this.#ports, seat, this.#witnesses)
    if (this.#ports.node.linked.size > 0) this.#seatCheck.tick(now)
    this.#endSeatCheck(now)
  }

  #endSeatCheck(now: Now): void {
    const { result, seat } = this.#seatCheck ?? {}
    if (result === undefined || seat === undefined) return
    const witnesses = result === 'latest' ? this.#witnesses : undefined
    this.#seatCheck = undefined
    this.#witnesses = undefined
    this.#recover(seat, now, witnesses)
  }

  /** Draws a stamp for the seat, and asks the other voters what the seat has promised. */
  #recover(seat: number, now: Now, witnesses?: readonly number[]): void {
    if (this.#voter !== undefined) this.#voter.isVoting = false
    const { self, node, voters } = this.#ports
    const stampByClock = voters.laterStamp(seat, this.#ports.stamp(now))
    // Rule 18: witnesses report no promises, so this stamp must lose against any node that got the seat since they answered.
    const stamp = witnesses === undefined ? stampByClock : voters.nextStamp(seat)
    const disk = { hasPromises: this.#voter !== undefined, witnesses }
    const floor = Math.floor(stampByClock / HLC_PER_MS)
    this.#recovery = new SeatRecovery(this.#ports, { seat, stamp, floor }, disk)
    this.#warnDueMs = now.monoMs + WARN_MS
    this.#ports.replaced(seat, { node: self, stamp }, now)
    if (node.linked.size > 0) this.#recovery.tick(now)
    this.#endRecovery(now)
  }

  #endRecovery(now: Now): void {
    const promises = this.#recovery?.promises()
    if (promises === undefined || this.#recovery === undefined) return
    const { seat, stamp, latestEnd } = this.#recovery
    this.#ports.slices.assume(latestEnd)
    this.#recovery = undefined
    const voter = this.#voter
    if (voter !== undefined) this.#voteWith(voter, voter.resume(stamp, promises), this.#silentMs(now))
    else {
      const change = { kind: 'seat', seat, stamp, seats: this.#ports.voters.seats, ...promises } as const
      this.#voteWith(this.#newVoter(seat, stamp, promises), change, this.#silentMs(now))
    }
  }

  /** The time in which leases of the former voters may still last after a later founding, ms. */
  #silentMs({ wallMs }: Now): number {
    const { state, seats } = this.#ports.voters
    if (state !== 'refounded') return 0
    const sinceMs = Math.max(0, wallMs - unixMsFromHlc(seats.founding))
    return Math.max(0, FOUNDING_MS_MAX + NEWS_MS + LEASE_MS_MAX * VOTER_MARGIN - sinceMs)
  }

  #newVoter(seat: number, stamp: number, { floor, promised }: Promises): Voter {
    const voter = new Voter(this.#ports, seat, stamp, floor)
    for (const one of promised) voter.promise(one)
    return voter
  }

  /** The voter votes when the disk holds what it begins with. */
  #voteWith(voter: Voter, change: ElectionChange, silentMs: number): void {
    this.#voter = voter
    const { stamp } = voter
    this.#ports.afterDisk(this.#ports.append(change), (now) => {
      if (this.#voter !== voter || voter.stamp !== stamp || this.#recovery !== undefined) return
      voter.start(now.monoMs, silentMs)
      for (const { from, message, atMs } of this.#postponed.splice(0))
        if (now.monoMs < atMs + POSTPONED_MS) this.receive(from, message, now)
    })
  }
}
