/**
 * The share of one connection in the budget. It measures the socket and the session, and applies backpressure to both.
 * Invariant: the ledger contains exactly the figures of the latest measurement. They are whole numbers, so sums are exact.
 */

import { Backlog } from './backlog.ts'
import { SMALL_BYTES } from './budget-size.ts'
import type { Ledger } from './ledger.ts'
import { ProgressMeter, TICK_MS, TRICKLE_BYTES } from './progress-meter.ts'
import type { WaitingRoom } from './waiting-room.ts'

/** A connection gets no further replies above this many unsent bytes, or above this share of the budget. */
export const UNSENT_BYTES_HIGH: number = 8 * 1024 * 1024
const UNSENT_SHARE_HIGH = 1 / 8
/** The lower limit that applies while memory is short. */
const SHORT_UNSENT_BYTES_HIGH = 256 * 1024
/** The rule `long-running` applies to working memory that has been in use for this long. */
export const LONG_RUNNING_MS = 500

/** The socket of a connection. */
export interface Wire {
  readonly remote: string
  /** Identifies the socket in the tables of the kernel. */
  readonly inode?: number | undefined
  /** The cost of the idle connection. */
  readonly fixedBytes: number
  readonly stateBytes?: number
  readonly arrivingBytes: number
  readonly unsentBytes: number
  /** Running totals, which show progress. */
  readonly receivedBytes: number
  readonly sentBytes: number
  setReading(isReading: boolean): void
  /** Closes the connection immediately. */
  cut(): void
}

/** The session of a connection. The README explains the four kinds of memory. */
export interface Holder {
  readonly protocol: 'websocket' | 'http' | 'redis'
  readonly stateBytes: number
  readonly arrivingBytes: number
  readonly workingBytes: number
  readonly unsentBytes: number
  /** Whether complete requests are queued, so reading more would not help to serve them. */
  readonly hasWaitingRequests: boolean
  /** Whether the socket keeps reading meanwhile, as long as memory is not short. */
  readonly readsAhead: boolean
  /** Called when an operation that the account refused may be retried. */
  resume(): void
}

/** The budget, as its accounts see it. */
export interface AccountOwner {
  readonly ledger: Ledger
  readonly waiting: WaitingRoom
  /** No socket may read until the memory of closed connections is free. */
  readonly isShedding: boolean
  admit(fixedBytes: number): boolean
  changed(hasGrown: boolean): void
  resumeSoon(account: ConnectionAccount): void
  closed(account: ConnectionAccount, wasAdmitted: boolean): void
}

export class ConnectionAccount {
  readonly wire: Wire
  readonly backlog: Backlog
  readonly progress: ProgressMeter = new ProgressMeter()
  holder: Holder | undefined
  readonly #owner: AccountOwner
  readonly #ledger: Ledger
  #phase: 'new' | 'admitted' | 'closed' = 'new'
  #stateBytes = 0
  #arrivingBytes = 0
  #workingBytes = 0
  #unsentBytes = 0
  #backlogBytes = 0
  #lentBytes = 0
  #slowBytes = 0
  #longRunningBytes = 0
  #pacingBytes = 0
  /** The least working memory in the current period of `LONG_RUNNING_MS`, and the age of that period. */
  #leastWorkingBytes = 0
  #periodMs = 0
  #isReading = true
  #areReadsPaused = false
  /** The session has been told to wait until this connection uses less memory. */
  #isThrottled = false

  constructor(wire: Wire, owner: AccountOwner) {
    this.wire = wire
    this.#owner = owner
    this.#ledger = owner.ledger
    this.backlog = new Backlog(owner.ledger)
  }

  get isClosed(): boolean {
    return this.#phase === 'closed'
  }

  get isAdmitted(): boolean {
    return this.#phase === 'admitted'
  }

  get isShort(): boolean {
    return this.#ledger.isShort
  }

  get hasRoomForOverdueWrites(): boolean {
    return this.#ledger.hasRoomForOverdueWrites
  }

  /** Also works after `close`, because such writes outlive their connection. */
  addOverdueBytes(bytes: number): void {
    this.#ledger.overdueBytes += bytes
    this.#ledger.assertNotNegative()
  }

  /** Whether the connection is being resumed because its wait for room is over. */
  get isCalled(): boolean {
    return this.#owner.waiting.isCalled(this)
  }

  /** Whether the node delays this client, although the client reads its replies. */
  get isDelayed(): boolean {
    return this.#unsentBytes === 0 && (!this.#isReading || this.#owner.waiting.has(this))
  }

  get isSlow(): boolean {
    return this.progress.isSlow || this.#owner.waiting.hasYielded(this)
  }

  /** Whether a large request has begun to arrive, and the node does not read the rest yet. */
  get isUploadPaused(): boolean {
    return !this.#isReading && this.#arrivingBytes > SMALL_BYTES
  }

  /** The memory that closing the connection would free, beside its fixed cost. */
  get heldBytes(): number {
    return this.#stateBytes + this.#arrivingBytes + this.#unsentBytes + this.#backlogBytes
  }

