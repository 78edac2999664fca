/**
 * The promise `whenSynced`. A user may leave a page before its document has loaded. That is not a failure, so it must
 * not turn `whenSynced.then(show)` into an unhandled rejection. Code that awaits the promise, or catches its errors,
 * still receives the reason.
 */

import type { HearsayError } from '../../core/errors.ts'

export class FirstSync {
  readonly #outcome = Promise.withResolvers<true>()
  readonly promise: Promise<unknown> = this.#outcome.promise
  /** The promises that `then` has derived without a handler for errors; `undefined` once the outcome is known. */
  #derived: Promise<unknown>[] | undefined = []

  constructor() {
    // An application that never awaits the promise receives failures through the `error` event.
    this.promise.catch(() => {})
    this.#track(this.promise)
  }

  succeed(): void {
    this.#derived = undefined
    this.#outcome.resolve(true)
  }

  fail(error: HearsayError): void {
    this.#derived = undefined
    this.#outcome.reject(error)
  }

  /** The application has destroyed the provider. */
  readonly abandon = (reason: HearsayError): void => {
    for (const promise of this.#derived ?? []) promise.catch(() => {})
    this.fail(reason)
  }

  #track(promise: Promise<unknown>): void {
    const then = promise.then.bind(promise)
    const trackingThen: typeof then = (onSynced, onError) => {
      const derived = then(onSynced, onError)
      if (onError || this.#derived === undefined) return derived
      this.#derived.push(derived)
      this.#track(derived)
      return derived
    }
    void Object.defineProperty(promise, 'then', { value: trackingThen })
  }
}
