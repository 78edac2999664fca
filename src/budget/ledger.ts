/**
 * The sums over all accounts of a budget, and the thresholds that follow from them. Invariants: no total is negative, and
 * all return to zero when the last connection and its writes have ended.
 */

import { invariant } from '../core/errors.ts'
import type { BudgetSize } from './budget-size.ts'

/** Shares of the capacity. */
const SHORT_SHARE = 1 / 4
const ROOM_SHARE = 3 / 4
const CRITICAL_SHARE = 7 / 8
/** Outgoing memory below this fraction counts as drained, because waiting for it would free too little. */
const DRAINED_SHARE = 1 / 16
/** The share of the budget that the state of connections should leave for buffers. */
const CAPACITY_SHARE_MIN = 1 / 4
/** The limit of `overdueBytes`, relative to the budget. */
const OVERDUE_SHARE = 1 / 4
/** An estimate of what the host keeps of a write that waits for other members. */
export const OVERDUE_WRITE_BYTES = 512

export class Ledger {
  size: BudgetSize
  /** Sockets, sessions, watches and subscriptions, which keep their memory until they are closed. */
  stateBytes = 0
  /** The fixed cost of the admitted clients, a part of `stateBytes`. */
  admittedBytes = 0
  /** The fixed cost of the connections that have not identified themselves yet, also a part of `stateBytes`. */
  handshakeBytes = 0
  arrivingBytes = 0
  /** Unsent and working memory, without the backlogs. */
  outgoingBytes = 0
  workingBytes = 0
  backlogBytes = 0
  /** The unsent memory of clients that read slowly. */
  slowBytes = 0
  /** The working memory that the rule `long-running` covers. */
  longRunningBytes = 0
  /** The backlogs that the rule `pace` covers. A shared value counts for each client. */
  pacingBytes = 0
  /** The part of the buffers that the rule `loan` covers. */
  lentBytes = 0
  /** What the rule `borrow` adds to the size of the budget. */
  borrowedBytes = 0
  /** Estimated memory of writes whose acknowledgements are overdue. It is excluded from `usedBytes`. */
  overdueBytes = 0
  /** Values in backlogs. Many connections may wait for the same one, which is in memory only once. */
  readonly #shared = new Map<object, { readonly bytes: number; holders: number }>()

  constructor(size: BudgetSize) {
    this.size = size
  }

  get usedBytes(): number {
    return this.stateBytes + this.arrivingBytes + this.outgoingBytes + this.backlogBytes
  }

  get hasRoomForOverdueWrites(): boolean {
    return this.overdueBytes < OVERDUE_SHARE * this.size.bytes
  }

  /** Negative above the budget. */
  get freeBytes(): number {
    return this.#bytesBelow(1)
  }

  get roomBytes(): number {
    return this.#bytesBelow(ROOM_SHARE)
  }

  get isShort(): boolean {
    return this.#bytesBelow(SHORT_SHARE) < 0
  }

  get isCritical(): boolean {
    return this.#bytesBelow(CRITICAL_SHARE) < 0
  }

  /** Whether the state of connections leaves too little of the budget for buffers. */
  get lacksCapacity(): boolean {
    return this.capacityBytes < CAPACITY_SHARE_MIN * this.size.bytes
  }

  /** The memory of backlogs that will be free soon. */
  get flowingBytes(): number {
    return Math.min(this.pacingBytes, this.backlogBytes)
  }

  /** Excludes backlogs. Delivering them needs buffer space, so a reply that waited for them could deadlock. */
  get isDrained(): boolean {
    return this.#leavingBytes <= DRAINED_SHARE * this.capacityBytes
  }

  /** Unlike a reply, an incoming request can safely wait for backlogs to drain. */
  get isDrainedWithBacklogs(): boolean {
    return this.#leavingBytes + this.flowingBytes <= DRAINED_SHARE * this.capacityBytes
  }

  assertNotNegative(): void {
    const stateBytes = Math.min(this.stateBytes, this.admittedBytes, this.handshakeBytes)
    const bufferBytes = Math.min(this.arrivingBytes, this.outgoingBytes, this.workingBytes, this.backlogBytes)
    const paceBytes = Math.min(this.slowBytes, this.longRunningBytes, this.pacingBytes)
    const extraBytes = Math.min(this.lentBytes, this.borrowedBytes, this.overdueBytes)
    invariant(Math.min(stateBytes, bufferBytes, paceBytes, extraBytes) >= 0, 'no total of the budget is negative')
  }

  /** Call this when no account is open. Handshakes and writes may outlive their accounts. */
  assertReleased(): void {
    const clientBytes = this.admittedBytes + this.arrivingBytes + this.backlogBytes + this.slowBytes + this.pacingBytes
    invariant(clientBytes === 0 && this.#shared.size === 0, 'closed connections hold no buffers')
    invariant(this.stateBytes === this.handshakeBytes, 'closed connections hold no state')
    const onlyWritesRemain = this.outgoingBytes === this.workingBytes && this.longRunningBytes === this.workingBytes
    invariant(onlyWritesRemain && this.lentBytes <= this.workingBytes, 'only writes outlive their connections')
  }

  share(value: object, bytes: number): void {
    const shared = this.#shared.get(value)
    if (shared !== undefined) {
      shared.holders++
      return
    }
    this.#shared.set(value, { bytes, holders: 1 })
    this.backlogBytes += bytes
  }

  unshare(value: object): void {
    const shared = this.#shared.get(value)
    invariant(shared !== undefined, 'a backlog releases only values that it was charged for')
    shared.holders--
    if (shared.holders > 0) return
    this.#shared.delete(value)
    this.backlogBytes -= shared.bytes
  }

  get #leavingBytes(): number {
    return this.outgoingBytes - this.lentBytes - this.slowBytes
  }

  get capacityBytes(): number {
    return this.size.bytes + this.borrowedBytes - this.stateBytes
  }

  #bytesBelow(share: number): number {
    return share * this.capacityBytes - (this.arrivingBytes + this.outgoingBytes + this.backlogBytes - this.lentBytes)
  }
}
