/** The memory of the requests of one session that the host has not answered yet. */

import { SMALL_BYTES } from '../budget/budget-size.ts'
import type { ConnectionAccount } from '../budget/connection-account.ts'
import type { Timers } from '../core/ports.ts'

/** A write that still waits for other members after this time has left the queue of the log. */
export const LOGGED_AFTER_MS = 1_000

export interface RunningRequest {
  readonly id: number
  bytes: number
  /** It still waits for other members, and is counted instead of charged. */
  isOverdue: boolean
}

export class RunningRequests {
  bytes = 0
  readonly #account: ConnectionAccount
  readonly #timers: Pick<Timers, 'after'>
  /** The value of `bytes` that was last reported to the account. */
  #reportedBytes = 0
  readonly #replicating = new Set<RunningRequest>()
  #cancelTimer: (() => void) | undefined

  constructor(account: ConnectionAccount, timers: Pick<Timers, 'after'>) {
    this.#account = account
    this.#timers = timers
  }

  get mayAwaitMembers(): boolean {
    return this.#account.hasRoomForOverdueWrites
  }

  /** A request that `awaitsMembers` is charged only for a while, or an absent member would use up the budget. */
  begin(id: number, bytes: number, awaitsMembers = false): RunningRequest {
    const request = { id, bytes, isOverdue: false }
    this.#add(bytes)
    if (!awaitsMembers) return request
    this.#replicating.add(request)
    if (this.bytes > SMALL_BYTES)
      this.#cancelTimer ??= this.#timers.after(LOGGED_AFTER_MS, () => this.#endReplicating())
    return request
  }

  /** A second call has no effect. */
  end(request: RunningRequest): void {
    this.#add(-request.bytes)
    request.bytes = 0
    if (request.isOverdue) this.#account.countOverdueWrites(-1)
    request.isOverdue = false
    if (this.#replicating.size === 0) return
    this.#replicating.delete(request)
    if (this.#replicating.size > 0) return
    this.#cancelTimer?.()
    this.#cancelTimer = undefined
  }

  #endReplicating(): void {
    for (const request of this.#replicating) {
      this.end(request)
      request.isOverdue = true
      this.#account.countOverdueWrites(1)
    }
  }

  /** Updates the account only after a change of `SMALL_BYTES`, or when the total reaches 0. */
  #add(bytes: number): void {
    this.bytes += bytes
    if (this.bytes > 0 && Math.abs(this.bytes - this.#reportedBytes) < SMALL_BYTES) return
    this.#reportedBytes = this.bytes
    this.#account.update()
  }
}
