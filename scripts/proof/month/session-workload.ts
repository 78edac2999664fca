/**
 * Users log in, renew their sessions at any server, and log out or let them expire. Every node must find a session until
 * it ends, and none may find it afterwards.
 */

import type { Store, WriteOptions } from '../../../src/client/index.ts'
import { CallLoops, type StepOutcome } from '../upgrade/call-loops.ts'
import { type Caller, switchedOn, type Workload } from '../upgrade/workload.ts'

const TTL_MS = 120_000
/** The manual allows a wrong clock to move an expiry by this much. */
const CLOCK_ERROR_MS = 2_000
/** Each server renews a session at every turn, and ends one at every so many. */
const TURNS_PER_LOGOUT = 4

/** The times are on the monotonic clock. Between the two, the session may or may not exist. */
interface Session {
  readonly id: string
  existsUntilMs: number
  isGoneAfterMs: number
  isInUse: boolean
}

export class SessionWorkload implements Workload {
  readonly name = 'sessions'
  readonly #callers: readonly Caller[]
  readonly #options: WriteOptions
  readonly #untilReplicated: () => Promise<void>
  readonly #sessions: Session[] = []
  readonly #loops: CallLoops<Caller>

  constructor(callers: readonly Caller[], options: WriteOptions, untilReplicated: () => Promise<void>) {
    this.#untilReplicated = untilReplicated
    this.#callers = callers
    this.#options = options
    this.#loops = new CallLoops(callers, (caller, turn) => this.#serve(caller, turn))
  }

  async exercise(): Promise<void> {
    await this.#loops.exercise()
    await this.#audit()
  }

  async judge(): Promise<string> {
    const outcomes = await this.#loops.finish()
    await this.#audit()
    return `${outcomes}; ${this.#sessions.length} sessions, of which none ended early or reappeared`
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#loops.stop()
  }

  async #serve(caller: Caller, turn: number): Promise<StepOutcome> {
    const store = sessionsOf(caller)
    const session = { id: `${caller.name}/${turn}`, existsUntilMs: 0, isGoneAfterMs: 0, isInUse: false }
    this.#sessions.push(session)
    await this.#extend(session, (options) => store.put(session.id, { user: session.id }, options))
    const returning = this.#drawYoungSession()
    if (returning === undefined) return 'retry'
    if (turn % TURNS_PER_LOGOUT === 0) return await this.#logOut(store, returning)
    const isRenewed = await this.#extend(returning, (options) => store.touch(returning.id, options))
    return isRenewed ? 'ok' : 'retry'
  }

  /** The manual advises renewals in the first half of a lifetime, so that none races with the expiry. */
  #drawYoungSession(): Session | undefined {
    const leastMs = performance.now() + TTL_MS / 2
    const young = this.#sessions.filter(({ existsUntilMs, isInUse }) => existsUntilMs > leastMs && !isInUse)
    return young[Math.floor(Math.random() * young.length)]
  }

  /** Returns false if the call did not find the session, as can happen at a node that is cut off. */
  async #extend(
    session: Session,
    write: (options: WriteOptions & { ttl: number }) => Promise<unknown>,
  ): Promise<boolean> {
    const startMs = performance.now()
    session.isInUse = true
    session.isGoneAfterMs = Number.POSITIVE_INFINITY
    try {
      const isWritten = (await write({ ...this.#options, ttl: TTL_MS })) !== undefined
      if (isWritten) session.existsUntilMs = startMs + TTL_MS - CLOCK_ERROR_MS
      return isWritten
    } finally {
      session.isGoneAfterMs = performance.now() + TTL_MS + CLOCK_ERROR_MS
      session.isInUse = false
    }
  }

  async #logOut(store: Store<unknown>, session: Session): Promise<StepOutcome> {
    session.existsUntilMs = 0
    await store.delete(session.id, this.#options)
    session.isGoneAfterMs = performance.now()
    return 'ok'
  }

  /** Compares each node with the calls that had ended before. */
  async #audit(): Promise<void> {
    const startMs = performance.now()
    const existing = this.#sessions.filter(({ existsUntilMs }) => existsUntilMs > startMs)
    const gone = this.#sessions.filter(({ isGoneAfterMs }) => isGoneAfterMs < startMs)
    await this.#untilReplicated()
    for (const caller of switchedOn(this.#callers)) {
      const found = new Set(await sessionsOf(caller).keys().toArray())
      const nowMs = performance.now()
      const lost = existing.find(({ id, existsUntilMs }) => existsUntilMs > nowMs && !found.has(id))
      if (lost !== undefined) throw new Error(`${caller.name} does not find the session ${lost.id}`)
      const undead = gone.find(({ id }) => found.has(id))
      if (undead !== undefined) throw new Error(`${caller.name} still finds the session ${undead.id}`)
    }
  }
}

function sessionsOf({ client }: Caller): Store<unknown> {
  return client.sub('sessions/')
}
