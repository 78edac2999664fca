/**
 * A circuit breaker for adapters in the path of a request. Calls wait while their node restarts, or while the client
 * switches to another node. If no node answers for `timeout`, the waiting calls fail, and further calls fail at once
 * until a node answers again. A node that is busy, has a slow disk or is catching up is no outage, because it still
 * answers a probe.
 */

import type { CallOptions } from '../client/calls/call-options.ts'
import type { Store } from '../client/store/store.ts'
import { HearsayError, invalidArgument } from '../core/errors.ts'
import { askAnyNode, settingsOf } from './store-settings.ts'

/** Long enough for the restart of a node, and for the switch away from a frozen one. */
const SILENCE_MS_DEFAULT = 3_000
/** Interval of the probes while calls wait, ms. Silence counts in intervals, so a pause of this process counts as one. */
const PROBE_MS = 250
/** A short `timeout` gets shorter intervals: a healthy node must have time to answer before the last one ends. */
const INTERVALS_MIN = 4

/** Options of an adapter that stands in the path of a request. */
export interface OutageOptions {
  /**
   * Time for which calls wait while no node answers, ms, > 0. After that they fail with `ERR_UNREACHABLE`, and further
   * calls fail at once until a node answers. A `timeout` that was passed to `connect` applies too. Default: that
   * `timeout` if there is one, and otherwise 3,000.
   */
  readonly timeout?: number | undefined
}

export class CircuitBreaker {
  /** The options for calls of the store. With them, the client's default deadline does not cut a longer wait short. */
  readonly deadline: CallOptions
  readonly #store: Pick<Store<unknown>, 'has'>
  readonly #timeoutMs: number
  readonly #waiting = new Set<(error: HearsayError) => void>()
  #silentMs = 0
  #timer: ReturnType<typeof setInterval> | undefined

  /** `timeoutMs`: the option of the adapter. `defaultMs`: the wait if the application has set no timeout at all. */
  constructor(store: Pick<Store<unknown>, 'has'>, timeoutMs?: number, defaultMs: number = SILENCE_MS_DEFAULT) {
    const isValid = timeoutMs === undefined || (typeof timeoutMs === 'number' && timeoutMs > 0)
    if (!isValid) throw invalidArgument('timeout must be a number of ms above 0')
    const { givenTimeoutMs = 0, defaultTimeoutMs = Number.POSITIVE_INFINITY } = settingsOf(store)
    this.#store = store
    // A shorter deadline of the client ends each call by itself, and is no sign of an outage.
    this.#timeoutMs = timeoutMs ?? Math.max(defaultMs, givenTimeoutMs)
    this.deadline = this.#timeoutMs > defaultTimeoutMs ? { timeout: this.#timeoutMs } : {}
  }

  /** A call that fails by an outage may go on in the client, so its error has `maybeApplied`. */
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
    // Without a deadline a probe also hears a distant node, and fails only if other calls would not wait either.
    if (this.#silentMs === 0) askAnyNode(this.#store).then(this.#answered, this.#answered)
    this.#silentMs += intervalMs
    if (this.#silentMs < this.#timeoutMs) {
      // A read that misses its deadline makes the client check its link, and switch away from a frozen node.
      this.#store.has('probe', { timeout: PROBE_MS }).catch(() => {})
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
