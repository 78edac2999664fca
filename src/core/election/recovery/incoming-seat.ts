/**
 * Receives a seat in the next list during a reconfiguration. Invariant: this node confirms a snapshot only once its
 * promises and the writes that it refers to are durable here, so the previous voters are not needed after the decision.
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

/** A reconfiguration is considered abandoned if it is still undecided this long after its snapshot arrived. */
const PENDING_MS = 2_000

export interface Incoming {
  readonly change: IncomingChange
  /** The snapshot and its arrival time, monotonic ms; `undefined` if an earlier run received it, and may have voted since. */
  readonly arrived: { readonly leases: readonly LeaseSnapshot[]; readonly atMs: number } | undefined
}

interface Offer {
  readonly from: string
  readonly install: Install
  readonly arrivedMs: number
}

export class IncomingSeat {
  readonly #ports: ElectionPorts
  /** Invariant: its ballot never decreases. A greater ballot exists only if no earlier one can still be decided. */
  #latest: Incoming | undefined
  /** A snapshot that refers to writes which have not arrived yet. */
  #offer: Offer | undefined

  constructor(ports: ElectionPorts) {
    this.#ports = ports
  }

  /** The initial promises of this seat, if this node received it through the reconfiguration that created the current list. */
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

  /** Discards the snapshot, since a corrupt log may have lost promises that were made after it. */
  forget(): void {
    this.#latest = undefined
  }

  start(): void {
    // The logged clock bounds only this node's own ranges. The clocks of the previous voters may have been ahead of it.
    if (this.#latest !== undefined) this.#ports.ranges.assume(this.#latest.change.latestEnd)
  }

  *changes(): Iterable<ElectionChange> {
    if (this.#latest !== undefined) yield this.#latest.change
  }

  votersChanged(): void {
    const isObsolete = (this.#latest?.change.epoch ?? 0) < this.#ports.voters.seats.epoch
    if (isObsolete) this.#latest = undefined
  }

  /** Accepts if this node is up to date and its disk works, so that the voters are not frozen in vain. */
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
