/**
 * A circuit breaker for adapters in the path of a request. Calls wait while their node restarts, or while the client
 * fails over. If no node responds for `timeout`, the waiting calls fail, and further calls fail immediately until a
 * node responds again. A node that is busy, has a slow disk or is catching up does not trip the breaker, because it
 * still responds to probes.
 */

import type { CallOptions } from '../client/calls/call-options.ts'
import { type TemporalDuration, wholeMs } from '../client/calls/durations.ts'
import { asInternalRead } from '../client/calls/internal-read.ts'
import type { Store } from '../client/store/store.ts'
import { HearsayError, invalidArgument } from '../core/errors.ts'
import { askAnyNode, settingsOf } from './store-settings.ts'

/** Long enough for the restart of a node, and for the switch away from a frozen one. */
const SILENCE_MS_DEFAULT = 3_000
/**
 * The interval between probes while calls wait. Silence is counted in intervals, so a pause of this process counts as
 * one interval however long it lasts.
 */
const PROBE_MS = 250
/** A short `timeout` gets shorter intervals: a healthy node must have time to answer before the last one ends. */
const INTERVALS_MIN = 4

/** Options of an adapter that is in the path of a request. */
export interface OutageOptions {
  /**
   * How long calls wait while no node responds, in ms, > 0. After that they fail with `ERR_UNREACHABLE`, and further
   * calls fail immediately until a node responds. A `timeout` that was passed to `connect` applies too. Default: that
   * `timeout` if there is one, and otherwise 3,000.
   */
  readonly timeout?: number | undefined
}

export class CircuitBreaker {
  /** The options to pass to the store, so that the client's default timeout does not cut a longer wait short. */
  readonly deadline: CallOptions
  readonly #store: Pick<Store<unknown>, 'has'>
  readonly #timeoutMs: number
  readonly #waiting = new Set<(error: HearsayError) => void>()
  #silentMs = 0
  #timer: ReturnType<typeof setInterval> | undefined

  /** `timeout` is the adapter's option. `defaultMs` applies if the application has set no timeout at all. */
  constructor(
    store: Pick<Store<unknown>, 'has'>,
    timeout?: number | TemporalDuration,
    defaultMs: number = SILENCE_MS_DEFAULT,
  ) {
    const timeoutMs = wholeMs(timeout)
    const isValid = timeoutMs === undefined || (typeof timeoutMs === 'number' && timeoutMs > 0)
    if (!isValid) throw invalidArgument('timeout must be a number of ms above 0')
    const { givenTimeoutMs = 0, defaultTimeoutMs = Number.POSITIVE_INFINITY } = settingsOf(store)
    this.#store = store
    // A shorter timeout of the client already ends each call, and does not indicate an outage.
    this.#timeoutMs = timeoutMs ?? Math.max(defaultMs, givenTimeoutMs)
    this.deadline = this.#timeoutMs > defaultTimeoutMs ? { timeout: this.#timeoutMs } : {}
  }

  /**
   * Starts the call immediately: libraries often do not await it, and a direct call or `close` must not overtake it. A
   * call that the breaker fails may still complete in the client, so its error has `maybeApplied`.
   */
  run<T>(call: () => Promise<T>): Promise<T> {
    if (this.#silentMs >= this.#timeoutMs) return Promise.reject(this.#outage(false))
    return new Promise((resolve, reject) => {
      const result = call().then(resolve).then(this.#answered, reject)
      const intervalMs = Math.min(PROBE_MS, this.#timeoutMs / INTERVALS_MIN)
      if (this.#waiting.size === 0) this.#timer = setInterval(() => this.#probe(intervalMs), intervalMs)
      this.#waiting.add(reject)
      void result.then(() => this.#release(reject))
    })
  }

  #probe(intervalMs: number): void {
    // The probe has no timeout, so even a slow response counts. If it is rejected, other calls would fail quickly too.
    if (this.#silentMs === 0) askAnyNode(this.#store).then(this.#answered, this.#answered)
    this.#silentMs += intervalMs
    if (this.#silentMs < this.#timeoutMs) {
      // A read that misses its deadline makes the client check its link, and switch away from a frozen node.
      this.#store.has('probe', asInternalRead({ timeout: PROBE_MS })).catch(() => {})
      return
    }
    for (const reject of this.#waiting) {
      this.#release(reject)
      reject(this.#outage(true))
    }
  }

  readonly #answered = (): void => {
    this.#silentMs = 0
  }

  #release(reject: (error: HearsayError) => void): void {
    this.#waiting.delete(reject)
    if (this.#waiting.size === 0) clearInterval(this.#timer)
  }

  #outage(maybeApplied: boolean): HearsayError {
    return new HearsayError('ERR_UNREACHABLE', `no node has answered for ${this.#timeoutMs} ms`, { maybeApplied })
  }
}
