/**
 * The voters, as far as this node knows, and the incarnations that it has drawn to become one. The list never goes back: a later
 * epoch replaces an earlier one, and in each seat a later holder replaces an earlier one.
 */

import { HLC_PER_MS } from '../../model/hybrid-clock.ts'
import type { ElectionChange, SeatHolder, Seats } from '../../protocol/election-message.ts'

/** Proposed voter lists that a node keeps until one takes effect. */
const NOMINEES_MAX = 8
/** Rule 18: clean restarts of a former holder add 1 each, and must not reach the incarnation of its successor. */
export const INCARNATION_GAP: number = HLC_PER_MS
/** An operator's list outranks this many reconfigurations that the node of the command has missed, whatever its clock shows. */
export const EPOCH_GAP: number = 100 * HLC_PER_MS
/** Epochs of one time are at most this far apart, HLC: the duration of a command, and the skew that clocks may have. */
const CONCURRENT_SPAN = 70_000 * HLC_PER_MS

/** A node that sends this list asks for the other's. */
export const NO_SEATS: Seats = { epoch: 0, holders: [] }

/** An incarnation that this node has drawn for an epoch. */
export interface Nominee {
  readonly epoch: number
  readonly seat: number
  readonly incarnation: number
  /** The cluster had voters before. */
  readonly isAgain: boolean
  readonly isAutomatic: boolean
  /** Index of its log record; `undefined` if an earlier run of this node has drawn the incarnation, and may have voted under it. */
  readonly index: number | undefined
}

export class VoterList {
  /** Invariant: each change makes the epoch later, or the holder of a seat. */
  #seats: Seats = NO_SEATS
  /** The voters of another epoch, whose leases may still last. Invariant: their epoch is earlier than that of `#seats`. */
  #former: Seats | undefined
  /** Several, if operators name voters at one time. Invariant: the disk holds all of them, or will before they are told. */
  #nominees: readonly Nominee[] = []
  /** Identifies the latest damage of the log. Invariant: all nominees are from after it. */
  #damage: number | undefined
  /** The voters at the time of the backup that this disk was restored from. Their promises are gone. */
  ofBackup: Seats | undefined

  get seats(): Seats {
    return this.#seats
  }

