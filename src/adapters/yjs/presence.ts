/**
 * Shares the awareness with the other editors while the provider is in sync. States are published as messages, and are
 * not stored. No server tracks who is present, so each editor sends heartbeats and removes the editors that fall
 * silent.
 */

import { type Awareness, applyAwarenessUpdate, removeAwarenessStates } from 'y-protocols/awareness'
import type { Store } from '../../client/store/store.ts'
import { type ErrorCode, HearsayError } from '../../core/errors.ts'
import { KEY_PREFIX } from './piece-keys.ts'
import { decodeMessage, encodeGoodbye, encodeState, type PresenceMessage } from './presence-message.ts'
import { listenerError } from './update-reader.ts'

/** A state on `JOIN` also asks all others to send theirs. */
const STATE = '#'
const JOIN = '#?'

/** The interval of heartbeats grows with the number of editors, so that each of them receives about ten a second at most. */
const INTERVAL_MS_MIN = 2_000
const INTERVAL_MS_MAX = 15_000
const INTERVAL_MS_PER_EDITOR = 100
/** An extra wait after two missed heartbeats, in which a busy page can process its queued messages. */
const GRACE_MS = 400
/** Editors that join within this time share one reply. */
const ANSWER_MS = 30
/** A message that cannot be sent within this time is outdated. */
const PUBLISH_TIMEOUT_MS = 1_000
/**
 * These are not reported: a visitor with a read-only token is simply invisible, and the watch reports a closed client.
 */
const EXPECTED_REFUSALS: readonly ErrorCode[] = ['ERR_NOT_ALLOWED', 'ERR_CLOSED']

type Timer = ReturnType<typeof setTimeout>

interface PresenceOptions {
  readonly store: Pick<Store<Uint8Array>, 'publish' | 'subscribe'>
  readonly awareness: Awareness
  /** The origin of the changes that come from other editors. */
  readonly origin: object
  report(error: HearsayError): void
}

export class Presence {
  readonly #options: PresenceOptions
  readonly #stopped = new AbortController()
  /** The clients whose state came through this provider, with the timer that removes each one that sends heartbeats. */
  readonly #others = new Map<number, Timer | undefined>()
  #heartbeat: Timer | undefined
  #answer: Timer | undefined

  constructor(options: PresenceOptions) {
    this.#options = options
    options.awareness.on('update', this.#onUpdate)
    this.#listen().catch((error) => {
      if (!this.#stopped.signal.aborted && error.code !== 'ERR_CLOSED') options.report(error)
    })
    void this.#announce(JOIN)
  }

  /** Makes the others remove this editor immediately. Its next state or heartbeat adds it again. */
  sayGoodbye(): void {
    void this.#publish(STATE, encodeGoodbye(this.#options.awareness))
  }

