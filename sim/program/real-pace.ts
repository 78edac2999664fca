/**
 * For the option `realTime`: keeps simulated time from outrunning the real clock, so that real I/O and real timers take as
 * long for the cluster as they do for the program.
 */

import { realMonoMs } from '../../src/platform/real-timers.ts'
import type { World } from '../time/world.ts'

export class RealPace {
  readonly #world: World
  readonly #applies: () => boolean
  /** Simulated time minus real time, since the pace began to apply. */
  #offsetMs: number | undefined

  constructor(world: World, applies: () => boolean) {
    this.#world = world
    this.#applies = applies
  }

  /** The simulated time up to which the world may run now. */
  limitMs(): number {
    if (!this.#applies()) {
      this.#offsetMs = undefined
      return Number.POSITIVE_INFINITY
    }
    this.#offsetMs ??= this.#world.nowMs - realMonoMs()
    return realMonoMs() + this.#offsetMs
  }
}
