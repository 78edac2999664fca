/**
 * One memory budget for the client connections of all protocols. It admits clients, resumes those that wait, and chooses
 * whom to disconnect. The README states the rules.
 */

import type { Logger, Timers } from '../core/ports.ts'
import { type BudgetSize, budgetSize, SMALL_BYTES } from './budget-size.ts'
import { ClientLimit } from './client-limit.ts'
import { type AccountOwner, ConnectionAccount, type Wire } from './connection-account.ts'
import { Ledger } from './ledger.ts'
import { TICK_MS } from './progress-meter.ts'
import { RewritePacer } from './rewrite-pacer.ts'
import { type Waiter, WaitingRoom } from './waiting-room.ts'

/** `onTraffic` is called after this many changes of accounts. */
const TRAFFIC_CHANGES = 16
/** A client above this share of the budget holds more than the largest value. */
const GREEDY_SHARE = 1 / 4

const REASONS = {
  stalled: 'Disconnected a client that made no progress, because the memory budget for connections is used up',
  slow: 'Disconnected a slow client, because the memory budget for connections is used up',
  overflow: 'Disconnected a client, because the connections exceed their memory budget',
  backlog: 'Disconnected a client that does not read its messages',
  borrow: 'Disconnected a client, because the data now needs the memory of its connection',
  kernel: 'Disconnected a client, because its socket buffers use memory that the container needs',
  backstop: 'Disconnected a client, because the process is short of memory',
} as const

const REFUSALS = {
  admit:
    'Refused a client, because the node has reached its maximum of connections. More memory or a larger connectionBytesMax allows more',
  backstop: 'Refused a client, because the process is short of memory. Give it more memory, or lower memoryBytesMax',
} as const

export interface ConnectionsReport {
  readonly clients: number
  readonly usedBytes: number
  readonly budgetBytes: number
  /** Totals since the start. */
  readonly disconnected: number
  /** A part of `disconnected`. */
  readonly disconnectedByBackstop: number
  readonly refused: number
}

interface ConnectionBudgetOptions {
  readonly timers: Timers
  readonly logger: Logger
  /** Default: the size for a node without a memory limit. */
  readonly size?: () => BudgetSize
}

export class ConnectionBudget implements AccountOwner {
  readonly ledger: Ledger
  readonly waiting: WaitingRoom
  readonly clients: ClientLimit
  readonly rewrites: RewritePacer
  isShedding = false
  /** Called regularly while data flows, also within a turn. It may disconnect clients. */
  onTraffic: (() => void) | undefined
  readonly #options: Required<ConnectionBudgetOptions>
  readonly #accounts = new Set<ConnectionAccount>()
  readonly #toResume = new Set<Waiter>()
  #offeredBytes = Number.POSITIVE_INFINITY
  #changes = 0
  #disconnected = 0
  #disconnectedByBackstop = 0
  #refused = 0
  #isResumeScheduled = false
  #cancelTick: (() => void) | undefined

  constructor({ timers, logger, size = budgetSize }: ConnectionBudgetOptions) {
    this.#options = { timers, logger, size }
    this.ledger = new Ledger(size())
    this.clients = new ClientLimit(this.ledger)
    this.rewrites = new RewritePacer(timers)
    this.waiting = new WaitingRoom(this.ledger, (waiter) => this.resumeSoon(waiter))
  }

  get report(): ConnectionsReport {
    this.#measureAll()
    return {
      clients: this.clients.count,
      usedBytes: this.ledger.usedBytes,
      budgetBytes: this.ledger.size.bytes + this.ledger.borrowedBytes,
      disconnected: this.#disconnected,
      disconnectedByBackstop: this.#disconnectedByBackstop,
      refused: this.#refused,
    }
  }

  /** The longest frame that a client may send. A frame needs its size twice while it is decoded. */
  get frameBytesMax(): number {
    return Math.floor(this.ledger.size.bytes / 2)
  }

