/**
 * The timestamp ranges that a voter has granted: the latest one of each key, in memory only. Invariant: a new range
 * begins after every range that the seat has ever granted for that key. Ranges that the voter has forgotten or never
 * knew are summarized by upper bounds that apply to all keys.
 */

import { HLC_PER_MS } from '../model/hybrid-clock.ts'

export const RANGE_MS = 1_000
/** The length of a range, HLC. */
export const RANGE_LENGTH: number = RANGE_MS * HLC_PER_MS

/**
 * What caused a denial: the end of a range or the floor, HLC. `sinceMs` is the time of the first such denial, and
 * `untilMs` is when a normally running clock will pass `end`, both monotonic.
 */
interface Obstacle {
  readonly end: number
  readonly sinceMs: number
  readonly untilMs: number
}

/**
 * What a range is for. `reads`: all calls of its attempt are reads. `batch`: the first range of a key in a batch.
 */
export type RangeUse = 'writes' | 'reads' | 'batch'

interface TimestampRange {
  readonly attempt: number
  readonly begin: number
  end: number
  /** Whether its coordinator has declared that it will make no further write in it. */
  isFinished: boolean
  /** The latest end of an earlier range that was not finished. */
  readonly openUntil: number
  readonly use: RangeUse
  /** Like `openUntil`, but without ranges that are forgotten or served only reads. */
  readonly interruptedUntil: number
  obstacle?: Obstacle
}

export class GrantedRanges {
  /** An upper bound on the ends of all ranges, HLC. */
  latestEnd = 0
  /** The rule `end`: an upper bound on the ends of forgotten open ranges that a write may have asked for, HLC. */
  forgottenWritesUntil = 0
  /** The rule `floor`: an upper bound on the ends of forgotten ranges. */
  #floor = 0
  /** The rule `forgotten`: an upper bound on the ends of forgotten ranges that were still open. */
  #forgottenOpenUntil = 0
  #floorObstacle: Obstacle | undefined
  #latest = new Map<string, TimestampRange>()
  #former = new Map<string, TimestampRange>()
  readonly #generationMax: number

  /** Ranges are kept in two generations of `generationMax` keys. When the newer one is full, the older one is forgotten. */
  constructor(generationMax: number) {
    this.#generationMax = generationMax
  }

  /** The greatest end of any range, HLC. Unlike `latestEnd`, it reflects ranges that finished early, and takes linear time. */
  exactEnd(): number {
    let greatest = this.#floor
    for (const generation of [this.#former, this.#latest])
      for (const { end } of generation.values()) greatest = Math.max(greatest, end)
    return greatest
  }

  /** Assumes that every key may have an unknown open range up to this time. */
  assume(end: number): void {
    this.#forgetAll(Math.max(end, this.exactEnd()))
  }

  /** Caps all ranges at `end`. Later ones stem from a clock far ahead, and cannot have been granted by a quorum. */
  limit(end: number): void {
    if (this.latestEnd > end) this.#forgetAll(end)
  }

  /** Returns whether the voter grants the range. The rule `order`. */
  grant(key: string, attempt: number, begin: number, use: RangeUse): boolean {
    if (begin < Math.max(this.#floor, this.#find(key)?.end ?? 0)) return false
    const openUntil = this.openUntil(key)
    const interruptedUntil = this.interruptedUntil(key)
    const end = begin + RANGE_LENGTH
    const range = { attempt, begin, end, isFinished: false, openUntil, use, interruptedUntil }
    this.#former.delete(key)
    this.#latest.set(key, range)
    this.latestEnd = Math.max(this.latestEnd, range.end)
    if (this.#latest.size >= this.#generationMax) this.#forgetFormer(begin)
    return true
  }

  /** The obstacle that has just denied a range of the key. `clock`: HLC. */
  obstacle(key: string, clock: number, nowMs: number): Obstacle {
    const range = this.#find(key)
    const end = Math.max(this.#floor, range?.end ?? 0)
    const known = range?.end === end ? range.obstacle : this.#floorObstacle
    if (known?.end === end) return known
    const obstacle = { end, sinceMs: nowMs, untilMs: nowMs + (end - clock) / HLC_PER_MS }
    if (range?.end === end) range.obstacle = obstacle
    else this.#floorObstacle = obstacle
    return obstacle
  }

  /** Shortens the attempt's range to end at `time`, after which its coordinator writes nothing. */
  finish(key: string, attempt: number, time: number): void {
    const range = this.#find(key)
    if (range?.attempt !== attempt) return
    range.isFinished = true
    range.end = Math.max(time, range.begin)
  }

  /** Whether the latest range of the key is that of the attempt, or begins before this time. The rule `latest`. */
  isLatest(key: string, attempt: number, time: number): boolean {
    const range = this.#find(key)
    return range?.attempt === attempt || time > (range?.begin ?? this.#floor)
  }

  /** The latest timestamp that a write from an open range of the key could have. */
  openUntil(key: string): number {
    const range = this.#find(key)
    if (range === undefined) return this.#forgottenOpenUntil
    // The rule `closed`.
    const isOpen = !range.isFinished && range.use !== 'batch'
    return isOpen ? Math.max(range.openUntil, range.end) : range.openUntil
  }

  /** The same for the open ranges that this voter remembers, and that a write has asked for. */
  interruptedUntil(key: string): number {
    const range = this.#find(key)
    if (range === undefined) return 0
    const mayHaveWrite = !range.isFinished && range.use === 'writes'
    return mayHaveWrite ? Math.max(range.interruptedUntil, range.end) : range.interruptedUntil
  }

  #find(key: string): TimestampRange | undefined {
    return this.#latest.get(key) ?? this.#former.get(key)
  }

  /** Forgets the older generation, except for ranges that are still running at `time`, HLC. */
  #forgetFormer(time: number): void {
    for (const [key, range] of this.#former) {
      const { end, isFinished } = range
      // The rule `running`.
      if (!isFinished && end > time) {
        this.#latest.set(key, range)
        continue
      }
      this.#floor = Math.max(this.#floor, end)
      this.#forgottenOpenUntil = Math.max(this.#forgottenOpenUntil, this.openUntil(key))
      this.forgottenWritesUntil = Math.max(this.forgottenWritesUntil, this.interruptedUntil(key))
    }
    this.#former = this.#latest
    this.#latest = new Map()
  }

  #forgetAll(end: number): void {
    this.latestEnd = end
    this.#floor = end
    this.#forgottenOpenUntil = end
    this.forgottenWritesUntil = end
    this.#latest.clear()
    this.#former.clear()
  }
}
