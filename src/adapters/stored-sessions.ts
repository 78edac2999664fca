/**
 * How sessions are kept in a store. Of two concurrent changes to one session the later one wins, but a logout wins over
 * both: it leaves a marker, which hides the session on all nodes, whatever a parallel request saves.
 *
 * | key | value |
 * |---|---|
 * | `live/ID` | the session, as JSON |
 * | `ended/ID` | the marker of a logout |
 * | `ended/["ID","GENERATION"]` | the marker of a generation that `@fastify/session` has replaced |
 */

import type { CallOptions } from '../client/calls/call-options.ts'
import { skipping } from '../client/codecs/value-decoder.ts'
import { withAckWait } from '../client/store/ack-wait.ts'
import { nearestTtl } from '../client/store/batch-operations.ts'
import { conditionIfAny } from '../client/store/consistency-options.ts'
import type { BatchOperation, Store, StoreEntry } from '../client/store/store.ts'
import type { FoundEntry, StoreParts } from '../client/store/store-parts.ts'
import type { HearsayError } from '../core/errors.ts'
import type { Version } from '../core/model/entry.ts'
import type { Ack } from '../core/model/write-request.ts'
import { fitKey } from './key-digest.ts'
import { entryReaderOf } from './store-settings.ts'

const LIVE = 'live/'
const ENDED = 'ended/'
export const DAY_MS = 86_400_000
/** How long a change waits until all members have it. */
const REPLICATION_WAIT_MS = 500
/** After a member has missed that deadline, changes do not wait for it during this time. */
const ABSENCE_MS = 10_000
/** The `originalMaxAge` of a cookie may drift by this much although the application has not changed it. */
const DRIFT_MS = 1_000

/** What the sessions of Express and Fastify have in common. */
export interface Session {
  readonly cookie: { originalMaxAge: number | null; expires?: Date | null | undefined }
}

/** The key may be a digest, so the value includes the id. */
interface Saved {
  readonly id: string
  readonly session: Session
}

/** What a renewal needs to know about the stored session. */
export interface Lifetime {
  readonly version: Version
  readonly expiresAt: number
  readonly maxAgeMs: number
}

interface LiveSession {
  readonly kind: 'live'
  readonly session: Session
  readonly lifetime: Lifetime
}

/** `ended`: a marker hides the session, if there is one. */
type Lookup = LiveSession | { readonly kind: 'missing' | 'ended'; readonly session?: Session }

interface Settings {
  readonly deadline: CallOptions
  /** As `ttl` and `touchAfter` of the adapter. */
  readonly ttlMs: number
  readonly touchAfterMs: number
}

export class StoredSessions {
  readonly #store: Store<unknown>
  readonly #getEntries: StoreParts['getEntries']
  readonly #deadline: CallOptions
  readonly #ttlMs: number
  readonly #touchAfterMs: number
  /** The number of members that answered while one was absent. */
  #absence: { readonly acks: Ack; readonly untilMs: number } = { acks: 'all', untilMs: 0 }

  constructor(store: Store<unknown>, { deadline, ttlMs, touchAfterMs }: Settings) {
    this.#store = store
    this.#getEntries = entryReaderOf(store)
    this.#deadline = deadline
    this.#ttlMs = ttlMs
    this.#touchAfterMs = touchAfterMs
  }

