/**
 * A clock with timers that only advance when a test says so. Promises run after each timer, so a test can await what a
 * timer settles.
 */

import type { DiskClock } from '../../sim/disk/operation-queue.ts'
import { seededRng } from '../../sim/seeded-rng.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import type { Clock, Timers } from '../../src/core/ports.ts'

interface Timer {
  readonly atMs: number
  readonly call: () => void
  readonly isOfHost: boolean
}

export class VirtualTime implements Timers, Clock, DiskClock {
  readonly rng: Rng
  nowMs = 0
  readonly #timers = new Set<Timer>()

  /** `rng`: for the delays of simulated disks. */
  constructor(rng: Rng = seededRng(1)) {
    this.rng = rng
  }

  wallMs(): number {
    return 1_800_000_000_000 + this.nowMs
  }

  monoMs(): number {
    return this.nowMs
  }

  /** The number of pending timers, excluding those of hosts, which always have some. */
  get armed(): number {
    return [...this.#timers].filter(({ isOfHost }) => !isOfHost).length
  }

  after(ms: number, call: () => void, isOfHost = false): () => void {
    const timer = { atMs: this.nowMs + ms, call, isOfHost }
    this.#timers.add(timer)
    return () => this.#timers.delete(timer)
  }

  afterTurn(call: () => void, isOfHost?: boolean): void {
    this.after(0, call, isOfHost)
  }

  schedule(delayMs: number, call: () => void): void {
    this.after(delayMs, call)
  }

  /** Advances to the next timer and runs it, without running promise callbacks. Returns false if there is none. */
  step(): boolean {
    return this.#runNext(Number.POSITIVE_INFINITY)
  }

  runUntilIdle(): void {
    while (this.step());
  }

  /** Drops all timers, because the process is gone. */
  clear(): void {
    this.#timers.clear()
  }

  /** Runs all timers of the next `ms` in order, and then advances the clock to the end. */
  async advance(ms: number): Promise<void> {
    const endMs = this.nowMs + ms
    await promisesRun()
    while (this.#runNext(endMs)) await promisesRun()
    this.nowMs = endMs
  }

  /** Advances the clock without running timers, as after a pause of the process. */
  jump(ms: number): void {
    this.nowMs += ms
  }

  /** Runs one timer that is due now. Returns false if there is none. */
  turn(): boolean {
    return this.#runNext(this.nowMs)
  }

  /** Runs all timers that are due now, including any zero-delay timers that they start. */
  async settle(): Promise<void> {
    await this.advance(0)
  }

  /** Advances the clock by `ms`, and returns the result of a call that has ended by then. */
  async result<T>(call: Promise<T>, ms = 0): Promise<T> {
    return (await Promise.all([call, this.advance(ms)]))[0]
  }

  #runNext(endMs: number): boolean {
    const next = this.#nearest(endMs)
    if (next === undefined) return false
    this.#timers.delete(next)
    this.nowMs = Math.max(this.nowMs, next.atMs)
    next.call()
    return true
  }

  #nearest(endMs: number): Timer | undefined {
    let nearest: Timer | undefined
    for (const timer of this.#timers) {
      if (timer.atMs <= endMs && (nearest === undefined || timer.atMs < nearest.atMs)) nearest = timer
    }
    return nearest
  }
}

/** Resolves after all pending promise callbacks have run. */
export function promisesRun(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}
