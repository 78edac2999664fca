/**
 * Delivers the releases of a client's leases. Any node can release an attempt, so a request follows the client to its
 * next node, until the votes have expired anyway. Callers do not wait for that.
 */

import { VOTER_MARGIN } from '../../core/election/base/election-ports.ts'
import type { Clock, Timers } from '../../core/ports.ts'
import type { PendingCalls, RequestBody } from './pending-calls.ts'
import type { QuorumRoute } from './quorum-route.ts'

/** How long a caller waits for a connected node. */
const ANSWER_MS = 5_000
/** How long it waits for a connection. A failover normally takes less. */
const FAILOVER_MS = 500

type Release = Extract<RequestBody, { readonly kind: 'releaseLease' }>

export class LeaseReleases {
  readonly #route: QuorumRoute
  readonly #clock: Clock
  readonly #timers: Timers
  /** One for each release that is still worth waiting for. */
  readonly #waits = new Set<Promise<void>>()

  constructor(route: QuorumRoute, clock: Clock, timers: Timers) {
    this.#route = route
    this.#clock = clock
    this.#timers = timers
  }

  /** Tries `calls` first. Resolves when a node has the request or none answers; returns nothing without a connection. */
  send(release: Release, leaseMs: number, calls: PendingCalls): Promise<void> | undefined {
    const waited = new Promise<void>((resolve) => {
      const end = (): void => {
        cancel()
        this.#waits.delete(waited)
        resolve()
      }
      const check = (waitedMs: number): void => {
        if (waitedMs >= ANSWER_MS || this.#route.calls.trouble !== undefined) end()
        else cancel = this.#timers.after(FAILOVER_MS, () => check(waitedMs + FAILOVER_MS))
      }
      let cancel = this.#timers.after(FAILOVER_MS, () => check(FAILOVER_MS))
      void this.#deliver(release, this.#clock.monoMs() + leaseMs * VOTER_MARGIN, calls).then(end)
    })
    this.#waits.add(waited)
    return calls.trouble === undefined ? waited : undefined
  }

  /**
   * A client that closes in the middle of a failover would otherwise leave its locks blocked. It does not wait longer
   * for a connected node, which has been sent the requests, and may hang.
   */
  async untilSent(): Promise<void> {
    if (this.#waits.size === 0) return
    let cancel = (): void => {}
    const late = new Promise<void>((resolve) => {
      cancel = this.#timers.after(FAILOVER_MS, resolve)
    })
    await Promise.race([late, Promise.all(this.#waits)])
    cancel()
  }

  /** The home connection resends the request by itself, but a detour fails it. If all fails, the lease expires. */
  async #deliver(release: Release, untilMs: number, calls: PendingCalls): Promise<void> {
    const timeout = Math.ceil(untilMs - this.#clock.monoMs())
    if (timeout <= 0) return
    try {
      await calls.ask(release, 'done', { timeout })
    } catch {
      if (calls !== this.#route.calls) await this.#deliver(release, untilMs, this.#route.calls)
    }
  }
}
