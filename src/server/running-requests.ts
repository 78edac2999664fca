/**
 * The memory of the requests of one session that the host has not answered yet.
 *
 * A write that waits for other members is charged only for a while, or an absent member would use up the budget. If it
 * is still unanswered a second later, it is *overdue*. Overdue writes have a limit of their own, and outlive their connection.
 */

import { CONNECTION_BYTES, SMALL_BYTES } from '../budget/budget-size.ts'
import type { ConnectionAccount } from '../budget/connection-account.ts'
import { OVERDUE_WRITE_BYTES } from '../budget/ledger.ts'
import type { Timers } from '../core/ports.ts'

/** A write that still waits for other members after this time has left the queue of the log. */
export const LOGGED_AFTER_MS = 1_000

export interface RunningRequest {
  readonly id: number
  bytes: number
}

export class RunningRequests {
  bytes = 0
  readonly #account: ConnectionAccount
  readonly #timers: Pick<Timers, 'after'>
  /** The value of `bytes` that was last reported to the account. */
  #reportedBytes = 0
  readonly #replicating = new Set<RunningRequest>()
  readonly #overdue = new Set<RunningRequest>()
  #overdueBytes = 0
  #cancelTimer: (() => void) | undefined
  #isClosed = false

  constructor(account: ConnectionAccount, timers: Pick<Timers, 'after'>) {
    this.#account = account
    this.#timers = timers
  }

  begin(id: number, bytes: number, awaitsMembers = false): RunningRequest {
    const request = { id, bytes }
    this.#add(bytes)
    if (!awaitsMembers) return request
    this.#replicating.add(request)
    if (this.bytes > SMALL_BYTES) this.#startTimer()
    return request
  }

  /** A second call has no effect. */
  end(request: RunningRequest): void {
    this.#discharge(request)
    if (this.#replicating.size + this.#overdue.size === 0) return
    if (this.#overdue.delete(request)) this.#reportOverdue()
    this.#replicating.delete(request)
    if (this.#replicating.size === 0) this.#stopTimer()
  }

  close(): void {
    this.#isClosed = true
    if (this.#replicating.size > 0) this.#startTimer()
    this.#reportOverdue()
  }

  #startTimer(): void {
    this.#cancelTimer ??= this.#timers.after(LOGGED_AFTER_MS, () => this.#age())
  }

  #stopTimer(): void {
    this.#cancelTimer?.()
    this.#cancelTimer = undefined
  }

  #age(): void {
    this.#cancelTimer = undefined
    for (const request of this.#replicating) {
      if (request.bytes > 0) this.#discharge(request)
      else this.#markOverdue(request)
    }
    this.#reportOverdue()
    if (this.#replicating.size > 0) this.#startTimer()
  }

  #markOverdue(request: RunningRequest): void {
    this.#replicating.delete(request)
    this.#overdue.add(request)
  }

  #reportOverdue(): void {
    const retainsSession = this.#isClosed && this.#overdue.size > 0
    const bytes = this.#overdue.size * OVERDUE_WRITE_BYTES + (retainsSession ? CONNECTION_BYTES : 0)
    this.#account.addOverdueBytes(bytes - this.#overdueBytes)
    this.#overdueBytes = bytes
  }

  #discharge(request: RunningRequest): void {
    this.#add(-request.bytes)
    request.bytes = 0
  }

  /** Updates the account only after a change of `SMALL_BYTES`, or when the total reaches 0. */
  #add(bytes: number): void {
    this.bytes += bytes
    if (this.bytes > 0 && Math.abs(this.bytes - this.#reportedBytes) < SMALL_BYTES) return
    this.#reportedBytes = this.bytes
    this.#account.update()
  }
}
