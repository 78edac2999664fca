/**
 * The package entry `hearsay/session`. It keeps the sessions of express-session or `@fastify/session` in an embedded or
 * remote store, shared by all servers. The later of two concurrent changes to a session wins, but a logout wins over
 * both: it leaves a marker that hides the session on all nodes, whatever a concurrent request saves.
 *
 * Under the prefix, `live/ID` contains a session as JSON, and `ended/ID` is the marker.
 *
 * @module hearsay/session
 */

import type { SessionData } from 'express-session'
import { Store as ExpressStore } from 'express-session'
import { isWhole } from '../client/calls/call-options.ts'
import { wholeMs } from '../client/calls/durations.ts'
import type { Flexible } from '../client/calls/flexible.ts'
import { callRules, checkOptions, STRICT, uses } from '../client/calls/option-rules.ts'
import { json } from '../client/codecs/codec.ts'
import type { Store } from '../client/store/store.ts'
import type { FoundEntry } from '../client/store/store-parts.ts'
import { inMicrotask } from '../client/universal-timers.ts'
import { invalidArgument } from '../core/errors.ts'
import { inParts } from './bulk.ts'
import { CircuitBreaker, type OutageOptions } from './circuit-breaker.ts'
import { compareAndSet } from './session-generations.ts'
import { DAY_MS, type Lifetime, StoredSessions, updateCookieExpiry } from './stored-sessions.ts'
import { UnsentWrites } from './unsent-writes.ts'

/** A browser follows a redirect before express-session has saved the login. A read waits this long for it. */
const LOGIN_MS = 100
/** Copied before the tests of an application can install fake timers, under which that wait would never end. */
const { setTimeout: setRealTimeout } = globalThis

/** Options of a `SessionStore`. */
export interface SessionStoreOptions extends OutageOptions {
  /** The prefix of all keys. Default `session/`. */
  readonly prefix?: string | undefined
  /** The time to live of a session whose cookie has no expiry, in ms since its latest request. Default: one day. */
  readonly ttl?: number | undefined
  /**
   * Skips renewals that would move the expiry by less than this many ms, ≥ 0. Most requests then write nothing, and an
   * idle session may expire up to this much earlier. It is capped at half of the session's lifetime. Default 0; we
   * recommend 60,000.
   */
  readonly touchAfter?: number | undefined
}

const OPTIONS = callRules<SessionStoreOptions>('SessionStore', {
  ...STRICT,
  ...uses('prefix', 'ttl', 'touchAfter', 'timeout'),
})

/** Gets the `HearsayError` of a call, or `null` and its result. */
export type SessionCallback<T = void> = (error: unknown, result?: T) => void

/** Storage for sessions: `session({ secret, store: new SessionStore(node) })`. */
export class SessionStore extends ExpressStore {
  readonly #sessions: StoredSessions
  readonly #breaker: CircuitBreaker
  /** The stored lifetime of each session object that a request has loaded, so that `touch` need not read it again. */
  readonly #lifetimes = new WeakMap<SessionData, Lifetime>()
  readonly #unsent = new UnsentWrites()
  #hasWarned = false

  /** Throws `ERR_INVALID_ARGUMENT` for wrong options. */
  constructor(store: Pick<Store<unknown>, 'sub'>, options: Flexible<SessionStoreOptions> = {}) {
    super()
    checkOptions(OPTIONS, options)
    const { prefix = 'session/', ttl = DAY_MS, touchAfter = 0, timeout } = options
    const ttlMs = wholeMs(ttl)
    const touchAfterMs = wholeMs(touchAfter)
    if (!isWhole(ttlMs, 1)) throw invalidArgument('ttl must be a number of ms above 0')
    if (!isWhole(touchAfterMs, 0)) throw invalidArgument('touchAfter must be a number of ms, 0 or more')
    const own = store.sub(prefix, json)
    this.#breaker = new CircuitBreaker(own, timeout)
    this.#sessions = new StoredSessions(own, { deadline: this.#breaker.deadline, ttlMs, touchAfterMs })
  }

