/**
 * The package entry `hearsay/session`: a store, embedded or remote, keeps the sessions of express-session or
 * `@fastify/session` for all servers. Of two concurrent changes to one session the later one wins, but a logout wins
 * over both: it leaves a marker, which hides the session from all nodes, whatever a parallel request saves.
 *
 * Below the prefix, `live/ID` holds a session as JSON, and `ended/ID` is the marker.
 *
 * @module hearsay/session
 */

import type { SessionData } from 'express-session'
import { Store as ExpressStore } from 'express-session'
import { checkOptionNames, isWhole } from '../client/calls/call-options.ts'
import { json } from '../client/codecs/codec.ts'
import type { BatchOperation, Store, StoreEntry } from '../client/store/store.ts'
import { type HearsayError, invalidArgument } from '../core/errors.ts'
import type { Ack } from '../core/model/write-request.ts'
import { inParts } from './bulk.ts'
import { CircuitBreaker, type OutageOptions } from './circuit-breaker.ts'
import { fitKey } from './key-digest.ts'

const LIVE = 'live/'
const ENDED = 'ended/'
const DAY_MS = 86_400_000
/** Time for which a change waits until all members have it, ms. */
const SPREAD_MS = 500
/** After a member has missed that time, changes wait only for the other members for so long, ms. */
const ABSENCE_MS = 10_000
/** A browser follows a redirect before express-session has saved the login. A read waits so long for it, ms. */
const LOGIN_MS = 100
/** The `originalMaxAge` of a cookie may drift by so much without a change, ms. */
const DRIFT_MS = 1_000

/** Options of a `SessionStore`. */
export interface SessionStoreOptions extends OutageOptions {
  /** Stands before all keys. Default `session/`. */
  readonly prefix?: string | undefined
  /** Time to live of a session whose cookie has no expiry, ms, from its latest request. Default: one day. */
  readonly ttl?: number | undefined
}

/** Gets the `HearsayError` of a call, or `null` and its result. */
export type SessionCallback<T = void> = (error: unknown, result?: T) => void

/** The key may be a digest, so the value names the id. */
interface Saved {
  readonly id: string
  readonly session: SessionData
}

/** Storage for sessions: `session({ secret, store: new SessionStore(node) })`. */
export class SessionStore extends ExpressStore {
  readonly #store: Store<unknown>
  readonly #live: Store<Saved>
  readonly #breaker: CircuitBreaker
  readonly #ttlMs: number
  /** The number of members that answered while one was absent. */
  #absence: { readonly acks: Ack; readonly untilMs: number } = { acks: 'all', untilMs: 0 }
  #hasWarned = false

  /** Throws `ERR_INVALID_ARGUMENT` for wrong options. */
  constructor(store: Pick<Store<unknown>, 'sub'>, options: SessionStoreOptions = {}) {
    super()
    checkOptionNames(options, ['prefix', 'ttl', 'timeout'])
    const { prefix = 'session/', ttl = DAY_MS, timeout } = options
    if (!isWhole(ttl, 1)) throw invalidArgument('ttl must be a whole number of ms above 0')
    this.#store = store.sub(prefix, json)
    this.#live = this.#store.sub(LIVE)
    this.#breaker = new CircuitBreaker(this.#store, timeout)
    this.#ttlMs = ttl
  }

