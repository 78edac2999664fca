/**
 * This node as a voter of the next list, before that list exists. Invariant: it confirms a snapshot only when its disk
 * holds the promises in it and the writes that it names. So the former voters are not needed once the list is decided.
 */

import type { VectorEntries } from '../../model/version-vector.ts'
import type {
  Ballot,
  ElectionChange,
  ElectionMessage,
  IncomingChange,
  Install,
  Invite,
  LeaseSnapshot,
} from '../../protocol/election-message.ts'
import type { Now } from '../../protocol/step.ts'
import type { ElectionPorts } from '../base/election-ports.ts'

/** A reconfiguration that has not ended this long after its snapshot arrived has been given up or interrupted, ms. */
const PENDING_MS = 2_000

export interface Incoming {
  readonly change: IncomingChange
  /** The snapshot, and when it arrived, monotonic ms; `undefined` if an earlier process got it, and may have voted since. */
  readonly arrived: { readonly leases: readonly LeaseSnapshot[]; readonly atMs: number } | undefined
}

interface Offer {
  readonly from: string
  readonly install: Install
  readonly arrivedMs: number
}

export class IncomingSeat {
  readonly #ports: ElectionPorts
  /** Invariant: its ballot never falls. A later ballot exists only if no earlier one can be decided any more. */
  #latest: Incoming | undefined
  /** A snapshot that waits for the writes that it names. */
  #offer: Offer | undefined

  constructor(ports: ElectionPorts) {
    this.#ports = ports
  }

  /** The promises with which this node begins in this seat of the present list, if a reconfiguration made that list. */
  of(seat: number): Incoming | undefined {
    const { epoch, holders } = this.#ports.voters.seats
    const change = this.#latest?.change
    return change?.epoch === epoch && change.incarnation === holders[seat]?.incarnation ? this.#latest : undefined
  }

  get awaitsWrites(): boolean {
    return this.#offer !== undefined
  }

  /** Whether this node may be about to get a seat. */
  isPending({ monoMs }: Now): boolean {
    if (this.#latest?.arrived === undefined) return false
    const isUndecided = this.#latest.change.epoch > this.#ports.voters.seats.epoch
    return isUndecided && monoMs < this.#latest.arrived.atMs + PENDING_MS
  }

  replay(change: ElectionChange): void {
    if (change.kind === 'incoming') this.#latest = { change, arrived: undefined }
    else if (change.kind === 'distrusted') this.forget()
  }

  /** The disk may lack later promises. */
  forget(): void {
    this.#latest = undefined
  }

  start(): void {
    // The clock in the log may be too far behind that of the former voters to stand in for their ranges.
    if (this.#latest !== undefined) this.#ports.ranges.assume(this.#latest.change.latestEnd)
  }

  *changes(): Iterable<ElectionChange> {
    if (this.#latest !== undefined) yield this.#latest.change
  }

  votersChanged(): void {
    const isObsolete = (this.#latest?.change.epoch ?? 0) < this.#ports.voters.seats.epoch
    if (isObsolete) this.#latest = undefined
  }

  /** Shows that this node is up to date and its disk works, before any voter is frozen for it. */
  invited(from: string, { latestWrites }: Invite): void {
    if (this.#hasWrites(latestWrites)) this.#answerAfterDisk(from, { kind: 'accepted' })
  }

  offered(from: string, install: Install, now: Now): void {
    this.#offer = { from, install, arrivedMs: now.monoMs }
    this.settle(now)
  }

  /** Confirms the waiting snapshot if its writes have arrived. The rule `install`. */
  settle(now: Now): void {
    if (this.#offer === undefined) return
    const { from, install, arrivedMs } = this.#offer
    const isComplete = this.#hasWrites(install.snapshot.agreed.latestWrites)
    if (!isComplete && now.monoMs < arrivedMs + PENDING_MS) return
    this.#offer = undefined
    if (!isComplete || install.epoch <= this.#ports.voters.seats.epoch) return
    if (isLater(install, this.#latest?.change)) this.#keep(install, arrivedMs, now)
    if (this.#latest === undefined) return
    const { epoch, ballot, incarnation } = this.#latest.change
    this.#answerAfterDisk(from, { kind: 'installed', epoch, ballot, incarnation })
  }

  #keep({ epoch, ballot, seat, snapshot }: Install, arrivedMs: number, now: Now): void {
    const { floor, leases, agreed } = snapshot
    const incarnation = this.#ports.timestamp(now)
    const promised = leases.map(({ name, number, leaseMs, state }) => ({ name, number, leaseMs, state }))
    const change = {
      kind: 'incoming',
      epoch,
      ballot,
      seat,
      incarnation,
      floor,
      promised,
      latestEnd: agreed.latestEnd,
    } as const
    this.#ports.append(change)
    this.#latest = { change, arrived: { leases, atMs: arrivedMs } }
  }

  #hasWrites(writes: VectorEntries): boolean {
    const { run, state } = this.#ports.node
    return run.isActive && writes.every(([origin, time]) => state.coverage.versionVector.covers({ origin, time }))
  }

  #answerAfterDisk(to: string, message: ElectionMessage): void {
    const { pendingRecords, effects } = this.#ports.node
    if (!pendingRecords.isSynced) effects.add({ kind: 'sync' })
    this.#ports.sendAfter(pendingRecords.appended, to, message)
  }
}

function isLater(one: Ballot, other: Ballot | undefined): boolean {
  if (other === undefined) return true
  return one.epoch !== other.epoch ? one.epoch > other.epoch : one.ballot > other.ballot
}
