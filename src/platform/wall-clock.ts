/**
 * Reads `Date.now`, and notices whether a test has faked it. Frameworks such as Next.js wrap that function without
 * changing its result, so only a comparison with the machine's clock reveals a fake.
 */

import { runInNewContext } from 'node:vm'
import { CLOCK_TOLERANCE_MS } from '../core/model/hybrid-clock.ts'

/** A date that stays this close to the machine's clock cannot cause a jump. */
const ERROR_MS_MAX = CLOCK_TOLERANCE_MS / 2
const NATIVE_NOW = /^function now\(\) \{\s*\[native code\]/

/** The engine's own `Date.now`. If the program has replaced it already, a new context still has one. */
function nativeDateNow(): () => number {
  const isNative = NATIVE_NOW.test(Function.prototype.toString.call(Date.now))
  return isNative ? Date.now : runInNewContext('Date.now')
}

export class WallClock {
  /** It stays true, because restoring the real date is a jump too. */
  wasFaked = false
  readonly #machineMs: () => number

  constructor(machineMs: () => number = nativeDateNow()) {
    this.#machineMs = machineMs
  }

  nowMs(): number {
    if (Date.now === this.#machineMs || this.wasFaked) return Date.now()
    const beforeMs = this.#machineMs()
    const dateMs = Date.now()
    if (Math.abs(dateMs - beforeMs) <= ERROR_MS_MAX) return dateMs
    // The process may have paused between the readings, or the machine's clock may have jumped.
    const wasMachineSteady = Math.abs(this.#machineMs() - beforeMs) <= ERROR_MS_MAX
    if (!wasMachineSteady) return this.nowMs()
    this.wasFaked = true
    return dateMs
  }
}
