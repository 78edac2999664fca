/**
 * Timers and a clock from functions that browsers and Node.js share. A node passes the ports of its platform instead;
 * tests pass virtual ones.
 */

import type { Clock } from '../core/ports.ts'
import type { ClientTimers } from './store/running-calls.ts'

/**
 * Captured at import, before an application's tests can install fake timers that would stop the client from sending.
 */
const { setImmediate: endTurn = (call: () => void): unknown => setTimeout(call, 0) } = globalThis

const { setTimeout: setRealTimeout } = globalThis

export const universalTimers: ClientTimers = {
  unfaked: { after: (ms, call) => void setRealTimeout(call, ms) },
  after(ms, call) {
    const timer = setTimeout(call, ms)
    // Fake timers may be installed or removed meanwhile, and only the matching function can cancel this timer.
    const clear = clearTimeout
    return () => clear(timer)
  },
  afterTurn(call) {
    endTurn(call)
  },
}

export const universalClock: Clock = { wallMs: () => Date.now(), monoMs: () => performance.now() }

/**
 * Like `queueMicrotask`, which reports an exception as uncaught. The fakes of Jest and Sinon have a `clock`, and would
 * call back only when the test advances it.
 */
export function inMicrotask(call: () => void): void {
  if ('clock' in queueMicrotask) void Promise.resolve().then(call)
  else queueMicrotask(call)
}
