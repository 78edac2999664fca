/**
 * Keeps a client from waking a process that has crashed, is paused or has ended. Stopping its timers and links is not enough:
 * a client also reacts to the outside world, as when the workload aborts a signal or reads `isHeld`, and it has queued events.
 * For a client without a process, everything passes as it is.
 */

import type { Mirror } from '../../src/client/store/store.ts'
import type { MainRun } from './main-run.ts'
import { tapPromise } from './promise-tap.ts'

type Listener<T> = (value: T) => void

export class ClientGate {
  readonly #run: MainRun | undefined

  constructor(run: MainRun | undefined) {
    this.#run = run
  }

  /**
   * Settles like `promise`, right after its listener has run. If `main` ends first, it never settles: closing the client
   * would otherwise wake code that no longer expects to run, and whose next call fails.
   */
  call<T>(promise: Promise<T>, resolved?: Listener<T>, rejected?: Listener<unknown>): Promise<T> {
    if (this.#run === undefined) {
      tapPromise(promise, resolved, rejected)
      return promise
    }
    const stateBefore = this.#run.state
    const isLeftBehind = (): boolean => stateBefore !== 'exited' && this.#run?.state === 'exited'
    const deliver = (outcome: () => T): T | Promise<T> =>
      isLeftBehind() ? new Promise(() => {}) : this.#whenRunning(outcome)
    return promise.then(
      (value) =>
        deliver(() => {
          resolved?.(value)
          return value
        }),
      (error: unknown) =>
        deliver(() => {
          rejected?.(error)
          throw error
        }),
    )
  }

  /** Wraps a function of the process whose result the client awaits. */
  callback<T>(call: (given: T) => unknown): (given: T) => unknown {
    return (given) => this.#whenRunning(() => call(given))
  }

  /** Gates the promise in this property, if there is one, when the program first reads it. */
  property(owner: object, name: string): void {
    const original = Object.getOwnPropertyDescriptor(owner, name)
    if (this.#run === undefined || original === undefined) return
    let gated: Promise<unknown> | undefined
    const get = (): Promise<unknown> => {
      gated ??= this.call(original.get?.call(owner) ?? original.value)
      // As with the original, the program need not await it.
      gated.catch(() => {})
      return gated
    }
    Object.defineProperty(owner, name, { get, configurable: true })
  }

  mirror(mirror: Mirror<unknown>): void {
    const run = this.#run
    if (run === undefined) return
    this.property(mirror, 'ready')
    this.property(mirror, 'closed')
    const { subscribe } = mirror
    mirror.subscribe = (listener) => subscribe((key) => run.proceed(() => listener(key)))
  }

  /** Call it before the process can add listeners. */
  signal(signal: AbortSignal): void {
    const run = this.#run
    const holdBack = (event: Event): void => {
      if (run === undefined || run.state === 'running') return
      event.stopImmediatePropagation()
      if (run.state === 'paused') run.proceed(() => signal.dispatchEvent(new Event('abort')))
    }
    if (run !== undefined) signal.addEventListener('abort', holdBack)
  }

  #whenRunning<T>(call: () => T): T | Promise<T> {
    const run = this.#run
    if (run?.state !== 'paused' && run?.state !== 'crashed') return call()
    return new Promise<void>((resolve) => run.proceed(resolve)).then(call)
  }
}
