/** Judges the grants of one lock. All holders are in this process, so they share a clock. */

import { setTimeout as sleep } from 'node:timers/promises'

const HOLD_MS = 5

export class Contest {
  readonly name: string
  grants = 0
  /** The longest time from a release to the next grant, ms. Somebody always wants the lock. */
  longestPauseMs = 0
  /** Each holder, with the test whether it may still rely on the lock. */
  readonly #holders = new Map<string, () => boolean>()
  #freeSinceMs: number | undefined

  constructor(name: string) {
    this.name = name
  }

  /** Uses a granted lock for a moment. Throws if another holder still has it. */
  async hold(holder: string, isValid: () => boolean): Promise<void> {
    const rival = [...this.#holders].find(([, isStillValid]) => isStillValid())?.[0]
    if (rival !== undefined && isValid()) throw new Error(`${this.name} has two holders: ${rival} and ${holder}`)
    const nowMs = performance.now()
    this.longestPauseMs = Math.max(this.longestPauseMs, nowMs - (this.#freeSinceMs ?? nowMs))
    this.grants++
    this.#holders.set(holder, isValid)
    await sleep(HOLD_MS)
    this.#holders.delete(holder)
    this.#freeSinceMs = performance.now()
  }

  /** Only later pauses count. */
  forgetPauses(): void {
    this.longestPauseMs = 0
  }
}
