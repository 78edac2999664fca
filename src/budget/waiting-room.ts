/**
 * Tracks the connections that wait for buffer space, and those that have been granted space to read a large request.
 */

import type { Ledger } from './ledger.ts'

/** The room that is set aside for a request whose size is not known yet. */
const GRANT_BYTES: number = 1024 * 1024
/**
 * This many requests are read concurrently even without free space, so that one stalled sender cannot block the others.
 */
const GRANTS_MIN = 4
/**
 * Granted requests and unanswered writes use at most this share of the budget. The rest is reserved for the first read
 * from each socket, which needs no grant.
 */
const GRANTS_SHARE = 1 / 4
/**
 * The rule `burst`: after replies of this share of the budget, further ones wait for the next turn. A reply that the kernel
 * accepts immediately is never charged, but its buffer stays until the next garbage collection.
 */
const BURST_SHARE = 1 / 4

/** What a connection waits for: space for a reply of this size, or permission to read the rest of a request. */
type Wish = number | 'request'

/** The rule `rotation`: the order in which waiters are chosen. */
const ROTATION = ['oldest', 'newcomer', 'established', 'reader'] as const
/** A connection is established once it has transferred this much, which is more than the reads before a first grant. */
const ESTABLISHED_BYTES = GRANT_BYTES / 4

export interface Waiter {
  /** The traffic of the connection so far, in both directions. */
  readonly transferredBytes: number
  resume(): void
}

export class WaitingRoom {
  readonly #ledger: Ledger
  readonly #resumeSoon: (waiter: Waiter) => void
  /** All waiters, the oldest first. */
  readonly #wishes = new Map<Waiter, Wish>()
  /** The oldest first. */
  readonly #granted = new Set<Waiter>()
  /** Slow senders that have given up their grant, the oldest first. */
  readonly #yielded = new Set<Waiter>()
  /** The connections that wait to send a reply, the oldest first. */
  readonly #readers = new Set<Waiter>()
  /** The waiters that were established when they began to wait, the oldest first. */
  readonly #established = new Set<Waiter>()
  /** The other waiters, the oldest first. */
  readonly #newcomers: Waiter[] = []
  /** The waiter that is currently being resumed. */
  #called: Waiter | undefined
  #rotationIndex = 0
  #burstBytes = 0

  constructor(ledger: Ledger, resumeSoon: (waiter: Waiter) => void) {
    this.#resumeSoon = resumeSoon
    this.#ledger = ledger
  }

  get isEmpty(): boolean {
    return this.#wishes.size === 0
  }

  has(waiter: Waiter): boolean {
    return !this.isEmpty && this.#wishes.has(waiter)
  }

  awaitsReply(waiter: Waiter): boolean {
    return this.#readers.has(waiter)
  }

  hasYielded(waiter: Waiter): boolean {
    return this.#yielded.has(waiter)
  }

  isCalled(waiter: Waiter): boolean {
    return this.#called === waiter
  }

