/**
 * This node's view of the voter list, and the nominations that it has accepted. The view only moves forward: a greater
 * epoch replaces the whole list, and a greater incarnation replaces the holder of one seat.
 */

import { HLC_PER_MS } from '../../model/hybrid-clock.ts'
import type { ElectionChange, SeatHolder, Seats } from '../../protocol/election-message.ts'
import type { MemberStatus } from '../../protocol/message.ts'

/** The most nominations that a node remembers. */
const NOMINEES_MAX = 8
/** The rule `successor`: each clean restart of a replaced voter adds 1 to its incarnation, and must not close this gap. */
export const INCARNATION_GAP: number = HLC_PER_MS
/**
 * A list from `voters set --again` outranks this many reconfigurations that its node has missed, even if its clock is
 * behind.
 */
export const EPOCH_GAP: number = 100 * HLC_PER_MS
/**
 * The greatest difference between the epochs of concurrent bootstraps, HLC: the command timeout plus the allowed clock
 * skew.
 */
const CONCURRENT_SPAN = 70_000 * HLC_PER_MS
/**
 * A bootstrap of fixed voters that began this long before an automatic one has failed if its node is alive, HLC. That node
 * would have announced its list otherwise. This is half of the command timeout, to allow for clocks that differ.
 */
const FAILED_SPAN = 4_000 * HLC_PER_MS

/** The empty list. Sending it to a peer requests the peer's list. */
export const NO_SEATS: Seats = { epoch: 0, holders: [] }

/** A nomination that this node has accepted, with the incarnation that it chose. */
export interface Nominee {
  readonly epoch: number
  readonly seat: number
  readonly incarnation: number
  /** The cluster had voters before. */
  readonly isAgain: boolean
  readonly isAutomatic: boolean
  /** The index of its log record; `undefined` if an earlier run of this node accepted it, and may have voted since. */
  readonly index: number | undefined
  /** The node that has sent it, which is not in the log. */
  readonly by?: string
}

export class VoterList {
  readonly #self: string
  /** Invariant: each change increases the epoch, or gives a seat a later holder. */
  #seats: Seats = NO_SEATS
  /** The previous list, whose leases may not have expired yet. Invariant: its epoch is less than that of `#seats`. */
  #former: Seats | undefined
  /** Concurrent bootstraps leave several. Invariant: a nomination is durable before this node answers it. */
  #nominees: readonly Nominee[] = []
  /** Identifies the latest corruption of the log. Invariant: all nominations were accepted after it. */
  #damage: number | undefined
  /** The voters at the time of the backup that this disk was restored from. Their promises are gone. */
  ofBackup: Seats | undefined

  constructor(self: string) {
    this.#self = self
  }

  get seats(): Seats {
    return this.#seats
  }

  get hasNominees(): boolean {
    return this.#nominees.length > 0
  }

