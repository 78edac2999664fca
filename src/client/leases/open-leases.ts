/**
 * The leases of one store, and how they end when it closes. First the work of `lead` is told to stop, while the store
 * still serves it. Then the store refuses calls, which also ends work that relies on that, and the leases are released.
 *
 * Invariant: closing releases no lock while the store serves calls, and no lease whose work is still running.
 */

import { HearsayError } from '../../core/errors.ts'
import { closedError } from '../calls/call-options.ts'
import type { HeldLease } from './held-lease.ts'
import type { LeaseSource } from './lease-source.ts'

/** How long the store stays open for the work of `lead`. */
const WORK_MS_MAX = 3_000
/** The same for work that has never checked its lease. It may be a loop that only a failed call ends. */
const UNAWARE_WORK_MS_MAX = 1_000
/** Once calls fail, work has at least this long to end. */
const LAST_MS = 500

export interface LeaseClosing {
  /** Tells the work of `lead` to stop. Resolves when the store may close; returns nothing if it may do so at once. */
  stopWork(): Promise<void> | undefined
  /** Call this when the store refuses calls. Releases all leases, but lets those of unfinished work expire. */
  closeLeases(): Promise<void>
}

export class OpenLeases<V> implements LeaseClosing {
  /** Ends each wait for a lease, and each watch of one. */
  readonly waiting: Set<(error: HearsayError) => void> = new Set()
  readonly #source: LeaseSource
  readonly #held = new Set<HeldLease<V>>()
  /** The work of `lead`, until its lease is released. */
  readonly #works = new Map<HeldLease<V>, Promise<unknown>>()
  readonly #stopped = Promise.withResolvers<void>()
  #phase: 'open' | 'stopping' | 'closed' = 'open'
  /** When the work was told to stop, monotonic ms. */
  #toldMs = 0

  constructor(source: LeaseSource) {
    this.#source = source
  }

  get phase(): 'open' | 'stopping' | 'closed' {
    return this.#phase
  }

  add(lease: HeldLease<V>): void {
    this.#held.add(lease)
    lease.onOver = () => this.#held.delete(lease)
  }

  /** The work may close the store before its first `await`, so it is registered before it begins. */
  async run<T>(lease: HeldLease<V>, work: () => Promise<T>): Promise<T> {
    const finished = Promise.withResolvers<void>()
    this.#works.set(lease, finished.promise)
    try {
      return await work()
    } finally {
      this.#works.delete(lease)
      finished.resolve()
    }
  }

  readonly stopWork = (): Promise<void> | undefined => {
    if (this.#phase === 'open' && this.#works.size > 0) {
      this.#enter('stopping')
      void this.#awaitWork().then(this.#stopped.resolve)
    }
    return this.#phase === 'stopping' ? this.#stopped.promise : undefined
  }

  readonly closeLeases = async (): Promise<void> => {
    this.#enter('closed')
    this.#stopped.resolve()
    const locks = [...this.#held].filter((lease) => !this.#works.has(lease))
    const released = locks.map((lease) => lease.release())
    if (this.#works.size > 0) {
      const leftMs = this.#toldMs + WORK_MS_MAX - this.#source.clock.monoMs()
      await this.#untilFinished([...this.#works.values()], Math.max(LAST_MS, leftMs))
      for (const lease of this.#works.keys()) lease.abandon()
    }
    await Promise.all(released)
    await this.#source.untilReleased?.()
  }

  #enter(phase: 'stopping' | 'closed'): void {
    if (this.#phase === 'open') this.#toldMs = this.#source.clock.monoMs()
    this.#phase = phase
    for (const fail of [...this.waiting]) fail(closedError())
    for (const lease of [...this.#held]) lease.interrupt(this.#works.has(lease) ? closedError() : endError(lease.name))
  }

  async #awaitWork(): Promise<void> {
    await this.#untilFinished([...this.#works.values()], UNAWARE_WORK_MS_MAX)
    const aware = [...this.#works].filter(([lease]) => lease.wasChecked).map(([, finished]) => finished)
    await this.#untilFinished(aware, WORK_MS_MAX - UNAWARE_WORK_MS_MAX)
  }

  async #untilFinished(works: readonly Promise<unknown>[], withinMs: number): Promise<void> {
    const late = Promise.withResolvers<void>()
    const cancel = this.#source.timers.after(withinMs, late.resolve)
    await Promise.race([late.promise, Promise.all(works)])
    cancel()
  }
}

function endError(name: string): HearsayError {
  return new HearsayError('ERR_LEASE_LOST', `the lease ${name} ends, because its store is closing`)
}