  stop(): void {
    this.#stopped.abort()
    this.#options.awareness.off('update', this.#onUpdate)
    clearTimeout(this.#heartbeat)
    clearTimeout(this.#answer)
    this.#remove([...this.#others.keys()])
  }

  readonly #onUpdate = (change: Record<'added' | 'updated' | 'removed', number[]>): void => {
    const clients = [...change.added, ...change.updated, ...change.removed]
    if (clients.includes(this.#options.awareness.clientID)) void this.#announce(STATE)
    for (const client of change.removed) this.#forget(client)
  }

  /** The rule `heartbeat`. An editor without a name or a cursor, such as a service, needs none. */
  async #announce(channel: typeof STATE | typeof JOIN): Promise<void> {
    const { awareness, report } = this.#options
    const isVisible = Object.keys(awareness.getLocalState() ?? {}).length > 0
    const crowdedMs = awareness.getStates().size * INTERVAL_MS_PER_EDITOR
    const intervalMs = Math.min(Math.max(INTERVAL_MS_MIN, crowdedMs), INTERVAL_MS_MAX)
    let message: Uint8Array
    try {
      message = encodeState(awareness, isVisible ? intervalMs : undefined)
    } catch (cause) {
      report(new HearsayError('ERR_INVALID_VALUE', 'the awareness state cannot be encoded as JSON', { cause }))
      return
    }
    const mayRepeat = await this.#publish(channel, message)
    clearTimeout(this.#heartbeat)
    if (!isVisible || !mayRepeat || this.#stopped.signal.aborted) return
    // Browsers throttle chained timers in a hidden tab to one per minute. Setting this one after a response avoids a
    // chain.
    this.#heartbeat = setTimeout(() => this.#renew(), intervalMs)
  }

  /** A renewal raises the clock of the state, so the 30 s timeout of y-protocols starts again too. */
  #renew(): void {
    const { awareness } = this.#options
    this.#callListeners(() => awareness.setLocalState(awareness.getLocalState()))
  }

  /** Resolves with whether a later message may succeed. A heartbeat soon replaces a lost one. */
  async #publish(channel: string, message: Uint8Array): Promise<boolean> {
    try {
      await this.#options.store.publish(channel, message, { timeout: PUBLISH_TIMEOUT_MS })
      return true
    } catch (cause) {
      const error = cause as HearsayError
      if (!error.retryable && !EXPECTED_REFUSALS.includes(error.code)) this.#options.report(error)
      return error.retryable
    }
  }

  async #listen(): Promise<void> {
    const { signal } = this.#stopped
    for await (const event of this.#options.store.subscribe({ prefix: KEY_PREFIX, signal })) {
      if (signal.aborted) return
      if (event.type === 'gap') void this.#announce(JOIN)
      else if (event.channel === STATE || event.channel === JOIN) this.#receive(event.value, event.channel === JOIN)
    }
  }

  #receive(bytes: Uint8Array, isJoin: boolean): void {
    const { awareness, origin, report } = this.#options
    let message: PresenceMessage
    try {
      message = decodeMessage(bytes)
    } catch (cause) {
      report(new HearsayError('ERR_INVALID_VALUE', 'a message is not a valid awareness update', { cause }))
      return
    }
    const { client, clock, intervalMs } = message
    if (client === awareness.clientID) return
    if (isJoin) this.#scheduleAnswer()
    // The rule `returning`: a new awareness for the same document counts from 0 again.
    const knownClock = awareness.meta.get(client)?.clock ?? 0
    const hasRestarted = isJoin && clock > 0 && clock < knownClock
    if (hasRestarted) awareness.meta.delete(client)
    else if (clock < knownClock && awareness.states.has(client)) return
    this.#forgetAbsentClocks()
    this.#callListeners(() => applyAwarenessUpdate(awareness, bytes, origin))
    if (awareness.states.has(client) && !this.#stopped.signal.aborted) this.#expect(client, intervalMs)
  }

  /** The rule `newcomer`. */
  #scheduleAnswer(): void {
    this.#answer ??= setTimeout(() => {
      this.#answer = undefined
      void this.#announce(STATE)
    }, ANSWER_MS)
  }

  /**
   * Restarts a client's heartbeat timeout. One without heartbeats, as in earlier releases, is removed by y-protocols
   * after 30 s.
   */
  #expect(client: number, intervalMs: number | undefined): void {
    this.#forget(client)
    const overdue = (): void => {
      const timer = setTimeout(() => this.#remove([client]), GRACE_MS)
      this.#others.set(client, timer)
    }
    this.#others.set(client, intervalMs === undefined ? undefined : setTimeout(overdue, 2 * intervalMs))
  }

  #remove(clients: number[]): void {
    const { awareness, origin } = this.#options
    for (const client of clients) this.#forget(client)
    this.#callListeners(() => removeAwarenessStates(awareness, clients, origin))
  }

  #forget(client: number): void {
    clearTimeout(this.#others.get(client))
    this.#others.delete(client)
  }

  /** The rule `returning`: y-protocols keeps the clock of a removed client for ever, and would ignore its return. */
  #forgetAbsentClocks(): void {
    const { meta, states, clientID } = this.#options.awareness
    for (const client of meta.keys()) {
      if (!states.has(client) && client !== clientID) meta.delete(client)
    }
  }

  #callListeners(change: () => void): void {
    try {
      change()
    } catch (cause) {
      this.#options.report(listenerError('a listener of the awareness', cause))
    }
  }
}