  /**
   * `unnamed`: this node knows no voters. `founded`: the first voters of the cluster, so they know of all leases.
   * `refounded`: the list has replaced another one. Unless a reconfiguration did that, the former voters may have granted
   * leases that the present ones do not know.
   */
  get state(): 'none' | 'first' | 'successor' {
    if (this.#seats.epoch === 0) return 'none'
    return this.#former === undefined ? 'first' : 'successor'
  }

  get names(): readonly string[] {
    return this.#seats.holders.map(({ node }) => node)
  }

  /** The number of votes that a lease needs. */
  get quorumSize(): number {
    return Math.floor(this.#seats.holders.length / 2) + 1
  }

  seatOf(name: string): number | undefined {
    const seat = this.#seats.holders.findIndex(({ node }) => node === name)
    return seat < 0 ? undefined : seat
  }

  /** The nodes in these seats. Skips seats that only a previous, longer list had. */
  nodesIn(seats: readonly number[]): readonly string[] {
    return seats.flatMap((seat) => this.#seats.holders[seat]?.node ?? [])
  }

  seatsExcept(seat: number): readonly number[] {
    return [...this.#seats.holders.keys()].filter((other) => other !== seat)
  }

  /** Whether the node has a seat under this incarnation. The rule `incarnation` of agreed calls. */
  isCurrent(node: string, incarnation: number | undefined): boolean {
    return this.#seats.holders.some((holder) => holder.node === node && holder.incarnation === incarnation)
  }

  /** Whether exactly these nodes vote, in any order. */
  consistsOf(names: readonly string[]): boolean {
    return names.length === this.names.length && this.names.every((name) => names.includes(name))
  }

  /** The nominee that has got this seat. */
  nomineeIn(seat: number): Nominee | undefined {
    const { epoch, holders } = this.#seats
    return this.#nominees.find((one) => one.epoch === epoch && one.incarnation === holders[seat]?.incarnation)
  }

  /**
   * The epoch that the first reconfiguration of this nominee's list will have; `undefined` if the list is fixed. Several
   * nodes may have named the same voters at one time, and the list of any of them may still arrive.
   */
  successorOf(nominee: Nominee): number | undefined {
    const concurrent = this.#nominees.filter(({ epoch }) => Math.abs(epoch - nominee.epoch) <= CONCURRENT_SPAN)
    if (!concurrent.every(({ isAutomatic }) => isAutomatic)) return undefined
    // The rule `rank`.
    return Math.max(...concurrent.map(({ epoch }) => epoch)) + 1
  }

  /** Returns the epoch for a command: `clock`, unless a clock that ran ahead has been corrected since the last one. */
  laterEpoch(clock: number): number {
    return this.state === 'none' ? Math.max(clock, 1) : Math.max(clock, this.#seats.epoch + EPOCH_GAP)
  }

  /** Returns an incarnation for a new holder of the seat: `clock`, but at least `INCARNATION_GAP` above that of the present holder. */
  laterIncarnation(seat: number, clock: number): number {
    return Math.max(clock, this.#incarnationOf(seat) + INCARNATION_GAP)
  }

  /** Returns the incarnation with which the present holder of the seat continues after a clean restart. */
  nextIncarnation(seat: number): number {
    return this.#incarnationOf(seat) + 1
  }

  #incarnationOf(seat: number): number {
    return this.#seats.holders[seat]?.incarnation ?? 0
  }

  /** Takes in a change that the disk of this node holds. */
  replay(change: ElectionChange): void {
    // Earlier versions have not marked the nominees of a `voters set --again`.
    if (change.kind === 'nominee')
      this.#keep({ ...change, isAgain: change.isAgain || this.state !== 'none', index: undefined })
    else if (change.kind === 'distrusted') this.distrusted(change.damage)
    else if (change.kind === 'seats' && change.seats.epoch === 0) this.ofBackup = change.seats
    else if (change.kind === 'seats' || change.kind === 'seat') this.learned(change.seats)
  }

  /** The changes whose replay leads to the present state. */
  *changes(): Iterable<ElectionChange> {
    if (this.#damage !== undefined) yield { kind: 'distrusted', damage: this.#damage }
    // Replay must see in this order whether the cluster had voters.
    if (this.#former !== undefined) yield { kind: 'seats', seats: this.#former }
    for (const { epoch, seat, incarnation, isAgain, isAutomatic } of this.#nominees)
      yield { kind: 'nominee', epoch, seat, incarnation, isAgain, isAutomatic }
    const seats = this.state === 'none' ? this.ofBackup : this.#seats
    if (seats !== undefined) yield { kind: 'seats', seats }
  }

  /** The log was damaged: the disk may lack promises under any incarnation. Returns whether this damage is new. */
  distrusted(damage: number): boolean {
    if (damage === this.#damage) return false
    this.#damage = damage
    this.#nominees = []
    return true
  }

  /** An operator wants this node in a seat. `draw` logs a new incarnation; for a known epoch the first one counts. */
  nominated(epoch: number, seat: number, draw: () => Nominee): Nominee {
    return this.#nominees.find((one) => one.epoch === epoch && one.seat === seat) ?? this.#keep(draw())
  }

  /** Another node has taken the seat. Returns whether that is news. */
  replaced(seat: number, holder: SeatHolder): boolean {
    const { epoch, holders } = this.#seats
    return holders[seat] !== undefined && this.learned({ epoch, holders: holders.with(seat, holder) })
  }

  /** Takes in what another node knows. Returns whether it is news. */
  learned(seats: Seats): boolean {
    const known = this.#seats
    this.#seats = merged(known, seats)
    if (known.epoch > 0 && known.epoch < this.#seats.epoch && !this.#duplicates(known)) this.#former = known
    return this.#seats !== known
  }

  /** Whether a node with these facts lacks some of this list. */
  isAheadOf(seats: Seats): boolean {
    return merged(seats, this.#seats) !== seats
  }

  #keep(nominee: Nominee): Nominee {
    this.#nominees = [...this.#nominees, nominee].slice(-NOMINEES_MAX)
    return nominee
  }

  /** Whether two operators have named the same voters at one time. Then each voter keeps what it has promised. */
  #duplicates(known: Seats): boolean {
    const nominee = this.#nominees.find(({ epoch }) => epoch === this.#seats.epoch)
    return nominee?.isAgain === false && this.consistsOf(known.holders.map(({ node }) => node))
  }
}

/** Returns `known` itself if `learned` tells nothing new. */
function merged(known: Seats, learned: Seats): Seats {
  if (learned.epoch !== known.epoch) return learned.epoch > known.epoch ? learned : known
  const holders = known.holders.map((holder, seat) => {
    const other = learned.holders[seat]
    return other !== undefined && isLater(other, holder) ? other : holder
  })
  return holders.every((holder, seat) => holder === known.holders[seat]) ? known : { ...known, holders }
}

/** Whether `one` took the seat after `other`. */
function isLater(one: SeatHolder, other: SeatHolder): boolean {
  return one.incarnation !== other.incarnation ? one.incarnation > other.incarnation : one.node > other.node
}