  /** The memory that the waiters want; 0 if they merely wait for their turn. */
  get missingBytes(): number {
    if (this.canCall) return 0
    const sizes = [...this.#wishes.values()].map((wish) => (wish === 'request' ? GRANT_BYTES : wish))
    const { roomBytes } = this.#ledger
    return sizes.some((bytes) => bytes > roomBytes) ? sizes.reduce((sum, bytes) => sum + bytes) : 0
  }

  /** Whether a waiter could proceed. */
  get canCall(): boolean {
    return this.#next !== undefined
  }

  /** Returns whether the caller may use this much memory now. If not, it is resumed when it may. */
  ask(waiter: Waiter, bytes: number): boolean {
    const ledger = this.#ledger
    // A reply may skip the queue if its memory will be freed quickly.
    const mayPass = ledger.isDrained && bytes <= ledger.freeBytes / 2
    const isBurstOver = this.#isBurstOver && !this.isCalled(waiter)
    if (isBurstOver || !(mayPass || this.#isTurnOf(waiter, bytes))) {
      this.#enqueue(waiter, bytes)
      return false
    }
    this.#burstBytes += bytes
    return true
  }

  /** The rule `grant`: like `ask`, for the rest of a request. A grant lasts until `endGrant`. */
  askToRead(waiter: Waiter, arrivedBytes: number): boolean {
    if (this.#yielded.has(waiter)) return waiter === oldestOf(this.#yielded) || this.#ledger.roomBytes > 0
    if (!this.#granted.has(waiter) && !this.#isTurnOf(waiter, 'request')) {
      this.#enqueue(waiter, 'request')
      return false
    }
    this.#granted.add(waiter)
    if (waiter === oldestOf(this.#granted)) return true
    return arrivedBytes < GRANT_BYTES ? !this.#ledger.isCritical : this.#ledger.roomBytes > 0
  }

  /** The rule `yield`. It has no effect on a connection without a grant. */
  yieldGrant(waiter: Waiter): void {
    if (!this.#granted.has(waiter)) return
    this.#removeSender(this.#granted, waiter)
    this.#yielded.add(waiter)
  }

  endGrant(waiter: Waiter): void {
    this.#removeSender(this.#granted, waiter)
    this.#removeSender(this.#yielded, waiter)
  }

  leave(waiter: Waiter): void {
    this.endGrant(waiter)
    this.#dequeue(waiter)
  }

  /** Resumes waiters while there is room, by the rule `rotation`. */
  call(): void {
    this.#burstBytes = 0
    for (let left = this.#wishes.size; left > 0 && !this.#isBurstOver; left--) {
      const waiter = this.#next
      if (waiter === undefined) return
      // A reply that overtakes must not cost the blocked waiter its turn.
      if (waiter === this.#inTurn) this.#rotationIndex = (this.#rotationIndex + 1) % ROTATION.length
      this.#dequeue(waiter)
      this.#called = waiter
      waiter.resume()
      this.#called = undefined
    }
  }

  /** The waiter that may proceed now. */
  get #next(): Waiter | undefined {
    const inTurn = this.#inTurn
    if (inTurn === undefined || this.#mayProceed(inTurn)) return inTurn
    // The rule `overtake`.
    const mayOvertake = this.#ledger.flowingBytes > 0 || this.#isShareOfGrantsUsed
    const reader = mayOvertake ? oldestOf(this.#readers) : undefined
    return reader !== undefined && this.#mayProceed(reader) ? reader : undefined
  }

  get #inTurn(): Waiter | undefined {
    return this.#preferred ?? oldestOf(this.#wishes)
  }

  get #preferred(): Waiter | undefined {
    switch (ROTATION[this.#rotationIndex]) {
      case 'newcomer':
        return this.#newcomers.at(-1)
      case 'established':
        return oldestOf(this.#established) ?? this.#newcomers.at(-1)
      case 'reader':
        return oldestOf(this.#readers) ?? oldestOf(this.#established)
      default:
        return oldestOf(this.#wishes)
    }
  }

  #mayProceed(waiter: Waiter): boolean {
    return this.#hasRoomFor(this.#wishes.get(waiter) ?? 0)
  }

  #removeSender(senders: Set<Waiter>, waiter: Waiter): void {
    if (senders.size === 0 || !senders.has(waiter)) return
    senders.delete(waiter)
    const oldest = oldestOf(senders)
    if (oldest !== undefined) this.#resumeSoon(oldest)
  }

  get #isBurstOver(): boolean {
    return this.#burstBytes > BURST_SHARE * this.#ledger.size.bytes
  }

  #isTurnOf(waiter: Waiter, wish: Wish): boolean {
    return (this.isEmpty || this.isCalled(waiter)) && this.#hasRoomFor(wish)
  }

  #enqueue(waiter: Waiter, wish: Wish): void {
    if (!this.#wishes.has(waiter)) {
      if (waiter.transferredBytes >= ESTABLISHED_BYTES) this.#established.add(waiter)
      else this.#newcomers.push(waiter)
    }
    this.#wishes.set(waiter, wish)
    if (wish === 'request') this.#readers.delete(waiter)
    else this.#readers.add(waiter)
  }

  #dequeue(waiter: Waiter): void {
    if (!this.#wishes.has(waiter)) return
    this.#wishes.delete(waiter)
    this.#readers.delete(waiter)
    if (this.#established.has(waiter)) this.#established.delete(waiter)
    else this.#newcomers.splice(this.#newcomers.indexOf(waiter), 1)
  }

  /** The rule `room`. */
  #hasRoomFor(wish: Wish): boolean {
    const { roomBytes, isDrained, isDrainedWithBacklogs } = this.#ledger
    const grants = this.#granted.size
    const grantedBytes = grants * GRANT_BYTES
    if (wish !== 'request') return wish + grantedBytes <= roomBytes || (isDrained && grants === 0)
    const fits = !this.#isShareOfGrantsUsed && grantedBytes + GRANT_BYTES <= roomBytes
    return fits || (isDrainedWithBacklogs && grants < GRANTS_MIN)
  }

  /** The rules `long-running` and `pace`. */
  get #isShareOfGrantsUsed(): boolean {
    const { workingBytes, longRunningBytes, flowingBytes, size } = this.#ledger
    const uploadBytes = this.#granted.size * GRANT_BYTES + workingBytes - longRunningBytes
    return uploadBytes + (this.isEmpty ? 0 : flowingBytes) >= GRANTS_SHARE * size.bytes
  }
}

function oldestOf(waiters: ReadonlySet<Waiter> | ReadonlyMap<Waiter, Wish>): Waiter | undefined {
  return waiters.keys().next().value
}
