/**
 * Records event-loop stalls of this process, and how much of each was garbage collection or a wait for a CPU. A timer
 * of one millisecond that fires late reveals a stall. Short stalls are left out, so the list stays short.
 */

import { existsSync, openSync, readSync } from 'node:fs'
import { type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks'
import { setImmediate as nextTurn } from 'node:timers/promises'

const TIMER_MS = 1
const LEAST_MS = 1
const NS_A_MS = 1_000_000
/** Three 64-bit integers: nanoseconds on a CPU, nanoseconds of waiting, and time slices. Only Linux has this file. */
const SCHEDSTAT = `/proc/self/task/${process.pid}/schedstat`
const SCHEDSTAT_BYTES = 64

/** The greatest hold of the event loop, in CPU time of the main thread. */
export interface Holds {
  /** Without garbage collection. */
  readonly ownMs: number
  /** Garbage collection within one hold. */
  readonly gcMs: number
}

/** A moment of the main thread, with its totals since the process started. */
interface Tick {
  readonly nowMs: number
  /** The thread ran, garbage collection included. */
  readonly cpuMs: number
  /** The thread was ready to run, but no CPU was free. Other processes cause this wait. */
  readonly waitMs: number
}

export class LoopStalls {
  readonly #stalls: (readonly [before: Tick, after: Tick])[] = []
  readonly #collections: PerformanceEntry[] = []
  readonly #observer = new PerformanceObserver((list) => this.#collections.push(...list.getEntries()))
  readonly #fd = existsSync(SCHEDSTAT) ? openSync(SCHEDSTAT, 'r') : undefined
  readonly #text = Buffer.alloc(SCHEDSTAT_BYTES)
  #last = this.#tick()

  constructor() {
    this.#observer.observe({ entryTypes: ['gc'] })
    setInterval(() => {
      const tick = this.#tick()
      // The interval of the timer itself is not a stall.
      if (tick.nowMs - this.#last.nowMs >= TIMER_MS + LEAST_MS) this.#stalls.push([this.#last, tick])
      this.#last = tick
    }, TIMER_MS)
  }

  /** Returns the greatest holds since the last call. */
  async take(): Promise<Holds> {
    // The observer reports a collection in a later turn of the event loop.
    for (let turn = 0; turn < 2; turn++) await nextTurn()
    const collections = [...this.#collections.splice(0), ...this.#observer.takeRecords()]
    const most = { ownMs: 0, gcMs: 0 }
    let next = 0
    for (const [before, after] of this.#stalls.splice(0)) {
      const cpuMs = after.cpuMs - before.cpuMs
      let gcMs = 0
      // Both lists are in order of time, and a collection lies between two ticks.
      for (let one = collections[next]; one !== undefined && one.startTime < after.nowMs; one = collections[++next])
        gcMs += Math.max(0, one.startTime + one.duration - Math.max(one.startTime, before.nowMs + TIMER_MS))
      // A wait for a CPU may lie within the collection, so the figure may be too high, but never too low.
      most.ownMs = Math.max(most.ownMs, cpuMs - Math.max(0, gcMs - (after.waitMs - before.waitMs)))
      most.gcMs = Math.max(most.gcMs, Math.min(cpuMs, gcMs))
    }
    // This call is no hold of the measured work.
    this.#last = this.#tick()
    return most
  }

  #tick(): Tick {
    const nowMs = performance.now()
    // The kernel brings the file up to date only when a process asks for its CPU time.
    process.cpuUsage()
    const length = this.#fd === undefined ? 0 : readSync(this.#fd, this.#text, 0, SCHEDSTAT_BYTES, 0)
    const [ran = '0', waited = '0'] = this.#text.toString('latin1', 0, length).split(' ')
    return { nowMs, cpuMs: Number(ran) / NS_A_MS, waitMs: Number(waited) / NS_A_MS }
  }
}
