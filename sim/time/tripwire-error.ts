/**
 * Guards simulated runs: they must not read the clock of the machine, set its timers or use its random source, or a run
 * would no longer depend only on its plan. During a run the usual functions for these throw an error, and the run
 * fails.
 */

import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import timers from 'node:timers'
import timersPromises from 'node:timers/promises'

/** The guarded functions: object and name. */
const DOORS: readonly (readonly [object, string])[] = [
  [globalThis, 'setTimeout'],
  [globalThis, 'setInterval'],
  [globalThis, 'setImmediate'],
  [globalThis, 'queueMicrotask'],
  [timers, 'setTimeout'],
  [timers, 'setInterval'],
  [timers, 'setImmediate'],
  [timersPromises, 'setTimeout'],
  [timersPromises, 'setImmediate'],
  [AbortSignal, 'timeout'],
  [Date, 'now'],
  [globalThis, 'Date'],
  [performance, 'now'],
  [Math, 'random'],
  [process.hrtime, 'bigint'],
  [process, 'hrtime'],
  [process, 'nextTick'],
  [process, 'uptime'],
  [process, 'cpuUsage'],
  [globalThis.crypto, 'getRandomValues'],
  [globalThis.crypto, 'randomUUID'],
  [crypto, 'randomBytes'],
  [crypto, 'randomInt'],
  [crypto, 'randomUUID'],
  [crypto, 'randomFillSync'],
  [crypto, 'randomFill'],
]

/** A simulated run used the clock, the timers or the random source of the machine. */
export class TripwireError extends Error {
  override readonly name = 'TripwireError'

  constructor(door: string) {
    super(`${door} was called in a simulated run, so the run depends on more than its plan`)
  }
}

/**
 * One error for each guarded call since the tripwire was set. While it is not set, this is undefined and calls succeed.
 */
let touched: TripwireError[] | undefined
let holders = 0
let unwire = (): void => {}

/**
 * Guards the functions until the returned function is called. That function throws if a guarded function was called
 * meanwhile, even if the first error was caught.
 */
export function setTripwire(): () => void {
  const release = wireDoors()
  const outer = touched
  const own: TripwireError[] = []
  touched = own
  return () => {
    touched = outer
    release()
    if (own[0] !== undefined) throw own[0]
  }
}

/** Calls a function that is no part of the run, such as a display of progress, and so may use the machine's clock. */
export function outsideRun(call: () => void): void {
  const outer = touched
  touched = undefined
  try {
    call()
  } finally {
    touched = outer
  }
}

/**
 * Keeps the guards installed until the returned function is called. Installing them is slower than a typical step of a
 * user's program, so a run that sets the tripwire often installs them only once.
 */
export function wireDoors(): () => void {
  if (holders++ === 0) unwire = wire()
  return () => {
    if (--holders === 0) unwire()
  }
}

function wire(): () => void {
  const check = (door: string): undefined => {
    if (touched === undefined) return undefined
    touched.push(new TripwireError(door))
    throw touched[0]
  }
  const guard = (door: string, real: () => unknown): unknown =>
    new Proxy(real, {
      apply: (target, self, args) => check(door) ?? Reflect.apply(target, self, args),
      construct: (target, args, made) =>
        (args.length === 0 ? check(door) : undefined) ?? Reflect.construct(target, args, made),
    })
  const undo = DOORS.map(([owner, name]) => {
    const before = Object.getOwnPropertyDescriptor(owner, name)
    Object.defineProperty(owner, name, {
      configurable: true,
      writable: true,
      value: guard(name, Reflect.get(owner, name)),
    })
    return () =>
      before === undefined ? Reflect.deleteProperty(owner, name) : Object.defineProperty(owner, name, before)
  })
  syncBuiltinESMExports()
  return () => {
    for (const undoOne of undo) undoOne()
    syncBuiltinESMExports()
  }
}
