/**
 * Decides whether this node may trust its clock for timestamps. Each heartbeat carries its sender's wall clock. A node
 * refuses writes while its time differs by more than the limit from the clocks of most members, including its own.
 * `README.md` explains how a hub counts the clocks of its shops.
 *
 * If the wall clock jumps ahead and is then corrected, the hybrid clock stays ahead. Writes are then refused as well,
 * since peers would ignore their timestamps. Two nodes cannot determine which of their clocks is wrong, so both
 * continue.
 *
 * If the wall clock is set back and no majority contradicts this node's timestamps, the hybrid clock stalls until the
 * wall clock has caught up. The node then accepts writes, but no value expires.
 */

import { largestAgreement } from '../model/clock-agreement.ts'
import type { Heartbeat } from '../protocol/message.ts'
import { machineMsOf, type Now } from '../protocol/step.ts'
import type { Member } from './member-table.ts'

/** Allows for the travel time of a heartbeat when a clock is exactly at the limit. */
const SLACK_MS = 2_000
/** A heartbeat older than this says nothing about a peer's clock. */
const FRESH_MS = 10_000
/** A measured delay is only a lower bound, and falls further short the longer a line stays saturated. */
const DELAY_FACTOR = 1.25

export type ClockState = 'ok' | 'ahead' | 'behind' | 'stopped'

/**
 * Why this node's time may be wrong. `outvoted`: most machines show `offsetMs` plus this node's monotonic clock.
 * `tied`: the only peer's clock is far behind.
 */
export type ClockDispute = { readonly kind: 'outvoted'; readonly offsetMs: number } | { readonly kind: 'tied' }

interface Offset {
  /** The peer's clock minus this machine's when the heartbeat arrived; it can be too low by its travel time. */
  readonly ms: number
  /** The same, relative to this node's time. */
  readonly fromTimeMs: number
  readonly heardMs: number
}

/** The advice at the end of a log line or error. Correcting the wall clock does not undo earlier timestamps. */
export const CLOCK_ADVICE: Readonly<Record<ClockState, string>> = {
  ok: '',
  ahead: '; correct the clock of the machine if it is wrong, then run `hearsay clock reset --url THIS_NODE`',
  behind: '; correct the clock of the machine',
  stopped: '; correct the clock of the machine, or run `hearsay clock reset --url THIS_NODE` if it is right',
}

/**
 * The log message for entering each state. After a clock is corrected, the state is first `stopped`, and then `ahead`
 * once heartbeats of peers arrive.
 */
export const CLOCK_MESSAGES: Readonly<Record<ClockState, string>> = {
  ok: 'The clock agrees with most members again: the node accepts writes',
  ahead: `The timestamps of this node are far ahead of most members' clocks: it refuses writes${CLOCK_ADVICE.ahead}`,
  behind: `The clock is far behind most members: the node refuses writes${CLOCK_ADVICE.behind}`,
  stopped: `The timestamps of this node are far ahead of its machine's clock: values with a ttl do not expire${CLOCK_ADVICE.stopped}`,
}

export class ClockSkewDetector {
  state: ClockState = 'ok'
  dispute: ClockDispute | undefined
  /** Whether most clocks have agreed with this node's time, and it has neither lost a link nor been set back since. */
  #wasConfirmed = false
  readonly #limitMs: number
  readonly #offsets = new Map<string, Offset>()

  constructor(limitMs: number) {
    this.#limitMs = limitMs + SLACK_MS
  }

  /** Records the wall clock in a heartbeat that came directly from `peer`. */
  heard(peer: string, wallMs: number, now: Now, member?: Pick<Member, 'ages'>): void {
    const delayMs = Math.max(0, (member?.ages.clockMs(now.monoMs) ?? wallMs) - wallMs)
    // A delay can explain why a clock seems behind, but must never make it seem ahead.
    const aheadOf = (ownMs: number): number => {
      const seemingMs = wallMs - Math.floor(ownMs)
      return seemingMs >= 0 ? seemingMs : Math.min(0, seemingMs + Math.floor(DELAY_FACTOR * delayMs))
    }
    this.#offsets.set(peer, { ms: aheadOf(machineMsOf(now)), fromTimeMs: aheadOf(now.wallMs), heardMs: now.monoMs })
  }

