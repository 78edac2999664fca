/**
 * The clocks of the peers, according to their latest heartbeats. A heartbeat takes time to arrive, so a peer's clock may
 * appear behind, but never ahead.
 */

import { isBeforeEpoch, unixMsFromHlc } from '../../core/model/hybrid-clock.ts'
import type { Heartbeat } from '../../core/protocol/message.ts'

/** Both clocks are stored as offsets from this node's elapsed time, so they remain valid while time passes. */
export interface Witness {
  readonly heartbeat: Heartbeat
  readonly machineOffsetMs: number
  /** The later one of the peer's machine clock and its timestamps. */
  readonly reachedOffsetMs: number
  readonly heardMs: number
}

/** The two middle values of several clocks. More than half of the clocks are at least `low`, and at most `high`. */
export interface Medians {
  readonly low: number
  readonly high: number
}

export class Witnesses {
  readonly #byPeer = new Map<string, Witness>()

  get size(): number {
    return this.#byPeer.size
  }

  /** Every message repeats the latest heartbeat of its sender, but only the first arrival says when it was made. */
  isNews(peer: string, { origin, sequence, wallMs }: Heartbeat): boolean {
    const known = this.#byPeer.get(peer)?.heartbeat
    const isKnown = known?.origin === origin && known.sequence >= sequence
    return !isKnown && !isBeforeEpoch(wallMs)
  }

  add(peer: string, heartbeat: Heartbeat, elapsedMs: number): void {
    const reachedMs = Math.max(heartbeat.wallMs, unixMsFromHlc(heartbeat.closedTime))
    this.#byPeer.set(peer, {
      heartbeat,
      machineOffsetMs: heartbeat.wallMs - elapsedMs,
      reachedOffsetMs: reachedMs - elapsedMs,
      heardMs: elapsedMs,
    })
  }

  retain(keeps: (witness: Witness, peer: string) => boolean): void {
    for (const [peer, witness] of this.#byPeer) if (!keeps(witness, peer)) this.#byPeer.delete(peer)
  }

  isAnyHeardAfter(elapsedMs: number): boolean {
    return [...this.#byPeer.values()].some(({ heardMs }) => heardMs > elapsedMs)
  }

  /** The medians of one clock of each witness, together with the clock of this machine. */
  medians(clock: 'machineOffsetMs' | 'reachedOffsetMs', ownOffsetMs: number): Medians {
    const offsetsMs = [...this.#byPeer.values()].map((witness) => witness[clock])
    const sorted = [ownOffsetMs, ...offsetsMs].sort((one, other) => one - other)
    const low = sorted[Math.floor((sorted.length - 1) / 2)] ?? ownOffsetMs
    const high = sorted[Math.floor(sorted.length / 2)] ?? ownOffsetMs
    return { low, high }
  }
}
