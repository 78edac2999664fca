/** The timers of Node.js and their promises, in the simulated time of a scope. */

import { AsyncLocalStorage } from 'node:async_hooks'
import type { TimerOptions } from 'node:timers'
import { isAsyncFunction } from 'node:util/types'
import { inScope, type Scope } from './scope.ts'

const TIMEOUT_MS_MAX = 2 ** 31 - 1
/** An immediate precedes all timeouts. It takes some time, or a loop that polls with it would stop the clock. */
const IMMEDIATE_MS = 0.1
/** Far above the ids of real timers. */
const FIRST_ID = 2 ** 40

type Callback = (...args: unknown[]) => unknown
export type TimerKind = 'timeout' | 'interval' | 'immediate'

/** Has the methods of `Timeout` and `Immediate`. */
export class SimulatedTimer implements Disposable {
  static #count = 0
  readonly #id = FIRST_ID + SimulatedTimer.#count++
  readonly #scope: Scope
  readonly #isInterval: boolean
  readonly #ms: number
  readonly #call: () => unknown
  /** Only then is it certain that no other code has the promise of a call, and handles its rejection. */
  readonly #ownsPromise: boolean
  #cancel: (() => void) | undefined
  #hasRef = true
  #isCleared = false

  constructor(scope: Scope, kind: TimerKind, callback: Callback, delay: unknown, args: readonly unknown[] = []) {
    this.#scope = scope
    this.#isInterval = kind === 'interval'
    this.#ms = kind === 'immediate' ? IMMEDIATE_MS : timeoutMsOf(delay)
    this.#call = AsyncLocalStorage.bind(() => Reflect.apply(callback, this, args))
    this.#ownsPromise = isAsyncFunction(callback)
    this.refresh()
  }

  refresh(): this {
    if (this.#isCleared) return this
    this.#cancel?.()
    if (this.#scope.isOver) return this.#continueInRealTime()
    const isAwaited = (): boolean => this.#hasRef && !this.#isInterval
    this.#cancel = this.#scope.setTimer(this.#ms, () => this.#fire(), isAwaited)
    return this
  }

  ref(): this {
    this.#hasRef = true
    return this
  }

  unref(): this {
    this.#hasRef = false
    return this
  }

  hasRef(): boolean {
    return this.#hasRef
  }

  close(): this {
    this.#isCleared = true
    this.#cancel?.()
    this.#scope.timerIds.delete(this.#id)
    return this
  }

  [Symbol.dispose](): void {
    this.close()
  }

  [Symbol.toPrimitive](): number {
    this.#scope.timerIds.set(this.#id, this)
    return this.#id
  }

  /** The real `clearTimeout` of Node.js resets this field. Code outside the scope calls it, and so does a copy. */
  get _onTimeout(): unknown {
    return this.#isCleared ? null : this.#call
  }

  set _onTimeout(_: unknown) {
    this.close()
  }

  /** Tells the real `clearTimeout` that nothing is left to do. */
  get _destroyed(): boolean {
    return this.#isCleared
  }

  /** A library may keep one timer for all its callers, as `fetch` does, and refresh it after the run. */
  #continueInRealTime(): this {
    const setTimer = this.#isInterval ? setInterval : setTimeout
    const timer = inScope(undefined, () => setTimer(this.#call, this.#ms))
    if (!this.#hasRef) timer.unref()
    this.#cancel = () => clearTimeout(timer)
    return this
  }

  /** An error would end a real process, so it fails the run. */
  #fire(): void {
    this.#cancel = undefined
    if (this.#isInterval) this.refresh()
    else this.#scope.timerIds.delete(this.#id)
    const fail = (error: unknown): void => this.#scope.fail(error)
    try {
      const result = this.#call()
      if (this.#ownsPromise) Promise.resolve(result).catch(fail)
    } catch (error) {
      fail(error)
    }
  }
}

/** As in Node.js, a delay that is invalid or too long becomes 1 ms. */
function timeoutMsOf(delay: unknown): number {
  const ms = Number(delay)
  return ms >= 1 && ms <= TIMEOUT_MS_MAX ? Math.trunc(ms) : 1
}

/** `setTimeout` and `setImmediate` of `node:timers/promises`. */
export async function promisedTimer(
  scope: Scope,
  kind: TimerKind,
  delay: unknown,
  value: unknown,
  { signal, ref = true }: TimerOptions = {},
): Promise<unknown> {
  if (signal?.aborted) throw abortErrorOf(signal)
  const { promise, resolve, reject } = Promise.withResolvers<unknown>()
  const timer = new SimulatedTimer(scope, kind, resolve, delay, [value])
  if (!ref) timer.unref()
  const abort = (): void => reject(abortErrorOf(signal))
  signal?.addEventListener('abort', abort)
  try {
    return await promise
  } finally {
    timer.close()
    signal?.removeEventListener('abort', abort)
  }
}

/** `setInterval` of `node:timers/promises`. A slow reader gets the ticks that it has missed. */
export async function* promisedInterval(
  scope: Scope,
  delay: unknown,
  value: unknown,
  { signal }: TimerOptions = {},
): AsyncGenerator<unknown> {
  let ticks = 0
  let next = Promise.withResolvers<void>()
  const wake = (): void => next.resolve()
  const tick = (): void => {
    ticks++
    wake()
  }
  const timer = new SimulatedTimer(scope, 'interval', tick, delay)
  signal?.addEventListener('abort', wake)
  try {
    while (signal?.aborted !== true) {
      next = Promise.withResolvers()
      if (ticks === 0) await next.promise
      for (; ticks > 0 && !signal?.aborted; ticks--) yield value
    }
    throw abortErrorOf(signal)
  } finally {
    timer.close()
    signal?.removeEventListener('abort', wake)
  }
}

/** `AbortSignal.timeout`. */
export function timeoutSignal(scope: Scope, ms: number): AbortSignal {
  const controller = new AbortController()
  const abort = (): void =>
    controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'))
  new SimulatedTimer(scope, 'timeout', abort, ms).unref()
  return controller.signal
}

function abortErrorOf(signal: AbortSignal | undefined): Error {
  const error = new Error('The operation was aborted', { cause: signal?.reason })
  return Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' })
}