  /** Whether the heartbeat comes from a clock that is too far behind, or has been delayed for as long. */
  seemsBehind({ wallMs }: Heartbeat, now: Now): boolean {
    // An initial heartbeat has no clock.
    return wallMs > 0 && now.wallMs - wallMs > this.#limitMs
  }

  forgetPeer(peer: string): void {
    this.#offsets.delete(peer)
    // A machine that was paused with its clocks notices only that its links have broken.
    this.#wasConfirmed = false
  }

  /** Peer → how far its clock is ahead of this node's, in ms. */
  offsets(): Record<string, number> {
    return Object.fromEntries([...this.#offsets].map(([peer, { ms }]) => [peer, ms]))
  }

  /** The greatest difference to any peer's clock. */
  get offsetMaxMs(): number {
    let most = 0
    for (const { ms } of this.#offsets.values()) most = Math.max(most, Math.abs(ms))
    return Math.round(most)
  }

  /** How far the clock of `peer` is ahead of this node's, in ms. */
  offsetOf(peer: string): number | undefined {
    return this.#offsets.get(peer)?.ms
  }

  /**
   * Returns the new state if it has changed. `stampMs`: the time that a timestamp would have now, in Unix ms. The clocks
   * of relayed members are only estimates, so they just break the tie with a single peer.
   */
  updateState(
    stampMs: number,
    now: Now,
    relayedClocksMs: readonly number[] = [],
    isShop: (peer: string) => boolean = () => false,
  ): ClockState | undefined {
    const fresh = [...this.#offsets]
      .filter(([, { heardMs }]) => now.monoMs - heardMs <= FRESH_MS)
      .map(([peer, { fromTimeMs }]) => ({ peer, ms: now.wallMs + fromTimeMs }))
    const clocksMs = [now.wallMs, ...fresh.map(({ ms }) => ms)]
    const tieBreakerMs = fresh.length === 1 ? medianOf(relayedClocksMs) : undefined
    if (tieBreakerMs !== undefined) clocksMs.push(tieBreakerMs)
    const isSlower = (ms: number): boolean => stampMs - ms > this.#limitMs
    const isFaster = (ms: number): boolean => ms - now.wallMs > this.#limitMs && !isSlower(ms)
    const slower = clocksMs.filter(isSlower).length
    const faster = clocksMs.filter(isFaster).length
    // The rule `shops`.
    const strayShops = (isContrary: (ms: number) => boolean): number => {
      const shopsMs = fresh.filter(({ peer, ms }) => isContrary(ms) && isShop(peer)).map(({ ms }) => ms)
      return shopsMs.length - largestAgreement(shopsMs, this.#limitMs).length
    }
    const isMost = (count: number, ignored = 0): boolean =>
      fresh.length > 0 && count - ignored > clocksMs.length - count
    const isStopped = isSlower(now.wallMs)
    const former = this.state
    if (isMost(slower, strayShops(isSlower))) this.state = 'ahead'
    else if (isMost(faster, strayShops(isFaster))) this.state = 'behind'
    else this.state = isStopped ? 'stopped' : 'ok'
    if (isStopped) this.#wasConfirmed = false
    else if (isMost(clocksMs.length - slower - faster)) this.#wasConfirmed = true
    this.dispute = this.#disputeOf(clocksMs, slower, now)
    return this.state === former ? undefined : this.state
  }

  #disputeOf(clocksMs: readonly number[], slower: number, now: Now): ClockDispute | undefined {
    // Clocks that were right and are now ahead have jumped, whatever their number.
    const isOutvoted = this.state === 'ahead' || (this.state === 'behind' && !this.#wasConfirmed)
    if (!isOutvoted) return clocksMs.length === 2 && slower > 0 ? { kind: 'tied' } : undefined
    const medianMs = medianOf(clocksMs) ?? now.wallMs
    return { kind: 'outvoted', offsetMs: medianMs - now.monoMs }
  }
}

function medianOf(clocksMs: readonly number[]): number | undefined {
  return clocksMs.toSorted((one, other) => one - other)[Math.floor(clocksMs.length / 2)]
}
