/**
 * The leases of one store, and how they end when it closes. First the work of `lead` is told to stop, while the store
 * still serves it. Then the store refuses calls, which also ends work that relies on that. The leases are released
 * once the earlier calls have ended.
 *
 * Invariants: closing releases no lock while the store serves calls, and no lease whose work is still running. A closing
 * store serves no call after one of its leases is lost, because the aborted signal can no longer tell the holder.
 */

import { HearsayError } from '../../core/errors.ts'
import { closedError } from '../calls/call-options.ts'
import type { GracePeriod } from '../calls/grace-period.ts'
import type { HeldLease } from './held-lease.ts'
import type { LeaseSource } from './lease-source.ts'

/** `close` waits for a `save` as for other calls, and completes no call once a lease is lost. */
export type LeaseActivity = 'idle' | 'saving' | 'lost'

/** How long the store stays open for the work of `lead`, and how long the work has to end once calls fail. */
const WORK_MS_MAX = 3_000
/** How long it stays open for work that has never checked its lease, such as a loop that only a failed call ends. */
const UNAWARE_WORK_MS_MAX = 1_000

export interface LeaseClosing {
  /** Tells the work of `lead` to stop. Returns nothing if the store may close at once. */
  stopWork(): GracePeriod | undefined
  /** Call this when the store refuses calls. Ends the waits for leases, and tells all holders, but releases nothing. */
  refuseLeases(): void
  leaseActivity(): LeaseActivity
  /** Call this when the earlier calls have ended. Releases all leases, but lets those of unfinished work expire. */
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
  #hasLostWhileClosing = false
  #isReleasing = false

  constructor(source: LeaseSource) {
    this.#source = source
  }

  get phase(): 'open' | 'stopping' | 'closed' {
    return this.#phase
  }

  add(lease: HeldLease<V>): void {
    this.#held.add(lease)
    lease.onOver = () => {
      this.#held.delete(lease)
      if (this.#phase === 'open' || !lease.isLost) return
      this.#hasLostWhileClosing = true
      if (this.#phase === 'stopping') this.#enter('closed')
    }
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

  /** Ends the lease of finished work. A closing store keeps it for `closeLeases`, since calls of the work may still complete. */
  async release(lease: HeldLease<V>): Promise<void> {
    if (this.#phase === 'open' || this.#isReleasing) await lease.release()
  }

  readonly leaseActivity = (): LeaseActivity => {
    const held = [...this.#held]
    if (this.#hasLostWhileClosing || held.some((lease) => lease.isLost)) return 'lost'
    return held.some((lease) => lease.isSaving) ? 'saving' : 'idle'
  }

  readonly stopWork = (): GracePeriod | undefined => {
    if (this.#phase === 'open') {
      const leaders = [...this.#works.keys()].filter((lease) => !lease.isLost)
      if (leaders.length === 0) return undefined
      this.#enter('stopping')
      void this.#awaitWork(leaders).then(this.#stopped.resolve)
    }
    return this.#phase === 'stopping' ? { ended: this.#stopped.promise, isOver: this.#isGraceOver } : undefined
  }

  /** A lease may expire before its timer fires, for example while the process is busy or suspended. */
  readonly #isGraceOver = (): boolean => this.#phase === 'closed' || [...this.#held].some((lease) => lease.isLost)

  readonly refuseLeases = (): void => this.#enter('closed')

  readonly closeLeases = async (): Promise<void> => {
    this.#enter('closed')
    this.#isReleasing = true
    const locks = [...this.#held].filter((lease) => !this.#works.has(lease))
    const released = locks.map((lease) => lease.release())
    if (this.#works.size > 0) {
      const leaders = [...this.#works.keys()]
      await this.#untilFinished(leaders, WORK_MS_MAX)
      for (const lease of leaders) {
        if (this.#works.has(lease)) lease.abandon()
        else released.push(lease.release())
      }
    }
    await Promise.all(released)
    await this.#source.untilReleased?.()
  }

  #enter(phase: 'stopping' | 'closed'): void {
    this.#phase = phase
    if (phase === 'closed') this.#stopped.resolve()
    for (const fail of [...this.waiting]) fail(closedError())
    for (const lease of [...this.#held]) lease.interrupt(this.#works.has(lease) ? closedError() : endError(lease.name))
  }

  async #awaitWork(leaders: readonly HeldLease<V>[]): Promise<void> {
    await this.#untilFinished(leaders, UNAWARE_WORK_MS_MAX)
    const aware = leaders.filter((lease) => lease.wasChecked)
    await this.#untilFinished(aware, WORK_MS_MAX - UNAWARE_WORK_MS_MAX)
  }

  async #untilFinished(leaders: readonly HeldLease<V>[], withinMs: number): Promise<void> {
    const works = leaders.map((lease) => this.#works.get(lease))
    const late = Promise.withResolvers<void>()
    const cancel = this.#source.timers.after(withinMs, late.resolve)
    await Promise.race([late.promise, Promise.all(works)])
    cancel()
  }
}

function endError(name: string): HearsayError {
  return new HearsayError('ERR_LEASE_LOST', `the lease ${name} ends, because its store is closing`)
}
