/**
 * The memory of replies that the clients of one port have not read yet. Each session bounds its own share, but many slow
 * readers together could still hold a multiple of the data. Above the budget, sessions queue less and refuse long replies.
 */

import type { Clock } from '../core/ports.ts'
import type { HostApi } from '../host/host-api.ts'

/** A session may always queue this much, bytes. */
export const FREE_REPLY_BYTES: number = 512 * 1024
/** The budget is this share of the memory limit, and at least two values of the greatest size, bytes. */
const LIMIT_SHARE = 1 / 8
const BUDGET_BYTES_MIN = 32 * 1024 * 1024
/** Above the budget, a client that has left its replies unread for this long is disconnected, ms. */
const STALLED_MS = 30_000

export interface ReplyHolder {
  /** Replies that are being built or have not left the process, bytes. */
  readonly unsentBytes: number
  /** Closes the connection. Missing if the protocol detects stalled clients by itself. */
  disconnectStalled?(): void
}

export class ReplyMemory {
  readonly #api: Pick<HostApi, 'memory'>
  readonly #clock: Pick<Clock, 'monoMs'>
  /** The sessions above `FREE_REPLY_BYTES`, each with the time since when, monotonic ms. */
  readonly #holders = new Map<ReplyHolder, number>()

  constructor(api: Pick<HostApi, 'memory'>, clock: Pick<Clock, 'monoMs'>) {
    this.#api = api
    this.#clock = clock
  }

  /** `Infinity` if the node has no memory limit. */
  get budgetBytes(): number {
    const { limitBytes = Number.POSITIVE_INFINITY } = this.#api.memory
    return Math.max(BUDGET_BYTES_MIN, LIMIT_SHARE * limitBytes)
  }

  /** Whether this session must queue no more. A session counts towards the budget from its first such call. */
  isShortFor(holder: ReplyHolder): boolean {
    if (holder.unsentBytes <= FREE_REPLY_BYTES) return false
    const nowMs = this.#clock.monoMs()
    if (!this.#holders.has(holder)) this.#holders.set(holder, nowMs)
    if (!this.#isExceeded()) return false
    for (const [other, sinceMs] of this.#holders) {
      if (other === holder || other.disconnectStalled === undefined || nowMs - sinceMs < STALLED_MS) continue
      this.#holders.delete(other)
      other.disconnectStalled()
    }
    return this.#isExceeded()
  }

  /** The client has read its replies, or has gone. */
  release(holder: ReplyHolder): void {
    this.#holders.delete(holder)
  }

  #isExceeded(): boolean {
    let bytes = 0
    for (const holder of this.#holders.keys()) {
      const { unsentBytes } = holder
      if (unsentBytes <= FREE_REPLY_BYTES) this.#holders.delete(holder)
      else bytes += unsentBytes
    }
    return bytes > this.budgetBytes
  }
}
