/**
 * The rule `pause`, on the sending side: tracks the peers that are catching up and have asked not to receive pushes.
 */

import type { PausePushes } from '../protocol/message.ts'
import { RENEW_MS } from './pause-requests.ts'

const PAUSE_MS = 3 * RENEW_MS

export class PausedPeers {
  readonly #untilMs = new Map<string, number>()
  /** Peer → the exchange that last ended a pause. Requests that the peer sent during that exchange are outdated. */
  readonly #resumedBy = new Map<string, number>()

  has(peer: string): boolean {
    return this.#untilMs.has(peer)
  }

  pause(peer: string, { exchange }: PausePushes, nowMs: number): void {
    if (exchange !== this.#resumedBy.get(peer)) this.#untilMs.set(peer, nowMs + PAUSE_MS)
  }

  /** Called when the whole response to a pull fits into one window, so that the next push follows it without a gap. */
  resume(peer: string, exchange: number): void {
    this.#untilMs.delete(peer)
    this.#resumedBy.set(peer, exchange)
  }

  tick(nowMs: number): void {
    for (const [peer, untilMs] of this.#untilMs) if (nowMs >= untilMs) this.#untilMs.delete(peer)
  }

  forgetPeer(peer: string): void {
    this.#untilMs.delete(peer)
    this.#resumedBy.delete(peer)
  }
}
