/**
 * One run of a process's `main`, with its own timers and links. Everything that can wake its code passes through here:
 * after a crash nothing does, and during a pause it waits, and later arrives in order.
 */

import type { Client } from '../../src/client/client.ts'
import { closeAtOnce } from '../../src/client/client-parts.ts'
import type { LinkEvents, Transport } from '../../src/core/ports.ts'
import type { Network } from '../network/network.ts'
import { inScope, type Scope } from '../time/scope.ts'

/** Schedules an event after which the program gets to run. Returns a function that cancels it. */
export type After = (ms: number, call: () => void) => () => void

type State = 'running' | 'paused' | 'crashed' | 'exited'

export class MainRun {
  /** The name of the process. */
  readonly name: string
  /** Its code runs in this scope, if time is simulated for it. */
  readonly scope: Scope | undefined
  readonly #network: Network
  readonly #after: After
  /** The name in the network → the client. */
  readonly #clients = new Map<string, Pick<Client, 'close'>>()
  readonly #observers = new Set<(state: State) => void>()
  #state: State = 'running'
  /** The events that a pause has held back. */
  #backlog: (() => void)[] = []
  #isDraining = false
  #releaseLinks: (() => void) | undefined

  constructor(name: string, network: Network, after: After, scopeOf: (run: MainRun) => Scope | undefined) {
    this.name = name
    this.#network = network
    this.#after = after
    this.scope = scopeOf(this)
  }

  get state(): State {
    return this.#state
  }

  get isOver(): boolean {
    return this.#state === 'crashed' || this.#state === 'exited'
  }

  /** Calls `changed` after each change of the state, until the returned function is called. */
  observe(changed: (state: State) => void): () => void {
    this.#observers.add(changed)
    return () => this.#observers.delete(changed)
  }

  adopt(place: string, client: Pick<Client, 'close'>): void {
    this.#clients.set(place, client)
    if (this.#state === 'paused') this.#holdLinks()
    if (this.#state === 'exited') void closeAtOnce(client)
  }

  /** A timer can still be cancelled while a pause holds it back. */
  after(ms: number, call: () => void): () => void {
    let isDue = true
    this.#after(ms, () => isDue && this.#deliver(() => isDue && call()))
    return () => {
      isDue = false
    }
  }

  /** Wraps `transport`. */
  linksOver(transport: Transport): Transport {
    return {
      dial: (address, events) => {
        const link = transport.dial(address, this.#delivering(events))
        if (this.#state === 'crashed') link.close('the process has crashed')
        return link
      },
    }
  }

  /** Calls code of the process now, when it resumes, or never. For causes other than its timers and links. */
  proceed(call: () => void): void {
    if (this.#state === 'paused') this.#backlog.push(call)
    else if (this.#state !== 'crashed') inScope(this.scope, call)
  }

  pause(): void {
    this.#holdLinks()
    this.#become('paused')
  }

  resume(): void {
    this.#releaseLinks?.()
    this.#become('running')
    this.#drain()
  }

  /** The frames in flight are lost, so a call that was just made may never reach its node. */
  crash(): void {
    this.#backlog = []
    this.#become('crashed')
    for (const place of this.#clients.keys())
      for (const node of this.#network.linkedTo(place)) this.#network.reset(place, node)
    this.#releaseLinks?.()
  }

  /** `main` has ended. The timers and links keep working, since the clients need them to say goodbye. */
  exit(): void {
    this.#become('exited')
    for (const client of this.#clients.values()) void closeAtOnce(client)
  }

  #become(state: State): void {
    this.#state = state
    for (const changed of [...this.#observers]) changed(state)
  }

  /** Holds both directions, so that a request which was just made arrives late, and nodes get no answer to their pings. */
  #holdLinks(): void {
    const places = new Set(this.#clients.keys())
    const release = this.#network.disturb({ between: (from, to) => places.has(from) || places.has(to), hold: true })
    this.#releaseLinks?.()
    this.#releaseLinks = release
  }

  #delivering(events: LinkEvents): LinkEvents {
    return {
      progressed: (next) => this.#deliver(() => events.progressed?.(next)),
      opened: () => this.#deliver(() => events.opened()),
      frame: (bytes) => this.#deliver(() => events.frame(bytes)),
      drained: () => this.#deliver(() => events.drained()),
      closed: (reason) => this.#deliver(() => events.closed(reason)),
    }
  }

  #deliver(event: () => void): void {
    if (this.#backlog.length > 0) this.#backlog.push(event)
    else this.proceed(event)
  }

  /** Delivers one event at a time, so that the promise callbacks of each run before the next, as in Node.js. */
  #drain(): void {
    if (this.#isDraining || this.#backlog.length === 0) return
    this.#isDraining = true
    this.#after(0, () => {
      this.#isDraining = false
      if (this.#state === 'paused') return
      inScope(this.scope, () => this.#backlog.shift()?.())
      this.#drain()
    })
  }
}
