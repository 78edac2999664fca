/**
 * Lets `close` wait for the calls that were made before it. The byte store knows its unanswered requests. This class adds
 * the calls that take several requests, which have none while they are between two of them.
 */

import type { Timers } from '../../core/ports.ts'
import type { LeaseActivity } from '../leases/open-leases.ts'
import type { ByteStore } from './byte-store.ts'

/** How long after the call of `close` the earlier calls may still complete. */
export const COMPLETION_MS_MAX = 3_000
/** Polling keeps all bookkeeping for `close` out of the path of single reads and writes. */
const POLL_MS = 5

export interface ClientTimers extends Timers {
  /** Timers that keep running when a test installs fake ones, so that its `await kv.close()` cannot hang. */
  readonly unfaked?: { after(ms: number, call: () => void): void }
}

export class RunningCalls {
  readonly #leases: () => LeaseActivity
  readonly #bytes: ByteStore
  readonly #timers: ClientTimers
  #count = 0
  #isAbandoned = false
  #isOver = false
  #completion: Promise<void> | undefined

  constructor(bytes: ByteStore, timers: ClientTimers, leases: () => LeaseActivity) {
    this.#leases = leases
    this.#bytes = bytes
    this.#timers = timers
  }

  /** Whether calls must fail instead of making another request. */
  get isOver(): boolean {
    return this.#isOver || (this.#completion !== undefined && this.#leases() === 'lost')
  }

  async track<T>(call: Promise<T>): Promise<T> {
    const end = this.begin()
    try {
      return await call
    } finally {
      end()
    }
  }

  /** Like `track`, for a call whose errors have no room for another stack frame. Call the result when it has ended. */
  begin(): () => void {
    this.#count++
    return () => void this.#count--
  }

  /** `close` will not wait. */
  abandon(): void {
    this.#isAbandoned = true
  }

  /** Returns nothing if there is no reason to wait. `closedMs` is the monotonic time at which `close` was called. */
  complete(closedMs: number): Promise<void> | undefined {
    const endMs = closedMs + COMPLETION_MS_MAX
    if (this.#shouldWait(endMs)) this.#completion ??= this.#poll(endMs)
    else if (this.#completion === undefined) this.#isOver = true
    return this.#completion
  }

  async #poll(endMs: number): Promise<void> {
    const timers = this.#timers.unfaked ?? this.#timers
    // The number of polls is limited too, because the clock stands still under the fake timers of a test.
    for (let polls = 0; polls < COMPLETION_MS_MAX / POLL_MS && this.#shouldWait(endMs); polls++)
      await new Promise<void>((resolve) => timers.after(POLL_MS, resolve))
    this.#isOver = true
  }

  #shouldWait(endMs: number): boolean {
    const { clock, hasUnanswered, mayReachNode } = this.#bytes
    const leases = this.#leases()
    if (leases === 'lost') return false
    const isBusy = this.#count > 0 || hasUnanswered || leases === 'saving'
    return isBusy && mayReachNode && !this.#isAbandoned && !this.#isOver && clock.monoMs() < endMs
  }
}
