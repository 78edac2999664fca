/**
 * The ranges that a voter has granted: the latest one of each key, in memory only. Invariant: a new range of a key begins
 * behind all that the voter's seat has ever granted for that key. For ranges that the voter has forgotten, or has never
 * known, two times stand in: the floor and the doubt.
 */

import { HLC_PER_MS } from '../model/hybrid-clock.ts'

export const RANGE_MS = 1_000
/** The length of a range, HLC. */
export const RANGE_LENGTH: number = RANGE_MS * HLC_PER_MS

/** The end of a range, or the floor. The other times are monotonic ms: its first denial, and when a running clock passes it. */
interface Obstacle {
  readonly end: number
  readonly sinceMs: number
  readonly untilMs: number
}

interface TimestampRange {
  readonly attempt: number
  readonly begin: number
  end: number
  /** Its coordinator has said that it writes no more. */
  isFinished: boolean
  /** The latest end of an earlier range that was not finished. */
  readonly openUntil: number
  obstacle?: Obstacle
}

export class GrantedRanges {
  /** No range ends later, HLC. */
  latestEnd = 0
  /** No forgotten range ends later. The rule `floor`. */
  #floor = 0
  /** No forgotten range that was not finished ends later. The rule `doubt`. */
  #forgottenOpenUntil = 0
  #floorObstacle: Obstacle | undefined
  #latest = new Map<string, TimestampRange>()
  #former = new Map<string, TimestampRange>()
  readonly #generationMax: number

  /** The voter remembers the ranges of at least so many keys. */
  constructor(generationMax: number) {
    this.#generationMax = generationMax
  }

  /** The greatest end of any range, HLC. Unlike `latestEnd` it is lowered by finished ranges, and visits all of them. */
  exactEnd(): number {
    let greatest = this.#floor
    for (const generation of [this.#former, this.#latest])
      for (const { end } of generation.values()) greatest = Math.max(greatest, end)
    return greatest
  }

  /** Unknown ranges of any key may end up to this time. */
  assume(end: number): void {
    this.#forgetAll(Math.max(end, this.exactEnd()))
  }

  /** Only a clock far ahead has granted ranges behind this time, and no majority of right clocks has followed it. */
  limit(end: number): void {
    if (this.latestEnd > end) this.#forgetAll(end)
  }

  /** Returns whether the voter grants the range. The rule `order`. */
  grant(key: string, attempt: number, begin: number): boolean {
    if (begin < Math.max(this.#floor, this.#find(key)?.end ?? 0)) return false
    const range = { attempt, begin, end: begin + RANGE_LENGTH, isFinished: false, openUntil: this.openUntil(key) }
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

  /** The coordinator writes nothing in its range behind this time. */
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

  /** Up to this time, ranges that are not finished may bring writes of the key. */
  openUntil(key: string): number {
    const range = this.#find(key)
    if (range === undefined) return this.#forgottenOpenUntil
    return range.isFinished ? range.openUntil : Math.max(range.openUntil, range.end)
  }

  #find(key: string): TimestampRange | undefined {
    return this.#latest.get(key) ?? this.#former.get(key)
  }

  /** `time`: where the newest range begins, HLC. Of the former generation, only open ranges of the last second stay. */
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
    }
    this.#former = this.#latest
    this.#latest = new Map()
  }

  #forgetAll(end: number): void {
    this.latestEnd = end
    this.#floor = end
    this.#forgottenOpenUntil = end
    this.#latest.clear()
    this.#former.clear()
  }
}
