/**
 * Measures how long ago one run of a member made its heartbeats, without assuming that the two machines' clocks agree.
 * A node that has all writes up to a heartbeat lacks none older than that heartbeat, so its age bounds the staleness.
 *
 * The arrival time alone would be too recent, because heartbeats wait in slow links and paused processes. So the member's
 * clock supplies the time between its heartbeats, and the fastest heartbeat relates that clock to this node's monotonic
 * clock. An age is too low by the delay of that fastest heartbeat, which no node can observe.
 *
 * A peer may also pass on the last heartbeat of a member that has been silent for hours. So there are no ages until the node
 * has received a heartbeat that is known to be recent.
 */

import { unixMsFromHlc } from '../model/hybrid-clock.ts'
import { HEARTBEAT_INTERVAL_MS, type Heartbeat } from '../protocol/message.ts'
import type { Now } from '../protocol/step.ts'

/**
 * The member's clock may run slower than this node's by this share. Without the allowance, the ages would grow for as
 * long as the drift lasts. NTP changes the speed of a clock by at most half of this.
 */
export const CLOCK_DRIFT_MAX = 0.001

/**
 * The maximum number of heartbeats whose writes have not arrived. At this limit, a new one replaces the newest, and
 * ages become coarser.
 */
const UNCOVERED_MAX = 16

/** Who has sent a heartbeat: the member itself, or a peer that considers the member alive or not. */
export type HeartbeatSource = 'member' | 'peerThatHearsIt' | 'peerThatMissesIt'

interface UncoveredHeartbeat {
  readonly lastWrite: number
  /** When the member made it, in member time. */
  readonly madeMs: number
}

/** *Member time* counts the ms since the first heartbeat by the member's clock, and never runs backwards. */
export class HeartbeatAges {
  /** How old the latest heartbeat seemed when it arrived. */
  arrivalAgeMs = 0
  #latest: Heartbeat | undefined
  /** When the member made its latest heartbeat, in member time. */
  #latestMs = 0
  /** Converts member time to this node's monotonic time. No heartbeat was made after it arrived. */
  #offsetMs = Number.POSITIVE_INFINITY
  /** A lower bound for when the member creates its next heartbeat, in this node's monotonic time. */
  #nextAfterMs = Number.NEGATIVE_INFINITY
  /** When the member made the latest heartbeat whose writes this node is known to have, in member time. */
  #coveredMs: number | undefined
  /** Later heartbeats, oldest first. */
  readonly #uncovered: UncoveredHeartbeat[] = []
  #hasRecentHeartbeat = false
  /** This node's time when it sent the latest answered probe, until the next heartbeat arrives. */
  #probedAtMs: number | undefined
  /** The member's timestamps are at least this far behind this node's time. */
  #behindMs = 0

  /** Records a heartbeat that is newer than all before. `coveredTime` is the version vector's entry for its run. */
  receive(heartbeat: Heartbeat, source: HeartbeatSource, coveredTime: number, nowMs: number): void {
    const { lastWrite, closedTime } = heartbeat
    if (this.#probedAtMs !== undefined) this.#behindMs = Math.max(0, this.#probedAtMs - unixMsFromHlc(closedTime) - 1)
    this.#probedAtMs = undefined
    // Gossip sends the heartbeats from before and after a join together, so the second one proves nothing more.
    const isFirst = this.#latest === undefined || (this.#latest.joining && !heartbeat.joining)
    if (source === 'member' || (source === 'peerThatHearsIt' && !isFirst)) this.#hasRecentHeartbeat = true
    const byMembersClockMs = this.#latestMs + this.#elapsedUntil(heartbeat)
    this.#latest = heartbeat
    this.#latestMs = Math.max(byMembersClockMs, this.#nextAfterMs - this.#offsetMs)
    this.#offsetMs = Math.min(this.#offsetMs, nowMs - this.#latestMs)
    this.arrivalAgeMs = nowMs - this.#latestMs - this.#offsetMs
    if (this.#uncovered.length === UNCOVERED_MAX) this.#uncovered.pop()
    this.#uncovered.push({ lastWrite, madeMs: this.#latestMs })
    this.#coveredMs = this.#latestCoveredMs(coveredTime)
    while (this.#uncovered[0] !== undefined && this.#uncovered[0].lastWrite <= coveredTime) this.#uncovered.shift()
  }

  /**
   * The member has answered a probe that this node sent at the time `sent`, so all heartbeats that follow are younger.
   * This corrects the ages after the member's clock has stood still or was set back, and tells a clock that is behind
   * from a slow link.
   */
  probeAnswered(sent: Now): void {
    this.#nextAfterMs = sent.monoMs
    this.#probedAtMs = sent.wallMs
  }

  /**
   * How old the writes of this run may be that `coveredTime` does not include. It is the greater of two estimates. The
   * one from timestamps is exact while all clocks agree, even if this machine was suspended. The one from heartbeats
   * remains valid when clocks differ.
   */
  lagMs(coveredTime: number, now: Now): number {
    const byTimestampsMs = now.wallMs - unixMsFromHlc(coveredTime) - this.#behindMs
    const byHeartbeatsMs = this.coveredAgeMs(coveredTime, now.monoMs)
    return Math.max(byTimestampsMs, byHeartbeatsMs)
  }

  /** The age of the latest heartbeat whose writes `coveredTime` includes. Infinite if it is unknown. */
  coveredAgeMs(coveredTime: number, nowMs: number): number {
    const madeMs = this.#latestCoveredMs(coveredTime)
    if (madeMs === undefined || !this.#hasRecentHeartbeat) return Number.POSITIVE_INFINITY
    return nowMs - (madeMs + this.#offsetMs)
  }

  /** What the member's machine clock shows now, however long its latest heartbeat has waited in a slow line. */
  clockMs(nowMs: number): number | undefined {
    if (!this.#hasRecentHeartbeat || this.#latest === undefined) return undefined
    return this.#latest.wallMs + nowMs - (this.#latestMs + this.#offsetMs)
  }

  #latestCoveredMs(coveredTime: number): number | undefined {
    let coveredMs = this.#coveredMs
    for (const { lastWrite, madeMs } of this.#uncovered) if (lastWrite <= coveredTime) coveredMs = madeMs
    return coveredMs
  }

  /** The member time from the latest heartbeat to this one, in ms. If its clock was set back, its heartbeats are counted. */
  #elapsedUntil({ wallMs, sequence }: Heartbeat): number {
    const latest = this.#latest
    if (latest === undefined) return 0
    if (wallMs < latest.wallMs) return (sequence - latest.sequence) * HEARTBEAT_INTERVAL_MS
    return (wallMs - latest.wallMs) * (1 + CLOCK_DRIFT_MAX)
  }
}
