/**
 * The clocks of the peers, according to their latest heartbeats. A heartbeat takes time to arrive, so a peer's clock may
 * appear behind, but never ahead.
 */

import { isBeforeEpoch, unixMsFromHlc } from '../../core/model/hybrid-clock.ts'
import type { Heartbeat } from '../../core/protocol/message.ts'

interface PeerClock {
  readonly heartbeat: Heartbeat
  /** The peer's machine clock as an offset from this node's elapsed time, so that it remains valid while time passes. */
  readonly machineOffsetMs: number
  /** When the heartbeat arrived, in running time. */
  readonly heardMs: number
}

/** The two middle values of several clocks. More than half of the clocks are at least `low`, and at most `high`. */
export interface Medians {
  readonly low: number
  readonly high: number
}

export class PeerClocks {
  readonly #byPeer = new Map<string, PeerClock>()

  get size(): number {
    return this.#byPeer.size
  }

  /** Every message repeats the latest heartbeat of its sender, but only the first arrival says when it was made. */
  isNews(peer: string, { origin, sequence, wallMs }: Heartbeat): boolean {
    const known = this.#byPeer.get(peer)?.heartbeat
    const isKnown = known?.origin === origin && known.sequence >= sequence
    return !isKnown && !isBeforeEpoch(wallMs)
  }

  add(peer: string, heartbeat: Heartbeat, elapsedMs: number, heardMs: number): void {
    this.#byPeer.set(peer, { heartbeat, machineOffsetMs: heartbeat.wallMs - elapsedMs, heardMs })
  }

  dropUnless(isMember: (peer: string) => boolean): void {
    for (const peer of this.#byPeer.keys()) if (!isMember(peer)) this.#byPeer.delete(peer)
  }

  dropSilentSince(runningMs: number): void {
    for (const [peer, { heardMs }] of this.#byPeer) if (heardMs < runningMs) this.#byPeer.delete(peer)
  }

  isAnySilentSince(runningMs: number): boolean {
    return [...this.#byPeer.values()].some(({ heardMs }) => heardMs < runningMs)
  }

  /** The medians of the clocks of all machines, including this one. */
  machines(ownOffsetMs: number): Medians {
    return this.#medians(ownOffsetMs, ({ machineOffsetMs }) => machineOffsetMs)
  }

  /**
   * The same with the later one of each peer's machine clock and its timestamps. Timestamps that are ahead of the clock
   * stand still until it catches up, so they do not advance with `elapsedMs`.
   */
  reached(ownOffsetMs: number, elapsedMs: number): Medians {
    return this.#medians(ownOffsetMs, ({ heartbeat, machineOffsetMs }) =>
      Math.max(machineOffsetMs, unixMsFromHlc(heartbeat.closedTime) - elapsedMs),
    )
  }

  #medians(ownOffsetMs: number, offsetOf: (peer: PeerClock) => number): Medians {
    const offsetsMs = [...this.#byPeer.values()].map(offsetOf)
    const sorted = [ownOffsetMs, ...offsetsMs].sort((one, other) => one - other)
    const low = sorted[Math.floor((sorted.length - 1) / 2)] ?? ownOffsetMs
    const high = sorted[Math.floor(sorted.length / 2)] ?? ownOffsetMs
    return { low, high }
  }
}