  /** Finds a session, or `null`. */
  override get(id: string, done: SessionCallback<SessionData | null>): void {
    this.#answer(done, async () => {
      const key = this.#keyOf(id)
      let [entry, isEnded] = await Promise.all([this.#find(key), this.#isEnded(key)])
      if (isEnded) return null
      entry ??= await new Promise((resolve) => setTimeout(resolve, LOGIN_MS)).then(() => this.#find(key))
      if (entry === undefined) return null
      const { session } = entry.value
      // A touch has moved only the expiry of the key.
      if (session.cookie.expires) Object.assign(session.cookie, { expires: new Date(entry.expiresAt ?? 0).toJSON() })
      return session
    })
  }

  /** Saves a session until its cookie expires. Drops a session whose id was destroyed, and warns of it once. */
  override set(id: string, session: SessionData, done?: SessionCallback): void {
    this.#answer(done, async () => {
      const key = this.#keyOf(id)
      const put = { type: 'put', key: LIVE + key, value: { id, session }, ttl: this.#ttlOf(session) } as const
      if (!(await this.#isEnded(key))) return this.#spread([put])
      if (!this.#hasWarned)
        process.emitWarning('hearsay/session: a session was not saved, because its id was destroyed')
      this.#hasWarned = true
    })
  }

  /** Takes the expiry and a longer `maxAge` of the cookie, and leaves the content of the session as it is. */
  override touch(id: string, session: SessionData, done?: SessionCallback): void {
    this.#answer(done, async () => {
      const [key, ttl] = [this.#keyOf(id), this.#ttlOf(session)]
      const { deadline } = this.#breaker
      // A cluster refuses its first touch while a member is away.
      const touched = this.#live.touch(key, { ...deadline, ttl }).catch(ignore('ERR_UNREACHABLE'))
      const [entry] = await Promise.all([this.#find(key), touched])
      if (entry === undefined) return
      const { value, version, expiresAt = 0 } = entry
      const { cookie } = session
      // A shorter age may be that of a slow request from before the change.
      const isLonger = (cookie.originalMaxAge ?? 0) > (value.session.cookie.originalMaxAge ?? 0) + DRIFT_MS
      // A put may replace a change that this node has not seen yet, so it is the last resort.
      if (!isLonger && ((await touched) !== undefined || expiresAt - Date.now() > ttl / 2)) return
      const saved = { id, session: { ...value.session, cookie } }
      // Another write has set the expiry too.
      await this.#live.put(key, saved, { ...deadline, ttl, ifVersion: version }).catch(ignore('ERR_VERSION_CHANGED'))
    })
  }

  /** Ends a session on all nodes. Its id cannot be used again. */
  override destroy(id: string, done?: SessionCallback): void {
    this.#answer(done, async () => this.#end(this.#endOf(id, (await this.#find(this.#keyOf(id)))?.value.session)))
  }

  /** Finds all sessions, by their ids. */
  override all(done: SessionCallback<Record<string, SessionData>>): void {
    this.#answer(done, async () => Object.fromEntries((await this.#list()).map(({ id, session }) => [id, session])))
  }

  /** Counts the sessions. */
  override length(done: SessionCallback<number>): void {
    this.#answer(done, async () => (await this.#list()).length)
  }

  /** Destroys all sessions. */
  override clear(done?: SessionCallback): void {
    this.#answer(done, async () => {
      await inParts(await this.#list(), async (part) => [
        await this.#end(part.flatMap(({ id, session }) => this.#endOf(id, session))),
      ])
    })
  }

  #answer<T>(done: SessionCallback<T> | undefined, call: () => Promise<T>): void {
    const tell = done ?? ((error) => error && process.emitWarning(error as Error))
    // Outside of the promise, so that an error of the callback is no rejection.
    this.#breaker.run(call).then(
      (result) => process.nextTick(tell, null, result),
      (error: unknown) => process.nextTick(tell, error),
    )
  }

  /** A full store may refuse a marker that replaces no session, but a logout must still delete its session. */
  async #end(operations: readonly BatchOperation[]): Promise<void> {
    try {
      await this.#spread(operations)
    } catch (error) {
      if (!hasCode(error, 'ERR_MEMORY_FULL')) throw error
      await this.#spread(operations.filter(({ type }) => type === 'del'))
      const markers = operations.filter(({ type }) => type === 'put')
      await this.#spread(markers).catch(ignore('ERR_MEMORY_FULL'))
    }
  }

  /** Writes, and waits a short time for all members, because the next request may reach any of them. */
  async #spread(operations: readonly BatchOperation[]): Promise<void> {
    const ack = performance.now() < this.#absence.untilMs ? this.#absence.acks : 'all'
    try {
      await this.#store.batch(operations, { ack, timeout: SPREAD_MS })
    } catch (error) {
      // Without a node in that time, the write gets the usual deadline.
      if (!hasCode(error, 'ERR_NOT_ACKNOWLEDGED')) await this.#store.batch(operations, this.#breaker.deadline)
      else this.#absence = { acks: error.acks || 1, untilMs: performance.now() + ABSENCE_MS }
    }
  }

  #isEnded(key: string): Promise<boolean> {
    return this.#store.has(ENDED + key, this.#breaker.deadline)
  }

  /** With an error for a value that is no session, its browser could not even log in. */
  async #find(key: string): Promise<StoreEntry<Saved> | undefined> {
    const entry = await this.#live.getEntry(key, this.#breaker.deadline).catch(ignore('ERR_INVALID_VALUE', null))
    if (entry === undefined || (entry !== null && isSession(entry.value))) return entry
    process.emitWarning('hearsay/session: a stored value is not a session, and is treated as missing')
    return undefined
  }

  /** The marker outlives a session that another node saves within a day, as the other side of a partition may do. */
  #endOf(id: string, session: SessionData | undefined): BatchOperation[] {
    const key = this.#keyOf(id)
    const ttl = Math.max(Math.ceil(session?.cookie?.originalMaxAge ?? 0), this.#ttlOf(session)) + DAY_MS
    return [
      { type: 'put', key: ENDED + key, value: true, ttl },
      { type: 'del', key: LIVE + key },
    ]
  }

  async #list(): Promise<Saved[]> {
    const { deadline } = this.#breaker
    const [entries, markers] = await Promise.all([
      this.#live.scan(deadline).toArray(),
      this.#store.keys({ ...deadline, prefix: ENDED }).toArray(),
    ])
    const ended = new Set(markers)
    return entries.filter(({ key, value }) => isSession(value) && !ended.has(ENDED + key)).map(({ value }) => value)
  }

  #keyOf(id: string): string {
    return fitKey(this.#store, String(id), '', ENDED.length)
  }

  #ttlOf(session: SessionData | undefined): number {
    const expires = session?.cookie?.expires
    return expires ? Math.max(1, new Date(expires).getTime() - Date.now()) : this.#ttlMs
  }
}

function isSession(value: Saved | null): boolean {
  return Boolean(value?.session?.cookie)
}

function ignore<T = undefined>(code: HearsayError['code'], result?: T): (error: unknown) => T {
  return (error) => {
    if (!hasCode(error, code)) throw error
    return result as T
  }
}

function hasCode(error: unknown, code: HearsayError['code']): error is HearsayError {
  return (error as HearsayError | undefined)?.code === code
}