  /** Finds a session, or `null`. */
  override get(id: string, done: SessionCallback<SessionData | null>): void
  /** Finds a session of a type that the caller declares, as applications of Fastify do. */
  override get<Session>(id: string, done: SessionCallback<Session>): void
  /** Repeats the first signature, because `promisify` uses the last one. */
  override get(id: string, done: SessionCallback<SessionData | null>): void
  override get(id: string, done: SessionCallback<SessionData | null>): void {
    this.#answer(done, async () => {
      let found = await this.#unsent.after(id, () => this.#sessions.find(id))
      if (found.kind === 'missing') {
        await new Promise((resolve) => setRealTimeout(resolve, LOGIN_MS))
        found = await this.#sessions.find(id)
      }
      if (found.kind !== 'live') return null
      const { session, lifetime } = found
      updateCookieExpiry(session, lifetime.expiresAt)
      this.#lifetimes.set(session, lifetime)
      return session
    })
  }

  /** Called by express-session, to turn the result of `get` into `request.session`. */
  override createSession(
    request: Parameters<ExpressStore['createSession']>[0],
    loaded: SessionData,
  ): ReturnType<ExpressStore['createSession']> {
    const session = super.createSession(request, loaded)
    const lifetime = this.#lifetimes.get(loaded)
    if (lifetime !== undefined) this.#lifetimes.set(session, lifetime)
    return session
  }

  /** Saves a session until its cookie expires. Drops a session whose id was destroyed, and warns of it once. */
  override set(id: string, session: SessionData, done?: SessionCallback): void {
    this.#lifetimes.delete(session)
    this.#answer(done, async () => {
      // The caller may change the object before the read has finished.
      const copy = json.decode<SessionData>(json.encode(session))
      const save = async ([former, marker]: FoundEntry[]): Promise<void> => {
        if (marker !== undefined) this.#warnOfDestroyedId()
        else await this.#sessions.overwrite(id, copy, former)
      }
      await this.#unsent.add(id, this.#sessions.read(id), save)
    })
  }

  /**
   * Called by `@fastify/session`. Replaces a stored session whose generation is `expectedGeneration`. Fails with the code
   * `ENOENT` if the session has expired, or was destroyed or regenerated.
   */
  compareAndSet(id: string, expectedGeneration: string, session: SessionData, done?: SessionCallback): void {
    this.#answer(done, () => compareAndSet(this.#sessions, id, expectedGeneration, session))
  }

  /** Stores the expiry and a longer `maxAge` of the cookie, and leaves the content of the session as it is. */
  override touch(id: string, session: SessionData, done?: SessionCallback): void {
    const loaded = this.#lifetimes.get(session)
    // Bypass the circuit breaker, which would mistake a call that sends no request for a response from a node.
    if (loaded !== undefined && !this.#sessions.needsRenewal(session, loaded)) {
      if (done !== undefined) inMicrotask(() => done(null))
      return
    }
    this.#lifetimes.delete(session)
    this.#answer(done, async () => {
      if (loaded !== undefined) return this.#sessions.renew(id, session, loaded)
      const found = await this.#sessions.find(id)
      if (found.kind !== 'live') return
      if (this.#sessions.needsRenewal(session, found.lifetime)) await this.#sessions.renew(id, session, found.lifetime)
    })
  }

  /** Ends a session on all nodes. Its id cannot be used again. */
  override destroy(id: string, done?: SessionCallback): void {
    this.#answer(done, () => this.#unsent.add(id, this.#sessions.find(id), (found) => this.#sessions.endOne(id, found)))
  }

  /** Finds all sessions, by their ids. */
  override all(done: SessionCallback<Record<string, SessionData>>): void {
    this.#answer(done, async () => {
      const sessions = await this.#sessions.list()
      return Object.fromEntries(sessions.map(({ id, session }) => [id, session]))
    })
  }

  /** Counts the sessions. */
  override length(done: SessionCallback<number>): void {
    this.#answer(done, async () => (await this.#sessions.list()).length)
  }

  /** Destroys all sessions. */
  override clear(done?: SessionCallback): void {
    this.#answer(done, async () => {
      await inParts(await this.#sessions.list(), async (part) => [await this.#sessions.end(part)])
    })
  }

  #answer<T>(done: SessionCallback<T> | undefined, call: () => Promise<T>): void {
    const tell = done ?? ((error) => error && process.emitWarning(error as Error))
    // Call back outside the promise, so that an exception in the callback does not become a rejection.
    this.#breaker.run(call).then(
      (result) => inMicrotask(() => tell(null, result)),
      (error: unknown) => inMicrotask(() => tell(error)),
    )
  }

  #warnOfDestroyedId(): void {
    if (this.#hasWarned) return
    this.#hasWarned = true
    process.emitWarning('hearsay/session: a session was not saved, because its id was destroyed')
  }
}
