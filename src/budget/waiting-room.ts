/** The connections that wait for room in the budget, and those that have got room to read a large request. */

import type { Ledger } from './ledger.ts'

/** The room that is set aside for a request whose size is not known yet. */
const GRANT_BYTES: number = 1024 * 1024
/** So many requests are read side by side even without room, so that one stalled sender does not stop all others. */
const GRANTS_MIN = 4
/** Granted requests and unanswered writes use at most this share of the budget. The rest is for the first reads of a crowd. */
const GRANTS_SHARE = 1 / 4
/**
 * The rule `burst`: after replies of this share of the budget, further ones wait for the next turn. A reply that the kernel
 * accepts at once is never charged, but its buffer stays until the next garbage collection.
 */
const BURST_SHARE = 1 / 4

/** The size of a reply, or the rest of a request. */
type Wish = number | 'request'

export interface Waiter {
  resume(): void
}

export class WaitingRoom {
  readonly #ledger: Ledger
  readonly #resumeSoon: (waiter: Waiter) => void
  /** The oldest first. */
  readonly #queue: Waiter[] = []
  readonly #wishes = new Map<Waiter, Wish>()
  /** The oldest first. */
  readonly #granted = new Set<Waiter>()
  /** The waiter whose turn it is, while it runs. */
  #called: Waiter | undefined
  #isTurnOfNewest = false
  #burstBytes = 0

  constructor(ledger: Ledger, resumeSoon: (waiter: Waiter) => void) {
    this.#resumeSoon = resumeSoon
    this.#ledger = ledger
  }

  get isEmpty(): boolean {
    return this.#queue.length === 0
  }

  has(waiter: Waiter): boolean {
    return !this.isEmpty && this.#wishes.has(waiter)
  }

  isCalled(waiter: Waiter): boolean {
    return this.#called === waiter
  }

  /** The memory that the waiters want; 0 if they merely wait for the next turn of the event loop. */
  get missingBytes(): number {
    if (this.canCall) return 0
    let bytes = 0
    for (const wish of this.#wishes.values()) bytes += wish === 'request' ? GRANT_BYTES : wish
    return bytes
  }

  /** Whether the next waiter could proceed. */
  get canCall(): boolean {
    const next = this.#queue.at(this.#isTurnOfNewest ? -1 : 0)
    return next !== undefined && this.#hasRoomFor(this.#wishes.get(next) ?? 0)
  }

  /** Returns whether the caller may use this much memory now. If not, it is resumed when it may. */
  ask(waiter: Waiter, bytes: number): boolean {
    const ledger = this.#ledger
    // A queue of senders need not delay a reply that is soon gone.
    const mayPass = ledger.isDrained && bytes <= ledger.freeBytes / 2
    const isBurstOver = this.#isBurstOver && !this.isCalled(waiter)
    if (isBurstOver || !(mayPass || this.#isTurnOf(waiter, bytes))) {
      this.#enqueue(waiter, bytes)
      return false
    }
    this.#burstBytes += bytes
    return true
  }

  /** The rule `grant`: like `ask`, for the rest of a request. The answer holds until `endGrant`. */
  askToRead(waiter: Waiter, arrivedBytes: number): boolean {
    if (!this.#granted.has(waiter) && !this.#isTurnOf(waiter, 'request')) {
      this.#enqueue(waiter, 'request')
      return false
    }
    this.#granted.add(waiter)
    const [oldest] = this.#granted
    if (waiter === oldest) return true
    return arrivedBytes < GRANT_BYTES ? !this.#ledger.isCritical : this.#ledger.roomBytes > 0
  }

  endGrant(waiter: Waiter): void {
    if (this.#granted.size === 0 || !this.#granted.has(waiter)) return
    this.#granted.delete(waiter)
    const [oldest] = this.#granted
    if (oldest !== undefined) this.#resumeSoon(oldest)
  }

  leave(waiter: Waiter): void {
    this.endGrant(waiter)
    if (this.#wishes.delete(waiter)) this.#queue.splice(this.#queue.indexOf(waiter), 1)
  }

  /** Resumes waiters while there is room, by the rule `both ends`. */
  call(): void {
    this.#burstBytes = 0
    for (let left = this.#queue.length; left > 0 && this.canCall && !this.#isBurstOver; left--) {
      const waiter = this.#isTurnOfNewest ? this.#queue.pop() : this.#queue.shift()
      if (waiter === undefined) return
      this.#isTurnOfNewest = !this.#isTurnOfNewest
      this.#wishes.delete(waiter)
      this.#called = waiter
      waiter.resume()
      this.#called = undefined
    }
  }

  get #isBurstOver(): boolean {
    return this.#burstBytes > BURST_SHARE * this.#ledger.size.bytes
  }

  #isTurnOf(waiter: Waiter, wish: Wish): boolean {
    return (this.isEmpty || this.isCalled(waiter)) && this.#hasRoomFor(wish)
  }

  #enqueue(waiter: Waiter, wish: Wish): void {
    if (!this.#wishes.has(waiter)) this.#queue.push(waiter)
    this.#wishes.set(waiter, wish)
  }

  /** The rule `room`. */
  #hasRoomFor(wish: Wish): boolean {
    const { roomBytes, workingBytes, isDrained, size } = this.#ledger
    const grants = this.#granted.size
    const grantedBytes = grants * GRANT_BYTES
    if (wish !== 'request') return wish + grantedBytes <= roomBytes || (isDrained && grants === 0)
    const isWithinShare = grantedBytes + workingBytes < GRANTS_SHARE * size.bytes
    return (isWithinShare && grantedBytes + GRANT_BYTES <= roomBytes) || (isDrained && grants < GRANTS_MIN)
  }
}
