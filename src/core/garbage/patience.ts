/**
 * The rule `patience`: a member that has timed out may only be cut off, so a short `forgetAfterMs` does not end the sparing
 * for it. Its cuts name no member, and simply last for three days. All nodes keep the latest of all such cuts. Times are HLC.
 */

import { HLC_PER_MS } from '../model/hybrid-clock.ts'
import type { MemberNotesRecord } from '../protocol/log-record.ts'
import { PATIENCE_CUTS_MAX } from '../protocol/message.ts'
import type { Effects } from '../state/effects.ts'

/** The default of `forgetAfterMs`. */
export const PATIENCE_MS: number = 72 * 60 * 60_000
/** Twice the default of `maxClockSkewMs`. */
const AHEAD_MAX = 2 * 60_000 * HLC_PER_MS
/** About this many cuts belong to one timeout. */
const CUTS_PER_TIMEOUT = 4

export class Patience {
  readonly #effects: Effects
  readonly #slack: number
  /** In ascending order. */
  #all: readonly number[] = []
  /** So many of the oldest cuts spare nothing at present, to free memory. */
  #suspendedCount = 0

  /** `slack`: a member may have received writes for this long after it was last heard. */
  constructor(effects: Effects, slack: number) {
    this.#effects = effects
    this.#slack = slack
  }

  /** The cuts of a `Collection`. */
  get cuts(): readonly number[] {
    return this.#all.slice(this.#suspendedCount)
  }

  /** Including those that are suspended. */
  get allCuts(): readonly number[] {
    return this.#all
  }

  recover({ notes }: MemberNotesRecord): void {
    this.#all = notes.filter(([name]) => name !== 'cuts').map(([, time]) => time)
  }

  /** The records for a checkpoint. */
  records(): readonly MemberNotesRecord[] {
    return this.#all.length === 0 ? [] : [this.#record]
  }

  /**
   * The cuts for these times. The two multiples of the slack around a time spare all its keys, and are the same on every node
   * that notices the timeout. One more covers a touch that shortened an expiry, but had not arrived.
   */
  cutsAround(times: readonly number[]): number[] {
    const slack = this.#slack
    const below = times.map((time) => time - (time % slack))
    return below.flatMap((cut) => [cut - slack, cut, cut + slack]).filter((cut) => cut > 0)
  }

  /** Returns whether any of the cuts is news. */
  add(cuts: readonly number[], clock: number): boolean {
    // A cut from a clock that was far ahead would spare nothing, and displace the others.
    const isCurrent = (cut: number): boolean => cut > clock - PATIENCE_MS * HLC_PER_MS && cut < clock + AHEAD_MAX
    const current = [...new Set([...this.#all, ...cuts])].filter(isCurrent)
    const all = current.sort((one, other) => one - other).slice(-PATIENCE_CUTS_MAX)
    if (all.join() === this.#all.join()) return false
    this.#all = all
    this.#effects.append(this.#record)
    return true
  }

  sendTo(peers: readonly string[]): void {
    if (this.#all.length > 0) this.#effects.send(peers, { kind: 'patience', cuts: this.#all })
  }

  /** Called before each collection. While the spared entries take too much memory, each call gives up the oldest timeout. */
  settle(clock: number, isTooCostly: boolean): void {
    this.add([], clock)
    this.#suspendedCount = isTooCostly ? Math.min(this.#suspendedCount + CUTS_PER_TIMEOUT, PATIENCE_CUTS_MAX) : 0
  }

  get #record(): MemberNotesRecord {
    const times = this.#all.map((time, index) => [`cut${index}`, time] as const)
    return { kind: 'memberNotes', topic: 'patience', notes: [['cuts', times.length], ...times] }
  }
}
