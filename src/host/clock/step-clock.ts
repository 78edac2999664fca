/**
 * Supplies the time for each step of a replica. Reading a clock is a noticeable part of the cost of a write, so the
 * writes of one turn share a reading of the monotonic clock. Each still reads the wall clock, because the program may
 * have done other work in between, and a `ttl` starts at its own write.
 */

import type { Clock } from '../../core/ports.ts'
import type { Now } from '../../core/protocol/step.ts'
import type { JumpFilter } from './jump-filter.ts'

const WRITES_PER_READING = 64
/** If the wall clock has moved by more than this, only the monotonic clock can tell whether it has jumped. */
const SHARED_MS_MAX = 50

/** A class, because V8 pretenures object literals (see `core/model/entry.ts`). */
class Instant implements Now {
  readonly wallMs: number
  readonly monoMs: number
  readonly machineMs: number

  constructor(wallMs: number, monoMs: number, machineMs: number) {
    this.wallMs = wallMs
    this.monoMs = monoMs
    this.machineMs = machineMs
  }
}

export class StepClock {
  readonly #clock: Clock
  readonly #filter: JumpFilter
  #latest: Instant
  /** The number of writes that have reused the latest reading. */
  #writes = 0
  #isStopped = false

  constructor(clock: Clock, filter: JumpFilter) {
    this.#clock = clock
    this.#filter = filter
    this.#latest = this.now()
  }

  now(): Instant {
    if (this.#isStopped) return this.#latest
    this.#writes = 0
    const monoMs = this.#clock.monoMs()
    const machineMs = this.#clock.wallMs()
    this.#latest = new Instant(this.#filter.timeAt(machineMs, monoMs), monoMs, machineMs)
    return this.#latest
  }

  /** Gives all steps and reads of `run` the same time. */
  atOneInstant(run: () => void): void {
    const wasStopped = this.#isStopped
    this.now()
    this.#isStopped = true
    try {
      run()
    } finally {
      this.#isStopped = wasStopped
    }
  }

  /** `isSameTurn` says whether the clock was last read in this turn. */
  ofWrite(isSameTurn: boolean): Now {
    if (this.#isStopped) return this.#latest
    if (!isSameTurn || this.#writes++ >= WRITES_PER_READING) return this.now()
    const machineMs = this.#clock.wallMs()
    const passedMs = machineMs - this.#latest.machineMs
    if (Math.abs(passedMs) > SHARED_MS_MAX) return this.now()
    return new Instant(this.#latest.wallMs + passedMs, this.#latest.monoMs, machineMs)
  }
}
