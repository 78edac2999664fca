/**
 * The package entry `hearsay/rate-limit`. It counts the hits of express-rate-limit across all servers, in an embedded
 * or remote store. No hit is lost, even during a partition, and no server waits for another before it responds.
 *
 * Each client has an ordinary counter under the prefix followed by the client's key, which expires at the end of its
 * window. A key that the store would reject is replaced by its digest.
 *
 * @module hearsay/rate-limit
 */

import { wholeMs } from '../client/calls/durations.ts'
import type { Flexible } from '../client/calls/flexible.ts'
import { asInternalRead } from '../client/calls/internal-read.ts'
import { callRules, checkOptions, LENIENT, ruleFor, uses, warns } from '../client/calls/option-rules.ts'
import { json } from '../client/codecs/codec.ts'
import { nearestTtl } from '../client/store/batch-operations.ts'
import type { Store } from '../client/store/store.ts'
import type { HearsayError } from '../core/errors.ts'
import { CircuitBreaker, type OutageOptions } from './circuit-breaker.ts'
import { fitKey } from './key-digest.ts'
import { settingsOf } from './store-settings.ts'
import { UnsentWrites } from './unsent-writes.ts'

/** The default `timeout` with `passOnStoreError`. A request that will be allowed anyway gains little by waiting. */
const PASSING_TIMEOUT_MS = 1_000
/** The key of a counter is limited to 1,000 bytes instead of 1,024, and U+0000 counts twice. */
const COUNTER_EXTRA_BYTES = 24
/**
 * How long the end of a window is reused without reading it again. A reset on another server can move the end unnoticed,
 * so this is no longer than the resolution of the `Retry-After` header.
 */
const REUSE_MS = 1_000
/** The maximum number of cached windows. When it is exceeded the cache is cleared, which costs each client one read. */
const WINDOWS_MAX = 10_000

const OPTIONS = callRules<OutageOptions>('RateLimitStore', {
  ...LENIENT,
  ...uses('timeout'),
  ...ruleFor(['prefix', 'namespace'], warns('pass the prefix as the second argument')),
  ...ruleFor(['ttl', 'windowMs'], warns('pass windowMs to rateLimit')),
})

/** The window of a client, as of its latest hit on this server. */
interface KnownWindow {
  readonly endMs: number
  readonly reuseUntilMs: number
  totalHits: number
}

/** Concurrent decrements of one counter. They share a read, so that together they undo no more hits than it has. */
interface Refund {
  hits: number
  readonly done: Promise<void>
}

/** The hits of one client in its current window. */
export interface ClientHits {
  readonly totalHits: number
  /** The end of the window; `undefined` if it has just ended. */
  readonly resetTime: Date | undefined
}

/**
 * Storage for one limiter: `rateLimit({ limit: 100, store: new RateLimitStore(node) })`. Two limiters need two prefixes,
 * as in `new RateLimitStore(node, 'login/')`, or they count together.
 *
 * An error of the store rejects the call with its `HearsayError`. The option `passOnStoreError` of express-rate-limit
 * decides whether it then lets the request pass.
 */
export class RateLimitStore {
  /**
   * The prefix of the counters on the nodes, including that of the store. Read by express-rate-limit, which warns if a
   * request counts twice for one key.
   */
  readonly prefix: string
  readonly #store: Store<unknown>
  readonly #timeoutMs: number | undefined
  #breaker: CircuitBreaker
  #windowMs = 60_000
  /** By the key of the counter. */
  readonly #windows = new Map<string, KnownWindow>()
  /** The refunds whose read is pending, by the key of the counter. */
  readonly #refunds = new Map<string, Refund>()
  readonly #unsent = new UnsentWrites()

  /** With `passOnStoreError`, calls wait 1,000 ms unless the adapter or its client has a `timeout`. */
  constructor(store: Pick<Store<unknown>, 'sub'>, prefix = 'rate-limit/', options: Flexible<OutageOptions> = {}) {
    checkOptions(OPTIONS, options)
    const timeout = wholeMs(options.timeout)
    this.#store = store.sub(prefix, json)
    this.prefix = settingsOf(this.#store).prefix ?? prefix
    this.#timeoutMs = timeout
    this.#breaker = new CircuitBreaker(this.#store, timeout)
  }

  /** Called by express-rate-limit with the limiter's options. */
  init(options: { readonly windowMs: number; readonly passOnStoreError?: boolean }): void {
    this.#windowMs = nearestTtl(options.windowMs)
    if (options.passOnStoreError) this.#breaker = new CircuitBreaker(this.#store, this.#timeoutMs, PASSING_TIMEOUT_MS)
  }

  /** Returns the hits of a client, or `undefined` if no window is open. */
  async get(key: string): Promise<ClientHits | undefined> {
    const entry = await this.#runAfterRefunds(key, (name) => this.#store.getEntry(name, this.#breaker.deadline))
    return entry && hitsOf(entry)
  }

  /**
   * Counts a hit. The first one opens the window. If the client loses its node during the call, and the next node cannot tell
   * whether the hit was counted, the result is the total that this node has. A failover therefore never causes a
   * request to fail or to be counted twice.
   */
  increment(key: string): Promise<ClientHits> {
    return this.#runAfterRefunds(key, async (name) => {
      const options = { ...this.#breaker.deadline, ttl: this.#windowMs }
      const added = this.#store.counter(name).add(1, options).catch(ignoreUnknownOutcome)
      const known = this.#windows.get(name)
      if (known === undefined || Date.now() >= known.reuseUntilMs) return this.#readWindow(name, added)
      const totalHits = await added
      // A total that has not grown may belong to a new window.
      if (totalHits === undefined || totalHits <= known.totalHits) return this.#readWindow(name, added)
      known.totalHits = totalHits
      return { totalHits, resetTime: new Date(known.endMs) }
    })
  }

