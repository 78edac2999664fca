/**
 * The timers of Node.js, safe from the fake ones of an application's tests. Code that must run while fake time stands
 * still takes its timers from here.
 *
 * Libraries for fake timers replace the globals, the members of built-in modules and `process.nextTick`. So this file
 * copies them when it loads. If they are fake already, it uses slower equivalents that these libraries leave alone.
 */

import { performance as loadedPerformance } from 'node:perf_hooks'
import timers from 'node:timers'
import { scheduler } from 'node:timers/promises'

type Later = <Args extends unknown[]>(call: (...args: Args) => void, ...args: Args) => void

/** The fakes of Jest, Vitest and Sinon have a `clock`, and those of node:test have other names. */
function isReal(timer: { readonly name: string }, name: string): boolean {
  return timer.name === name && !('clock' in timer)
}

const { setTimeout: loadedSetTimeout, clearTimeout: loadedClearTimeout, setImmediate: loadedSetImmediate } = timers
const { nextTick: loadedNextTick } = process
const hasRealTimeout = isReal(loadedSetTimeout, 'setTimeout')

export const setImmediate: Later = isReal(loadedSetImmediate, 'setImmediate')
  ? loadedSetImmediate
  : (call, ...args) => void scheduler.yield().then(() => call(...args))

export const nextTick: Later = isReal(loadedNextTick, 'nextTick')
  ? loadedNextTick
  : (call, ...args) => void Promise.resolve().then(() => call(...args))

/** A monotonic clock in ms. */
export const realMonoMs: () => number = isReal(loadedPerformance.now, 'now')
  ? loadedPerformance.now.bind(loadedPerformance)
  : () => process.uptime() * 1_000

/** False if the global `setTimeout` may be a fake. */
export function isGlobalTimeoutReal(): boolean {
  return hasRealTimeout && setTimeout === loadedSetTimeout
}

/** Returns a function that cancels the call. */
export function afterRealTime(ms: number, call: () => void): () => void {
  if (!hasRealTimeout) return afterSchedulerWait(ms, call)
  const timer = loadedSetTimeout(call, ms)
  return () => loadedClearTimeout(timer)
}

function afterSchedulerWait(ms: number, call: () => void): () => void {
  // node:test hides the method behind a property of the instance.
  const { wait }: typeof scheduler = Object.getPrototypeOf(scheduler)
  const cancellation = new AbortController()
  const { signal } = cancellation
  const ignoreCancellation = (): void => undefined
  wait.call(scheduler, ms, { signal }).then(() => {
    if (!signal.aborted) call()
  }, ignoreCancellation)
  return () => cancellation.abort()
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => afterRealTime(ms, resolve))
}