  /** The memory that one request may use for the duration of a turn: the budget, or what the data leaves free. */
  get turnBytesMax(): number {
    return Math.max(this.ledger.size.bytes + this.ledger.size.loanBytes, this.#offeredBytes)
  }

  /** Call this when the memory limit has changed. */
  resize(): void {
    this.ledger.size = this.#options.size()
  }

  open(wire: Wire): ConnectionAccount {
    const account = new ConnectionAccount(wire, this)
    this.#accounts.add(account)
    return account
  }

  admit(fixedBytes: number): boolean {
    return this.clients.admit(fixedBytes)
  }

  /**
   * The rule `borrow`. `totalBytes`: the memory available to connections at the current size of the data. `isTight`: the
   * process is nevertheless close to its limit, so no further client may borrow.
   */
  offer(totalBytes: number, isTight: boolean): void {
    this.#offeredBytes = totalBytes
    this.clients.offer(totalBytes, isTight)
    if (this.clients.excessBytes > 0) this.#disconnectQuietest(this.clients.excessBytes)
    this.changed(true)
  }

  /**
   * The rule `kernel`. `queuedBytes`: the contents of the kernel's buffers by inode. All clients together may keep
   * `allowedBytes`, however much other sockets use. Returns how much it has freed.
   */
  freeSocketBuffers(
    queuedBytes: ReadonlyMap<number | undefined, number>,
    missingBytes: number,
    allowedBytes: number,
  ): number {
    const holders = [...this.#accounts].map((account) => ({ account, bytes: queuedBytes.get(account.wire.inode) ?? 0 }))
    const clientBytes = holders.reduce((sum, { bytes }) => sum + bytes, 0)
    const excessBytes = Math.min(missingBytes, clientBytes - allowedBytes)
    let freedBytes = 0
    for (const { account, bytes } of holders.sort((a, b) => b.bytes - a.bytes)) {
      if (freedBytes >= excessBytes || bytes <= SMALL_BYTES) break
      this.disconnect(account, 'kernel')
      freedBytes += bytes
    }
    return freedBytes
  }

  /**
   * The rule `backstop`: disconnects this share of the clients, and at least one. The missing memory may be uncharged, so
   * among the clients without large buffers, those with the most traffic are the likeliest to hold it. Health checks and
   * the handshakes of peers stay open, because they are never admitted as clients.
   */
  disconnectLargest(share: number): void {
    const admitted = [...this.#accounts].filter(({ isAdmitted }) => isAdmitted)
    for (const account of admitted) account.measure()
    const ranked = admitted.map((account) => ({
      account,
      largeBytes: account.heldBytes > SMALL_BYTES ? account.heldBytes : 0,
      trafficBytes: account.transferredBytes,
    }))
    ranked.sort((a, b) => b.largeBytes - a.largeBytes || b.trafficBytes - a.trafficBytes)
    const count = Math.max(1, Math.floor(share * ranked.length))
    for (const { account } of ranked.slice(0, count)) this.disconnect(account, 'backstop')
    this.#stopReadsForThisTurn()
  }

  /** Counts a client that was not admitted. Clients retry, so the gaps between the log lines double. */
  noteRefusal(): void {
    this.#refused++
    if (!Number.isInteger(Math.log2(this.#refused))) return
    const text = this.clients.isRefusing ? REFUSALS.backstop : REFUSALS.admit
    this.#options.logger.warn({ clients: this.clients.count, refused: this.#refused }, text)
  }

  changed(hasGrown: boolean): void {
    if (this.#accounts.size === 0) this.ledger.assertReleased()
    this.#changes = (this.#changes + 1) % TRAFFIC_CHANGES
    if (this.#changes === 0) this.onTraffic?.()
    if (!this.ledger.isShort && this.waiting.isEmpty) return
    if (hasGrown && this.ledger.freeBytes < 0) this.#shed()
    if (this.waiting.canCall) this.#scheduleResume()
    if (this.#accounts.size > 0) this.#cancelTick ??= this.#options.timers.after(TICK_MS, () => this.#tick())
  }

  resumeSoon(waiter: Waiter): void {
    this.#toResume.add(waiter)
    this.#scheduleResume()
  }

  closed(account: ConnectionAccount, wasAdmitted: boolean): void {
    this.#accounts.delete(account)
    this.waiting.leave(account)
    if (wasAdmitted) this.clients.release(account.wire.fixedBytes)
    this.changed(false)
    if (this.#accounts.size > 0) return
    this.#cancelTick?.()
    this.#cancelTick = undefined
  }

  disconnect(account: ConnectionAccount, reason: keyof typeof REASONS): void {
    if (account.isClosed) return
    const { wire, holder, heldBytes } = account
    const fields = { client: wire.remote, protocol: holder?.protocol, heldBytes, budgetBytes: this.ledger.size.bytes }
    this.#options.logger.warn(fields, REASONS[reason])
    this.#disconnected++
    if (reason === 'backstop') this.#disconnectedByBackstop++
    account.close()
    wire.cut()
  }

  #disconnectQuietest(fixedBytes: number): void {
    const keptBytes = this.ledger.admittedBytes - fixedBytes
    const admitted = [...this.#accounts].filter(({ isAdmitted }) => isAdmitted)
    const ranked = admitted.map((account) => ({ account, bytes: account.transferredBytes }))
    for (const { account } of ranked.sort((a, b) => a.bytes - b.bytes)) {
      if (this.ledger.admittedBytes <= keptBytes) return
      this.disconnect(account, 'borrow')
    }
  }

  /** The rules `stalled` and `slow`. */
  #tick(): void {
    this.#cancelTick = undefined
    for (const account of this.#accounts) account.tick()
    const holders = [...this.#accounts].filter(({ heldBytes }) => heldBytes > SMALL_BYTES)
    const slow = holders.filter(({ isSlow }) => isSlow).sort((a, b) => b.heldBytes - a.heldBytes)
    const stalled = slow.filter(({ progress }) => progress.isStalled)
    const missingBytes = Math.max(holders.length > 1 ? -this.ledger.roomBytes : 0, this.waiting.missingBytes)
    // A disconnect frees less than the client holds if other clients wait for the same values.
    const usedBytesMax = this.ledger.usedBytes - missingBytes
    for (const account of stalled) {
      const isInTheWay = this.ledger.usedBytes > usedBytesMax
      if (isInTheWay || (account.progress.isDead && this.ledger.isShort)) this.disconnect(account, 'stalled')
    }
    this.#disconnectStalledCrowd()
    const isContended = holders.length > 1 || !this.waiting.isEmpty
    for (const account of slow) if (isContended && this.ledger.isCritical) this.disconnect(account, 'slow')
    this.changed(false)
  }

  /** A stalled client that holds little is harmless, unless such clients together use all buffer space. */
  #disconnectStalledCrowd(): void {
    if (this.ledger.roomBytes >= 0) return
    const crowd = [...this.#accounts].filter(
      ({ progress, heldBytes }) => progress.isStalled && heldBytes <= SMALL_BYTES,
    )
    for (const account of crowd.sort((a, b) => b.heldBytes - a.heldBytes)) {
      if (this.ledger.roomBytes >= 0) return
      this.disconnect(account, 'stalled')
    }
  }

  /** The rule `overflow`. */
  #shed(): void {
    const { ledger } = this
    this.#measureAll()
    while (ledger.freeBytes < 0) {
      const victim = this.#chooseVictim()
      if (victim === undefined) return
      const isDueToWrites = ledger.freeBytes + ledger.workingBytes >= 0
      if (isDueToWrites && victim.heldBytes <= SMALL_BYTES) return
      this.disconnect(victim, 'overflow')
      this.#stopReadsForThisTurn()
    }
  }

  #chooseVictim(): ConnectionAccount | undefined {
    let victim: ConnectionAccount | undefined
    for (const account of this.#accounts) {
      if (account.heldBytes === 0) continue
      const order = victim && (this.#blameOf(account) - this.#blameOf(victim) || account.heldBytes - victim.heldBytes)
      if (order === undefined || order > 0) victim = account
    }
    return victim
  }

  /**
   * Ranks connections for closing. Transfers in progress are closed last, or none of many concurrent large requests
   * would finish.
   */
  #blameOf(account: ConnectionAccount): number {
    const { progress, heldBytes, isSlow, isUploadPaused } = account
    if (progress.isStalled) return 5
    if (isSlow) return 4
    if (heldBytes > GREEDY_SHARE * this.ledger.size.bytes) return 3
    // Subscriptions never drain, so they would otherwise block all large requests indefinitely.
    if (this.ledger.lacksCapacity && account.hasLargeState) return 2
    return isUploadPaused ? 1 : 0
  }

  /**
   * A closed socket releases its memory only at the end of the turn, and a thousand others may receive data before
   * then.
   */
  #stopReadsForThisTurn(): void {
    if (this.isShedding) return
    this.isShedding = true
    for (const { wire } of this.#accounts) wire.setReading(false)
    this.#options.timers.afterTurn(() => {
      this.isShedding = false
      for (const account of this.#accounts) account.update()
    })
  }

  #measureAll(): void {
    for (const account of this.#accounts) if (account.heldBytes > 0) account.measure()
  }

  #scheduleResume(): void {
    if (this.#isResumeScheduled) return
    this.#isResumeScheduled = true
    this.#options.timers.afterTurn(() => {
      const accounts = [...this.#toResume]
      this.#toResume.clear()
      this.#isResumeScheduled = false
      this.waiting.call()
      for (const account of accounts) account.resume()
    })
  }
}
