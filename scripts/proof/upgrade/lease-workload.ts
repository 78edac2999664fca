/**
 * All callers compete for two leases. They pass one around quickly, and keep the other until its node stops, so that it
 * spans the restarts of the other voters. A lease must never have two holders, its tokens must rise, and a holder must
 * find what the previous ones have saved.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Lease } from '../../../src/client/index.ts'
import { CallLoops, type StepOutcome } from './call-loops.ts'
import type { Caller, Workload } from './workload.ts'

/** The shortest time that a lease may have, so that a stopped node delays the next holder little. */
const LEASE_MS = 2_000
const WAIT_MS = 3_000
/** Long enough that others usually ask for the lease meanwhile. */
const HOLD_MS = 150

export class LeaseWorkload implements Workload {
  readonly name = 'leases'
  readonly #brief = new Contest('brief')
  readonly #lasting = new Contest('lasting')
  readonly #briefLoops: CallLoops<Caller>
  readonly #lastingLoops: CallLoops<Caller>
  readonly #end: () => void

  constructor(callers: readonly Caller[]) {
    const { promise: ended, resolve: end } = Promise.withResolvers<void>()
    this.#end = end
    this.#briefLoops = new CallLoops(callers, (caller) => this.#brief.hold(caller, () => sleep(HOLD_MS)))
    this.#lastingLoops = new CallLoops(callers, (caller) =>
      this.#lasting.hold(caller, (lease) => Promise.race([lease.ended, ended])),
    )
  }

  exercise(): Promise<void> {
    return this.#briefLoops.exercise()
  }

  async judge(): Promise<string> {
    this.#end()
    const [outcomes] = await Promise.all([this.#briefLoops.finish(), this.#lastingLoops.finish()])
    return `${outcomes}; ${this.#brief.grants} brief and ${this.#lasting.grants} lasting grants, never two holders`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#end()
    await Promise.all([this.#briefLoops.stop(), this.#lastingLoops.stop()])
  }
}

/** Checks the grants of one lease. All holders are in this process, so they share a clock. */
export class Contest {
  grants = 0
  readonly #name: string
  #latest: Lease | undefined
  /** Each holder saves its token. This is the latest one that the voters have acknowledged. */
  #savedToken = 0

  constructor(name: string) {
    this.#name = name
  }

  async hold({ client }: Pick<Caller, 'client'>, work: (lease: Lease) => Promise<void>): Promise<StepOutcome> {
    await using lease = await client.acquire(this.#name, { leaseMs: LEASE_MS, timeout: WAIT_MS })
    // The grant may have arrived after its end, if this process had to wait for a processor.
    if (!lease.isHeld) return 'retry'
    this.#checkGrant(lease)
    await lease.save(lease.token)
    this.#savedToken = Math.max(this.#savedToken, lease.token)
    await work(lease)
    return 'ok'
  }

  #checkGrant(lease: Lease): void {
    const previous = this.#latest
    this.#latest = lease
    this.grants++
    if (previous === undefined) return
    if (previous.isHeld) throw new Error(`two holders of ${this.#name}: tokens ${previous.token} and ${lease.token}`)
    if (lease.token <= previous.token) throw new Error(`the token ${lease.token} follows ${previous.token}`)
    const isStateLost = Number(lease.state ?? 0) < this.#savedToken
    if (isStateLost) throw new Error(`the saved state is ${lease.state} after ${this.#savedToken} was saved`)
  }
}