  /**
   * `none`: this node knows no voters. `successor`: a list with this node has replaced another one. Unless that was a
   * reconfiguration, the previous voters may have granted leases that it does not know. `first`: any other list.
   */
  get state(): 'none' | 'first' | 'successor' {
    if (this.#seats.epoch === 0) return 'none'
    return this.#former === undefined ? 'first' : 'successor'
  }

  get names(): readonly string[] {
    return this.#seats.holders.map(({ node }) => node)
  }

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

  /** The rule `incarnation` of agreed calls: a vote is valid only under the current incarnation of its seat. */
  isCurrent(node: string, incarnation: number | undefined): boolean {
    return this.#seats.holders.some((holder) => holder.node === node && holder.incarnation === incarnation)
  }

  /** Whether exactly these nodes vote, in any order. */
  consistsOf(names: readonly string[]): boolean {
    return names.length === this.names.length && this.names.every((name) => names.includes(name))
  }

  /** This node's nomination for the seat, if the current list resulted from it. */
  nomineeIn(seat: number): Nominee | undefined {
    const { epoch, holders } = this.#seats
    return this.#nominees.find((one) => one.epoch === epoch && one.incarnation === holders[seat]?.incarnation)
  }

  /** Whether the bootstrap with this epoch, or a concurrent one that may have succeeded, has asked this node for a fixed list. */
  isNominatedAsFixed(epoch: number, statusOf: (node: string) => MemberStatus | undefined): boolean {
    const hasFailed = ({ epoch: began, by }: Nominee): boolean =>
      began <= epoch - FAILED_SPAN && by !== undefined && statusOf(by) === 'alive'
    return this.#concurrentWith(epoch).some((one) => !one.isAutomatic && !hasFailed(one))
  }

  /**
   * The epoch for the first reconfiguration of a bootstrapped list. It exceeds the epochs of all concurrent bootstraps,
   * because the list of any of them may still arrive.
   */
  successorOf(list: Pick<Seats, 'epoch'>): number {
    // The rule `rank`.
    return Math.max(list.epoch, ...this.#concurrentWith(list.epoch).map(({ epoch }) => epoch)) + 1
  }

  #concurrentWith(epoch: number): readonly Nominee[] {
    return this.#nominees.filter((one) => Math.abs(one.epoch - epoch) <= CONCURRENT_SPAN)
  }

  /**
   * Returns the epoch for a bootstrap: `clock`, but at least `EPOCH_GAP` above the current epoch, in case a clock was
   * set back.
   */
  laterEpoch(clock: number): number {
    return this.state === 'none' ? Math.max(clock, 1) : Math.max(clock, this.#seats.epoch + EPOCH_GAP)
  }

  /**
   * Returns an incarnation for a new holder of the seat: `clock`, but at least `INCARNATION_GAP` above that of the
   * current holder.
   */
  laterIncarnation(seat: number, clock: number): number {
    return Math.max(clock, this.#incarnationOf(seat) + INCARNATION_GAP)
  }

  /** Returns the incarnation with which the current holder of the seat continues after a clean restart. */
  nextIncarnation(seat: number): number {
    return this.#incarnationOf(seat) + 1
  }

  #incarnationOf(seat: number): number {
    return this.#seats.holders[seat]?.incarnation ?? 0
  }

  replay(change: ElectionChange): void {
    // Older versions did not set `isAgain` in this record.
    if (change.kind === 'nominee')
      this.#keep({ ...change, isAgain: change.isAgain || this.state !== 'none', index: undefined })
    else if (change.kind === 'distrusted') this.distrusted(change.damage)
    else if (change.kind === 'seats' && change.seats.epoch === 0) this.ofBackup = change.seats
    else if (change.kind === 'seats' || change.kind === 'seat') this.learned(change.seats)
  }

  /** The changes that recreate the current state, for a checkpoint. */
  *changes(): Iterable<ElectionChange> {
    if (this.#damage !== undefined) yield { kind: 'distrusted', damage: this.#damage }
    // The order matters: replay derives `isAgain` from whether a list precedes the nomination.
    if (this.#former !== undefined) yield { kind: 'seats', seats: this.#former }
    for (const { epoch, seat, incarnation, isAgain, isAutomatic } of this.#nominees)
      yield { kind: 'nominee', epoch, seat, incarnation, isAgain, isAutomatic }
    const seats = this.state === 'none' ? this.ofBackup : this.#seats
    if (seats !== undefined) yield { kind: 'seats', seats }
  }

  /** Drops all nominations, since a corrupt log may have lost votes cast under them. Returns whether this corruption is new. */
  distrusted(damage: number): boolean {
    if (damage === this.#damage) return false
    this.#damage = damage
    this.#nominees = []
    return true
  }

  /** Accepts a nomination. `draw` chooses and logs an incarnation, and is not called again for a repeated request. */
  nominated(epoch: number, seat: number, draw: () => Nominee): Nominee {
    return this.#nominees.find((one) => one.epoch === epoch && one.seat === seat) ?? this.#keep(draw())
  }

  /** Records a new holder of the seat. Returns whether the list changed. */
  replaced(seat: number, holder: SeatHolder): boolean {
    const { epoch, holders } = this.#seats
    return holders[seat] !== undefined && this.learned({ epoch, holders: holders.with(seat, holder) })
  }

  /** Merges another node's view. Returns whether the list changed. */
  learned(seats: Seats): boolean {
    const known = this.#seats
    this.#seats = merged(known, seats)
    const isReplaced = known.epoch > 0 && known.epoch < this.#seats.epoch && !this.#duplicates(known)
    // A node outside the list gets a seat only through `voters replace`, which needs voters that have ended their wait.
    if (isReplaced && this.seatOf(this.#self) !== undefined) this.#former = known
    return this.#seats !== known
  }

  /** Whether merging this view into `seats` would change them. */
  isAheadOf(seats: Seats): boolean {
    return merged(seats, this.#seats) !== seats
  }

  #keep(nominee: Nominee): Nominee {
    this.#nominees = [...this.#nominees, nominee].slice(-NOMINEES_MAX)
    return nominee
  }

  /** Whether the current list and `known` come from concurrent bootstraps of the same voters, who then keep their promises. */
  #duplicates(known: Seats): boolean {
    const nominee = this.#nominees.find(({ epoch }) => epoch === this.#seats.epoch)
    return nominee?.isAgain === false && this.consistsOf(known.holders.map(({ node }) => node))
  }
}

/** Returns the same object `known` if `learned` adds nothing. */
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