  /** Whether the session has more than a few watches, subscriptions or watched keys. */
  get hasLargeState(): boolean {
    return (this.holder?.stateBytes ?? 0) > SMALL_BYTES
  }

  get transferredBytes(): number {
    return this.wire.receivedBytes + this.wire.sentBytes
  }

  get unsentBytesHigh(): number {
    const ledger = this.#ledger
    if (!ledger.isShort) return Math.min(UNSENT_BYTES_HIGH, UNSENT_SHARE_HIGH * ledger.size.bytes)
    return ledger.roomBytes > 0 ? SHORT_UNSENT_BYTES_HIGH : SMALL_BYTES
  }

  /** The rule `admit`. Returns false if the node has no room for another client. */
  admit(): boolean {
    if (this.#phase === 'new' && this.#owner.admit(this.wire.fixedBytes)) {
      this.#phase = 'admitted'
      this.#owner.changed(true)
    }
    return this.isAdmitted
  }

  /** Whether the session may begin another request. If not, its `resume` is called later. */
  mayServe(): boolean {
    if (!this.#hasTooMuchInFlight) return this.mayReply(0)
    this.#isThrottled = true
    return false
  }

  /** Whether the session may build a reply of this size. If not, its `resume` is called later. */
  mayReply(bytes: number): boolean {
    if (this.#phase === 'closed') return false
    if (!this.#isCongested) return this.hasRoomFor(bytes)
    this.#isThrottled = true
    return false
  }

  /** Like `mayReply`, regardless of the replies that this client has not read yet. */
  hasRoomFor(bytes: number): boolean {
    if (bytes <= SMALL_BYTES) return true
    if (this.#phase === 'closed') return false
    this.#owner.waiting.endGrant(this)
    if (this.#owner.waiting.ask(this, bytes)) return true
    this.#owner.changed(false)
    return false
  }

  /** Whether the connection may grow by this much for something that can be neither paged nor delayed: the rule `loan`. */
  mayHold(bytes: number): boolean {
    this.measure()
    const ledger = this.#ledger
    const isLarge = this.#bufferBytes + bytes > ledger.size.bytes / 4
    if (isLarge && ledger.lentBytes === 0) this.#borrow()
    const creditBytes = this.#lentBytes > 0 ? ledger.size.loanBytes - this.#lentBytes : 0
    return bytes <= ledger.freeBytes + creditBytes
  }

  /** A request has arrived in full and is being served, so the next large one must ask for room again. */
  requestServed(): void {
    this.#owner.waiting.endGrant(this)
  }

  /** Pauses or resumes reading from the socket. The connection keeps its grant. */
  setReadsPaused(isPaused: boolean): void {
    this.#areReadsPaused = isPaused
    this.update()
  }

  /** Call this when the memory of the connection has changed. It may close this connection or others. */
  update(): void {
    const formerBytes = this.heldBytes
    this.measure()
    if (this.#phase !== 'closed') this.#applyBackpressure()
    this.#owner.changed(this.heldBytes > formerBytes)
  }

  measure(): void {
    const { wire, holder } = this
    const ledger = this.#ledger
    const isOpen = this.#phase !== 'closed'
    const stateBytes = isOpen ? (wire.stateBytes ?? 0) + (holder?.stateBytes ?? 0) : 0
    const arrivingBytes = isOpen ? wire.arrivingBytes + (holder?.arrivingBytes ?? 0) : 0
    const unsentBytes = isOpen ? wire.unsentBytes + (holder?.unsentBytes ?? 0) : 0
    // A write stays in the queue of the log even if its client has gone.
    const workingBytes = holder?.workingBytes ?? 0
    ledger.stateBytes += stateBytes - this.#stateBytes
    ledger.arrivingBytes += arrivingBytes - this.#arrivingBytes
    ledger.workingBytes += workingBytes - this.#workingBytes
    ledger.outgoingBytes += workingBytes - this.#workingBytes + unsentBytes - this.#unsentBytes
    this.#stateBytes = stateBytes
    this.#arrivingBytes = arrivingBytes
    this.#workingBytes = workingBytes
    this.#unsentBytes = unsentBytes
    this.#backlogBytes = this.backlog.bytes
    if (this.#lentBytes > 0) this.#borrow()
    if (arrivingBytes + unsentBytes === 0 && this.#backlogBytes === 0) this.progress.reset()
    this.#measurePace()
    ledger.assertNotNegative()
  }

  resume(): void {
    if (this.#phase === 'closed') return
    this.#isThrottled = false
    this.holder?.resume()
    this.update()
  }

  /** Called regularly while memory is short: a socket reports no event when its queue merely shrinks. */
  tick(): void {
    const isIdle = this.#bufferBytes + this.#backlogBytes === 0 && this.#isReading && !this.#isThrottled
    if (isIdle) return
    if (this.#unsentBytes > 0) this.resume()
    else this.update()
    this.#tickProgress()
    this.#tickLongRunning()
    this.#measurePace()
    if (this.progress.isSlow) this.#owner.waiting.yieldGrant(this)
  }

  #tickProgress(): void {
    // A sender that was paused for being slow must remain classified as slow.
    if (this.isDelayed && this.#owner.waiting.hasYielded(this)) return
    const owedBytes = this.#arrivingBytes + this.#unsentBytes + this.#backlogBytes
    const isBusy = this.isDelayed || this.#workingBytes > 0 || this.holder?.hasWaitingRequests === true
    // Replies that have not reached the socket may wait behind a write.
    const mustRead = this.#workingBytes > 0 ? this.wire.unsentBytes > 0 : this.#unsentBytes > 0
    if (owedBytes <= TRICKLE_BYTES) this.progress.reset()
    else if (mustRead) this.progress.tick(this.wire.sentBytes, owedBytes)
    else if (isBusy) this.progress.reset()
    else this.progress.tick(this.wire.receivedBytes, owedBytes)
  }

  #tickLongRunning(): void {
    this.#periodMs += TICK_MS
    if (this.#leastWorkingBytes > 0 && this.#periodMs < LONG_RUNNING_MS) return
    this.#setLongRunning(this.#leastWorkingBytes)
    this.#leastWorkingBytes = this.#workingBytes
    this.#periodMs = 0
  }

  #setLongRunning(bytes: number): void {
    this.#ledger.longRunningBytes += bytes - this.#longRunningBytes
    this.#longRunningBytes = bytes
  }

  /**
   * Reports the memory of slow readers and long-running requests to the ledger, so that other connections wait only for
   * memory that is freed soon.
   */
  #measurePace(): void {
    const { isSlow, isStalled } = this.progress
    const slowBytes = isSlow && !isStalled && this.#lentBytes === 0 ? this.#unsentBytes : 0
    const isDelivering = this.#backlogBytes > 0 && (this.#unsentBytes > 0 || this.#owner.waiting.awaitsReply(this))
    const pacingBytes = isDelivering && !isSlow ? this.#backlogBytes : 0
    this.#ledger.slowBytes += slowBytes - this.#slowBytes
    this.#ledger.pacingBytes += pacingBytes - this.#pacingBytes
    this.#slowBytes = slowBytes
    this.#pacingBytes = pacingBytes
    this.#leastWorkingBytes = Math.min(this.#leastWorkingBytes, this.#workingBytes)
    // A closed account gets no ticks, so its writes count as long-running immediately.
    this.#setLongRunning(this.isClosed ? this.#workingBytes : Math.min(this.#longRunningBytes, this.#workingBytes))
  }

  /** The connection has ended, or belongs to a peer. A second call has no effect. */
  close(): void {
    if (this.#phase === 'closed') return
    const wasAdmitted = this.#phase === 'admitted'
    this.#phase = 'closed'
    this.backlog.close()
    this.measure()
    this.wire.setReading(true)
    this.#owner.closed(this, wasAdmitted)
  }

  get #bufferBytes(): number {
    return this.#arrivingBytes + this.#workingBytes + this.#unsentBytes
  }

  /** Whether the client must read its replies before it gets more. */
  get #isCongested(): boolean {
    return this.#unsentBytes > SMALL_BYTES && this.#unsentBytes >= this.unsentBytesHigh
  }

  /** Whether the node must answer the running requests before it begins more. */
  get #hasTooMuchInFlight(): boolean {
    return this.#workingBytes > SMALL_BYTES && this.#ledger.isShort && this.#workingBytes >= this.unsentBytesHigh
  }

  #applyBackpressure(): void {
    this.#isReading = this.#mayRead()
    this.wire.setReading(this.#isReading && !this.#areReadsPaused && !this.#owner.isShedding)
    if (this.#isThrottled && !this.#isCongested && !this.#hasTooMuchInFlight) this.#owner.resumeSoon(this)
  }

  #mayRead(): boolean {
    const { waiting } = this.#owner
    const { holder } = this
    const isSmall = this.#arrivingBytes <= SMALL_BYTES
    const hasEnough = this.#arrivingBytes > 0 && holder?.hasWaitingRequests === true
    const wantsLargeRead = !isSmall && !hasEnough
    const needsGrant = wantsLargeRead && this.#ledger.isShort && !this.#hasTooMuchInFlight
    if (needsGrant) return waiting.askToRead(this, this.#arrivingBytes)
    waiting.endGrant(this)
    if (this.#hasTooMuchInFlight) return false
    if (!hasEnough) return true
    const aheadBytesMax = this.#ledger.isShort ? SMALL_BYTES : this.unsentBytesHigh
    return holder.readsAhead && this.#arrivingBytes <= aheadBytesMax
  }

  /** Adjusts the loan to the size of the connection's buffers, and ends it when they are small again. */
  #borrow(): void {
    const bytes = this.#bufferBytes
    this.#lentBytes = bytes > SMALL_BYTES ? Math.min(bytes, this.#ledger.size.loanBytes) : 0
    this.#ledger.lentBytes = this.#lentBytes
  }
}