  /**
   * A value that is not a session is treated as missing, because an error would prevent that browser from logging in
   * again.
   */
  async find(id: string): Promise<Lookup> {
    const [entry, marker] = await this.read(id)
    if (typeof entry !== 'object' || !isSession(entry)) {
      if (entry !== undefined)
        process.emitWarning('hearsay/session: a stored value is not a session, and is treated as missing')
      return { kind: marker === undefined ? 'missing' : 'ended' }
    }
    const { session } = entry.value
    if (marker !== undefined) return { kind: 'ended', session }
    const generation = generationOf(session)
    const isReplaced = generation !== undefined && (await this.#has(this.#replacedKey(id, generation)))
    if (isReplaced) return { kind: 'ended', session }
    const lifetime = {
      version: entry.version,
      expiresAt: entry.expiresAt ?? 0,
      maxAgeMs: session.cookie.originalMaxAge ?? 0,
    }
    return { kind: 'live', session, lifetime }
  }

  /** Returns the entry of a session, followed by the marker of its logout. */
  read(id: string): Promise<FoundEntry[]> {
    const key = this.#keyOf(id)
    return this.#getEntries([LIVE + key, ENDED + key], this.#deadline)
  }

  async list(): Promise<Saved[]> {
    const [entries, ended] = await Promise.all([
      this.#store.scan({ ...this.#deadline, ...skipping(), prefix: LIVE }).toArray(),
      this.#store.keys({ ...this.#deadline, prefix: ENDED }).toArray(),
    ])
    const stored = entries.filter(isSession)
    for (const { value, expiresAt } of stored) updateCookieExpiry(value.session, expiresAt ?? 0)
    const all = stored.map(({ value }) => value)
    const markers = new Set(ended)
    const isHidden = ({ id, session }: Saved): boolean =>
      markers.has(ENDED + this.#keyOf(id)) || markers.has(this.#replacedKey(id, generationOf(session) ?? id))
    return all.filter((saved) => !isHidden(saved))
  }

  /**
   * Saves a session, whatever is stored. If a crash leaves the outcome unknown, the write is repeated only while the
   * session is still `former`. Otherwise it could undo what later requests have added to the first attempt.
   */
  async overwrite(id: string, session: Session, former: FoundEntry): Promise<void> {
    try {
      await this.#writeOnce([this.#put(id, session)])
    } catch (error) {
      if (!isOutcomeUnknown(error)) throw error
      const [current] = await this.read(id)
      const isLost = current === undefined || textOf(current) === textOf(former)
      if (isLost) return this.#writeOnce([this.#put(id, session)])
      // If another save is stored, it may have come before or after this one, so the outcome remains unknown.
      const isStored = textOf(current) === JSON.stringify({ id, session })
      if (!isStored) throw error
    }
  }

  /** Resolves with `false`, and writes nothing, if the stored session no longer has the version `ifVersion`. */
  async save(id: string, session: Session, ifVersion: Version): Promise<boolean> {
    try {
      await this.#writeRepeatable([this.#put(id, session, ifVersion)])
      return true
    } catch (error) {
      if (!hasCode(error, 'ERR_VERSION_CHANGED')) throw error
      return false
    }
  }

  /** The limit of half a lifetime keeps a session in use from expiring, however large `touchAfter` is. */
  needsRenewal(session: Session, stored: Lifetime): boolean {
    const ttlMs = this.#ttlOf(session)
    const shiftMs = Math.abs(Date.now() + ttlMs - stored.expiresAt)
    return hasLongerMaxAge(session, stored) || shiftMs >= Math.min(this.#touchAfterMs, ttlMs / 2)
  }

  /** Stores the cookie's expiry, and its `maxAge` if that has grown. `loaded` is the lifetime that the request read. */
  async renew(id: string, session: Session, loaded: Lifetime): Promise<void> {
    try {
      await this.#extend(id, session, loaded, loaded.version)
    } catch (error) {
      if (!hasCode(error, 'ERR_VERSION_CHANGED')) throw error
      const found = await this.find(id)
      if (found.kind !== 'live') return
      // A slow request must not undo the `maxAge` that a parallel one has saved, for example for "remember me".
      const isOutdated = Math.abs(found.lifetime.maxAgeMs - loaded.maxAgeMs) > DRIFT_MS
      const isLongest = hasLongerMaxAge(session, loaded) && hasLongerMaxAge(session, found.lifetime)
      if (!isOutdated || isLongest) await this.#extend(id, session, loaded)
    }
  }

  async #extend(id: string, session: Session, loaded: Lifetime, ifVersion?: Version): Promise<void> {
    const key = LIVE + this.#keyOf(id)
    const options = { ...this.#deadline, ttl: this.#ttlOf(session) }
    const touched = await repeatIfUnknown(() => this.#store.touch(key, { ...options, ...conditionIfAny(ifVersion) }))
    // A put may replace a change that this node has not seen yet, so only a longer `maxAge` justifies one.
    if (touched === undefined || !hasLongerMaxAge(session, loaded)) return
    const found = await this.find(id)
    if (found.kind !== 'live' || !hasLongerMaxAge(session, found.lifetime)) return
    const saved: Saved = { id, session: { ...found.session, cookie: session.cookie } }
    // If another write has come first, it has set the expiry too.
    const put = (): Promise<unknown> => this.#store.put(key, saved, { ...options, ifVersion: found.lifetime.version })
    await repeatIfUnknown(put).catch(ignore('ERR_VERSION_CHANGED'))
  }

  /** A repeated logout keeps the first marker, because the session that determined its lifetime is gone. */
  endOne(id: string, { kind, session }: Lookup): Promise<void> {
    const isRepeated = kind === 'ended' && session === undefined
    if (isRepeated) return this.#writeRepeatable([{ type: 'del', key: LIVE + this.#keyOf(id) }])
    return this.end([{ id, session }])
  }

  /**
   * A logout must delete its session even if the store is full. Such a store may refuse a marker if no session is
   * deleted in exchange.
   */
  async end(sessions: readonly { readonly id: string; readonly session: Session | undefined }[]): Promise<void> {
    const operations = sessions.flatMap(({ id, session }): BatchOperation[] => [
      this.#marker(ENDED + this.#keyOf(id), session),
      { type: 'del', key: LIVE + this.#keyOf(id) },
    ])
    try {
      await this.#writeRepeatable(operations)
    } catch (error) {
      if (!hasCode(error, 'ERR_MEMORY_FULL')) throw error
      await this.#writeRepeatable(operations.filter(({ type }) => type === 'del'))
      const markers = operations.filter(({ type }) => type === 'put')
      await this.#writeRepeatable(markers).catch(ignore('ERR_MEMORY_FULL'))
    }
  }

  /**
   * Prevents a replaced generation from reappearing. As with a logout, the request succeeds even if the store is too
   * full.
   */
  async markReplaced(id: string, former: Session): Promise<void> {
    const key = this.#replacedKey(id, generationOf(former) ?? id)
    await this.#writeRepeatable([this.#marker(key, former)]).catch(ignore('ERR_MEMORY_FULL'))
  }

  /** For logouts and conditional writes, which do no harm if they are applied twice. */
  #writeRepeatable(operations: readonly BatchOperation[]): Promise<void> {
    return repeatIfUnknown(() => this.#writeOnce(operations))
  }

  /** Writes, and waits a short time for all members, because the next request may reach any of them. */
  async #writeOnce(operations: readonly BatchOperation[]): Promise<void> {
    const ack = performance.now() < this.#absence.untilMs ? this.#absence.acks : 'all'
    try {
      await this.#store.batch(operations, withAckWait({ ...this.#deadline, ack }, REPLICATION_WAIT_MS))
    } catch (error) {
      if (!hasCode(error, 'ERR_NOT_ACKNOWLEDGED')) throw error
      this.#absence = { acks: error.acks || 1, untilMs: performance.now() + ABSENCE_MS }
    }
  }

  #put(id: string, session: Session, ifVersion?: Version): BatchOperation {
    const key = LIVE + this.#keyOf(id)
    return { type: 'put', key, value: { id, session }, ttl: this.#ttlOf(session), ...conditionIfAny(ifVersion) }
  }

  /**
   * The other side of a partition may save the session again. The marker outlives any copy that is saved within a day.
   */
  #marker(key: string, session: Session | undefined): BatchOperation {
    const lifetimeMs = Math.max(session?.cookie.originalMaxAge ?? 0, this.#ttlOf(session))
    return { type: 'put', key, value: true, ttl: nearestTtl(lifetimeMs + DAY_MS) }
  }

  #has(key: string): Promise<boolean> {
    return this.#store.has(key, this.#deadline)
  }

  #keyOf(id: string): string {
    return fitKey(this.#store, String(id), '', ENDED.length)
  }

  #replacedKey(id: string, generation: string): string {
    return fitKey(this.#store, ENDED + JSON.stringify([id, generation]), ENDED)
  }

  #ttlOf(session: Session | undefined): number {
    const expires = session?.cookie?.expires
    return nearestTtl(expires ? new Date(expires).getTime() - Date.now() : this.#ttlMs)
  }
}

/** `regenerate` of `@fastify/session` keeps the id, and changes this field. Other sessions do not have it. */
export function generationOf(session: Session): string | undefined {
  return (session as { __fastifySessionMetadata?: { generation?: string } }).__fastifySessionMetadata?.generation
}

/** A touch updates only the key's expiry, so the one in the stored cookie may be outdated. */
export function updateCookieExpiry({ cookie }: Session, expiresAt: number): void {
  if (cookie.expires) Object.assign(cookie, { expires: new Date(expiresAt).toJSON() })
}

/** A shorter `maxAge` is ignored, because it may come from a slow request that began before the change. */
function hasLongerMaxAge({ cookie }: Session, stored: Lifetime): boolean {
  return (cookie.originalMaxAge ?? 0) > stored.maxAgeMs + DRIFT_MS
}

function isSession(entry: StoreEntry<unknown>): entry is StoreEntry<Saved> {
  return Boolean((entry.value as Saved | null)?.session?.cookie)
}

function textOf(entry: FoundEntry): string | undefined {
  return typeof entry === 'object' ? JSON.stringify(entry.value) : entry
}

/** After a failover, the next node may be unable to tell whether a write was applied. */
async function repeatIfUnknown<T>(write: () => Promise<T>): Promise<T> {
  try {
    return await write()
  } catch (error) {
    if (!isOutcomeUnknown(error)) throw error
    return write()
  }
}

function isOutcomeUnknown(error: unknown): boolean {
  return hasCode(error, 'ERR_UNREACHABLE') && error.maybeApplied
}

function ignore(code: HearsayError['code']): (error: unknown) => undefined {
  return (error) => {
    if (!hasCode(error, code)) throw error
  }
}

function hasCode(error: unknown, code: HearsayError['code']): error is HearsayError {
  return (error as HearsayError | undefined)?.code === code
}
