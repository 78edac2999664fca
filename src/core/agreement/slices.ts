/**
 * The slices that a voter has granted: the latest one of each key, in memory only. Invariant: a new slice of a key begins
 * behind all that the voter's seat has ever granted for that key. For slices that the voter has forgotten, or has never
 * known, two times stand in: the floor and the doubt.
 */

import { HLC_PER_MS } from '../model/hybrid-clock.ts'

export const SLICE_MS = 1_000
/** The length of a slice, HLC. */
export const SLICE: number = SLICE_MS * HLC_PER_MS

/** The end of a slice, or the floor. The other times are monotonic ms: its first denial, and when a running clock passes it. */
interface Obstacle {
  readonly end: number
  readonly sinceMs: number
  readonly untilMs: number
}

interface Slice {
  readonly attempt: number
  readonly begin: number
  end: number
  /** Its coordinator has said that it writes no more. */
  isFinished: boolean
  /** The latest end of an earlier slice that was not finished. */
  readonly openUntil: number
  obstacle?: Obstacle
}

export class Slices {
  /** No slice ends later, HLC. */
  latestEnd = 0
  /** No forgotten slice ends later. The rule `floor`. */
  #floor = 0
  /** No forgotten slice that was not finished ends later. The rule `doubt`. */
  #doubt = 0
  #floorObstacle: Obstacle | undefined
  #latest = new Map<string, Slice>()
  #former = new Map<string, Slice>()
  readonly #generationMax: number

  /** The voter remembers the slices of at least so many keys. */
  constructor(generationMax: number) {
    this.#generationMax = generationMax
  }

  /** The greatest end of any slice, HLC. Unlike `latestEnd` it is lowered by finished slices, and visits all of them. */
  exactEnd(): number {
    let greatest = this.#floor
    for (const generation of [this.#former, this.#latest])
      for (const { end } of generation.values()) greatest = Math.max(greatest, end)
    return greatest
  }

  /** Unknown slices of any key may end up to this time. */
  assume(end: number): void {
    this.#forgetAll(Math.max(end, this.exactEnd()))
  }

  /** Only a clock far ahead has granted slices behind this time, and no majority of right clocks has followed it. */
  limit(end: number): void {
    if (this.latestEnd > end) this.#forgetAll(end)
  }

  /** Returns whether the voter grants the slice. The rule `order`. */
  grant(key: string, attempt: number, begin: number): boolean {
    if (begin < Math.max(this.#floor, this.#find(key)?.end ?? 0)) return false
    const slice = { attempt, begin, end: begin + SLICE, isFinished: false, openUntil: this.openUntil(key) }
    this.#former.delete(key)
    this.#latest.set(key, slice)
    this.latestEnd = Math.max(this.latestEnd, slice.end)
    if (this.#latest.size >= this.#generationMax) this.#forgetFormer(begin)
    return true
  }

  /** The obstacle that has just denied a slice of the key. `clock`: HLC. */
  obstacle(key: string, clock: number, nowMs: number): Obstacle {
    const slice = this.#find(key)
    const end = Math.max(this.#floor, slice?.end ?? 0)
    const known = slice?.end === end ? slice.obstacle : this.#floorObstacle
    if (known?.end === end) return known
    const obstacle = { end, sinceMs: nowMs, untilMs: nowMs + (end - clock) / HLC_PER_MS }
    if (slice?.end === end) slice.obstacle = obstacle
    else this.#floorObstacle = obstacle
    return obstacle
  }

  /** The coordinator writes nothing in its slice behind this time. */
  finish(key: string, attempt: number, time: number): void {
    const slice = this.#find(key)
    if (slice?.attempt !== attempt) return
    slice.isFinished = true
    slice.end = Math.max(time, slice.begin)
  }

  /** Whether the latest slice of the key is that of the attempt, or begins before this time. The rule `latest`. */
  isLatest(key: string, attempt: number, time: number): boolean {
    const slice = this.#find(key)
    return slice?.attempt === attempt || time > (slice?.begin ?? this.#floor)
  }

  /** Up to this time, slices that are not finished may bring writes of the key. */
  openUntil(key: string): number {
    const slice = this.#find(key)
    if (slice === undefined) return this.#doubt
    return slice.isFinished ? slice.openUntil : Math.max(slice.openUntil, slice.end)
  }

  #find(key: string): Slice | undefined {
    return this.#latest.get(key) ?? this.#former.get(key)
  }

  /** `time`: where the newest slice begins, HLC. Of the former generation, only open slices of the last second stay. */
  #forgetFormer(time: number): void {
    for (const [key, slice] of this.#former) {
      const { end, isFinished } = slice
      // The rule `running`.
      if (!isFinished && end > time) {
        this.#latest.set(key, slice)
        continue
      }
      this.#floor = Math.max(this.#floor, end)
      this.#doubt = Math.max(this.#doubt, this.openUntil(key))
    }
    this.#former = this.#latest
    this.#latest = new Map()
  }

  #forgetAll(end: number): void {
    this.latestEnd = end
    this.#floor = end
    this.#doubt = end
    this.#latest.clear()
    this.#former.clear()
  }
}
