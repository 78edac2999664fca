/**
 * Decides how long a client pauses before its next dial, and how long it waits for that dial. The backoff outlives a
 * search, so that a node that drops every connection after its hello is not dialled in a tight loop.
 */

import type { Rng } from '../../core/model/rng.ts'
import type { NodeAddresses } from './node-addresses.ts'

/** How long a dial may go without progress, and how long it delays the dials of other addresses. */
export const CONNECT_TIMEOUT_MS = 5_000
/**
 * A longer timeout for slow networks. One dial uses it after a slow handshake, or after a timeout for each address. The
 * dials that join it do not.
 */
export const SLOW_CONNECT_TIMEOUT_MS = 20_000
const SLOW_HANDSHAKE_MS = 1_000
/** The initial delay after a failed dial. It doubles after each round through all addresses. */
export const PAUSE_MS_MIN = 100
const PAUSE_MS_MAX = 5_000
/** The maximum total delay in one round, so that a client with many addresses soon finds one that works. */
const ROUND_MS_MAX = 7_000
/** The same while the client holds a lease; see `lease-cluster.ts`. */
const URGENT_ROUND_MS_MAX = 1_000

export class DialBackoff {
  readonly #addresses: NodeAddresses
  readonly #rng: Rng
  readonly #isUrgent: () => boolean
  #failures = 0
  /** The number of dials that may still time out before one gets the longer timeout. */
  #quickDialsLeft: number

  constructor(addresses: NodeAddresses, rng: Rng, isUrgent: () => boolean) {
    this.#addresses = addresses
    this.#rng = rng
    this.#isUrgent = isUrgent
    this.#quickDialsLeft = addresses.size
  }

  get isReset(): boolean {
    return this.#failures === 0
  }

  get timeoutMs(): number {
    return this.#quickDialsLeft > 0 ? CONNECT_TIMEOUT_MS : SLOW_CONNECT_TIMEOUT_MS
  }

  reset(): void {
    this.#failures = 0
  }

  connected(roundTripMs: number): void {
    this.#quickDialsLeft = roundTripMs > SLOW_HANDSHAKE_MS ? 0 : this.#addresses.size
  }

  timedOut(timeoutMs: number): void {
    const wasQuick = timeoutMs === CONNECT_TIMEOUT_MS
    this.#quickDialsLeft = wasQuick ? Math.max(0, this.#quickDialsLeft - 1) : this.#addresses.size
  }

  /** Counts a failure, and returns the pause that follows it. */
  pauseMsAfter(failed: 'connection' | 'dial' | 'token'): number {
    const failures = this.#failures++
    const jitter = this.#rng()
    // A random pause keeps the clients of a dead node from dialling the next one in the same millisecond.
    if (failed === 'connection' && failures === 0) return jitter * PAUSE_MS_MIN
    if (this.#addresses.refusal !== undefined) return PAUSE_MS_MAX * (0.5 + jitter / 2)
    // A failing token function is retried at the same rate, regardless of the number of addresses.
    const size = failed === 'token' ? 1 : this.#addresses.size
    const roundMs = this.#isUrgent() ? URGENT_ROUND_MS_MAX : ROUND_MS_MAX
    const longest = Math.max(PAUSE_MS_MIN, Math.min(PAUSE_MS_MAX, roundMs / size))
    return Math.min(longest, PAUSE_MS_MIN * 2 ** Math.min(Math.floor(failures / size), 16)) * (0.5 + jitter / 2)
  }
}
