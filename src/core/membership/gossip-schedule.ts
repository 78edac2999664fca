/**
 * Schedules heartbeats and digests, and measures the time between ticks. Digests become less frequent while they find
 * no difference, and return to their normal rate after a write.
 */

import type { Rng } from '../model/rng.ts'
import { HEARTBEAT_INTERVAL_MS } from '../protocol/message.ts'

/** The interval of digests to a random peer; ± 10 %. */
const DIGEST_MS = HEARTBEAT_INTERVAL_MS
/** The interval of digests while the last one found no difference. */
const DIGEST_IDLE_MS = 3 * HEARTBEAT_INTERVAL_MS

export class GossipSchedule {
  readonly #rng: Rng
  #tickMs: number
  #heartbeatDueMs: number
  #digestDueMs: number

  constructor(rng: Rng, nowMs: number) {
    this.#rng = rng
    this.#tickMs = nowMs
    this.#heartbeatDueMs = nowMs
    this.#digestDueMs = nowMs
  }

  /** Milliseconds since the last tick. */
  tick(nowMs: number): number {
    const sinceMs = nowMs - this.#tickMs
    this.#tickMs = nowMs
    return sinceMs
  }

  /** Whether a heartbeat is due; if so, schedules the next one. */
  takeHeartbeat(nowMs: number): boolean {
    if (nowMs < this.#heartbeatDueMs) return false
    this.#heartbeatDueMs = nowMs + this.#jitter(HEARTBEAT_INTERVAL_MS)
    return true
  }

  /** Whether a digest is due; if so, schedules the next one. */
  takeDigest(nowMs: number): boolean {
    if (nowMs < this.#digestDueMs) return false
    this.#digestDueMs = nowMs + this.#jitter(DIGEST_MS)
    return true
  }

  /** Postpones the next digest, because the last one found no difference. */
  slowDigest(nowMs: number): void {
    this.#digestDueMs = Math.max(this.#digestDueMs, nowMs + this.#jitter(DIGEST_IDLE_MS))
  }

  /** Restores the normal interval, because this node has new entries. */
  hurryDigest(): void {
    this.#digestDueMs = Math.min(this.#digestDueMs, this.#tickMs + DIGEST_MS)
  }

  #jitter(ms: number): number {
    return ms * (0.9 + this.#rng() * 0.2)
  }
}