  /**
   * Undoes a hit, unless its window has ended. Errors are emitted as process warnings, because express-rate-limit 7
   * would leave a rejection unhandled, which terminates the process.
   */
  async decrement(key: string): Promise<void> {
    await this.#run(key, (name) => {
      const refund = this.#refunds.get(name) ?? this.#beginRefund(name)
      refund.hits++
      return refund.done
    }).catch((error: unknown) => process.emitWarning(`hearsay/rate-limit: could not decrement a hit count: ${error}`))
  }

  /** Forgets the hits of a client that this node has seen. */
  async resetKey(key: string): Promise<void> {
    await this.#runAfterRefunds(key, (name) => {
      this.#windows.delete(name)
      return this.#store.delete(name, this.#breaker.deadline)
    })
  }

  #beginRefund(name: string): Refund {
    const { deadline } = this.#breaker
    const counter = this.#store.counter(name)
    const read = this.#unsent
      .after(name, () => counter.get(asInternalRead(deadline)))
      .finally(() => this.#refunds.delete(name))
    const subtract = async (totalHits: number): Promise<void> => {
      const hits = Math.min(refund.hits, totalHits)
      // If the window has ended since the read, `add` creates a new counter, which must not survive into the next window.
      if (hits > 0) await counter.add(-hits, { ...deadline, ttl: 1 })
    }
    const refund: Refund = { hits: 0, done: this.#unsent.add(name, read, subtract) }
    this.#refunds.set(name, refund)
    return refund
  }

  /** Reads the window of a hit. `added` resolves with the total after that hit, or with `undefined` if that is unknown. */
  async #readWindow(name: string, added: Promise<number | undefined>): Promise<ClientHits> {
    const deadline = asInternalRead(this.#breaker.deadline)
    // A store usually serves the calls in their order, so one round trip is enough for both.
    const [sum, first] = await Promise.all([added, this.#store.getEntry(name, deadline).catch(ignoreLaggingNode)])
    // Read again if the first read failed after a failover, or overtook the addition. It can overtake because a node
    // that has just started defers writes.
    const entry = first?.expiresAt === undefined ? await this.#store.getEntry(name, deadline) : first
    const hits = entry && hitsOf(entry)
    // The counter can be negative if one server undid hits that another one was resetting.
    const totalHits = Math.max(1, sum ?? hits?.totalHits ?? 0)
    if (entry?.expiresAt !== undefined) this.#remember(name, entry.expiresAt, totalHits)
    return { totalHits, resetTime: hits?.resetTime }
  }

  #remember(name: string, endMs: number, totalHits: number): void {
    if (this.#windows.size >= WINDOWS_MAX) this.#windows.clear()
    this.#windows.set(name, { endMs, reuseUntilMs: Math.min(endMs, Date.now() + REUSE_MS), totalHits })
  }

  /** express-rate-limit decrements after it has responded, so the client's next hit must wait for that. */
  #runAfterRefunds<T>(key: unknown, call: (name: string) => Promise<T>): Promise<T> {
    return this.#run(key, (name) => this.#unsent.after(name, () => call(name)))
  }

  /** A `keyGenerator` in JavaScript may return a number, or `undefined` for a missing header. */
  #run<T>(key: unknown, call: (name: string) => Promise<T>): Promise<T> {
    const text = String(key)
    const zeros = text.split('\0').length - 1
    return this.#breaker.run(() => call(fitKey(this.#store, text, '', COUNTER_EXTRA_BYTES + zeros)))
  }
}

/** This does not hide an outage: if no node is reachable, the accompanying read fails. */
function ignoreUnknownOutcome(error: HearsayError): undefined {
  const isUnknown = error.code === 'ERR_UNREACHABLE' && error.maybeApplied
  if (!isUnknown) throw error
}

/** A wrapper of the store may drop the options of an internal read. After this error, the next read succeeds. */
function ignoreLaggingNode(error: HearsayError): undefined {
  if (error.code !== 'ERR_BEHIND') throw error
}

function hitsOf({
  value,
  expiresAt,
}: {
  readonly value: unknown
  readonly expiresAt?: number | undefined
}): ClientHits {
  return { totalHits: Number(value), resetTime: expiresAt === undefined ? undefined : new Date(expiresAt) }
}
