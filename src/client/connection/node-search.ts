/**
 * One search for a node, from the start of a client or the loss of a connection until a hello is accepted. It owns the
 * dials and their token, and nothing of it remains after `end`.
 *
 * Dials overlap, as in Happy Eyeballs (RFC 8305): after a short head start the client also dials the next address. The
 * first acceptable hello wins, and the other dials are closed. They have carried only a hello, so no call is sent twice.
 *
 * An address that has failed in this search, or whose node the client has left, never joins a dial in progress. It
 * waits until all dials have ended, and then for the backoff. So the client dials one address at a time during an
 * outage, and a node that answers quickly but cannot serve does not win against a slower, healthy one.
 *
 * A dial that is still making progress at its timeout is *overdue*. It continues, but no other dial waits for it.
 */

import type { Rng } from '../../core/model/rng.ts'
import type { Clock, DialStep, Link, Timers } from '../../core/ports.ts'
import { CONNECT_TIMEOUT_MS, type DialBackoff, PAUSE_MS_MIN } from './dial-backoff.ts'
import type { NodeAddresses } from './node-addresses.ts'

/** How long after a dial the next untried address is dialled too. */
export const HEAD_START_MS = 250
/** The maximum number of dials that are not overdue. Once it is reached, further addresses wait for all of them. */
export const DIALS_MAX = 3
/**
 * An idle device reconnects after a random delay of up to this long. Otherwise all devices of a node that stops would
 * arrive at the next node together.
 */
const REST_MS = 10_000
/** How long failed dials reuse a token that no node has checked, so that an outage does not flood the token service. */
const UNUSED_TOKEN_MS = 60_000
/**
 * The head start passes in this many timers. A timer fires once however long the process was busy, so the dial gets
 * several turns of the event loop before its competitors begin.
 */
const HEAD_START_STEPS = 5
const NO_TOKEN = 'the token function returned no token'

/** The argument `token` of `connect`. */
export type TokenSource = string | (() => string | Promise<string>)

export interface SearchOptions {
  /** Before the first connection, an unreachable address counts as one that has refused. */
  readonly failFast: boolean
  /** Dials one address at a time. For the clients of simulated plans, which must stay with their planned nodes. */
  readonly isSequential?: boolean
  /** Sent to nodes that read tokens. A function is called before every connection, but not for every failed dial. */
  readonly token?: TokenSource | undefined
  /** The token only proves the secret, which a link to a `ws://` address does by itself. */
  readonly isTokenOnlyForWss?: boolean
  readonly timers: Timers
  readonly clock: Clock
  readonly rng: Rng
}

interface SearchOwner {
  readonly addresses: NodeAddresses
  readonly backoff: DialBackoff
  connect(dial: Dial): Link
  /** Ends a dial that has got no token or no hello in time. */
  drop(dial: Dial, reason: string): void
  /** Whether the client currently needs no connection. */
  mayRest(): boolean
}

/** One attempt to connect to an address. If it wins, it carries the connection until that ends. */
export interface Dial {
  readonly url: string
  /** `undefined` while the dial waits for its token. */
  link?: Link
  token?: string | undefined
  /** The current step and the monotonic time at which it began; `undefined` until the dial makes progress. */
  step?: { readonly kind: DialStep; readonly sinceMs: number }
  isOverdue?: boolean
  cancelTimeout(): void
}

export class NodeSearch {
  readonly kind = 'connecting'
  /** The address of the latest dial, or else of the lost connection. */
  url: string
  readonly #options: SearchOptions
  readonly #owner: SearchOwner
  /** The dials in progress, by address. */
  readonly #dials = new Map<string, Dial>()
  /** The token function's latest result, kept until a node refuses it. `untilMs` is a monotonic time. */
  #unusedToken: { readonly text: string; readonly untilMs: number } | undefined
  /** The monotonic time until which an idle client postpones the search. */
  #restsUntilMs = 0
  #cancelNextDial: () => void = () => {}
  /** The address that no other dial joins until its own is overdue. */
  #aloneUrl: string | undefined
  #isOver = false

  constructor(url: string, options: SearchOptions, owner: SearchOwner) {
    this.url = url
    this.#options = options
    this.#owner = owner
  }

  get latestDial(): Dial | undefined {
    return this.#dials.get(this.url)
  }

  /** When any of the dials last made progress, monotonic ms. */
  get progressMs(): number {
    return Math.max(...[...this.#dials.values()].map((dial) => this.#progressMsOf(dial)))
  }

  /** A lookup counts as progress while it lasts, because the transport limits it. */
  #progressMsOf({ step }: Dial): number {
    return step?.kind === 'lookup' ? this.#options.clock.monoMs() : (step?.sinceMs ?? Number.NEGATIVE_INFINITY)
  }

  /** The number of dials for which others wait. */
  get #awaitedCount(): number {
    return [...this.#dials.values()].filter(({ isOverdue }) => isOverdue !== true).length
  }

  has(dial: Dial): boolean {
    return dial === this.#dials.get(dial.url)
  }

  dial(url: string = this.#owner.addresses.next()): void {
    const { token, timers, clock } = this.#options
    if (this.#dials.has(url)) {
      this.#skip(url)
      return
    }
    const dial = this.#addDial(url)
    const unused = this.#unusedToken
    if (typeof token !== 'function') this.#open(dial, token)
    else if (unused !== undefined && clock.monoMs() < unused.untilMs) this.#open(dial, unused.text)
    else {
      dial.cancelTimeout = timers.after(CONNECT_TIMEOUT_MS, () => this.#owner.drop(dial, NO_TOKEN))
      void this.#openWith(dial, token)
    }
  }

  dialAlone(url: string): void {
    this.#cancelNextDial()
    this.#aloneUrl = url
    this.dial(url)
  }

  /** Without a `url`, an idle client also waits for the end of its rest, unless it needs the connection sooner. */
  dialAfter(pauseMs: number, url?: string): void {
    if (this.#isOver) return
    const { clock, timers } = this.#options
    this.#cancelNextDial()
    this.#cancelNextDial = timers.after(pauseMs, () => {
      const isResting = url === undefined && clock.monoMs() < this.#restsUntilMs && this.#owner.mayRest()
      if (isResting) this.dialAfter(PAUSE_MS_MIN)
      else this.dial(url)
    })
  }

  rest(): void {
    this.#restsUntilMs = this.#options.clock.monoMs() + this.#options.rng() * REST_MS
  }

  discardToken(): void {
    this.#unusedToken = undefined
  }

  failed(dial: Dial, reason: string): void {
    this.#dials.delete(dial.url)
    this.#aloneUrl = undefined
    dial.cancelTimeout()
    const pauseMs = this.#owner.backoff.pauseMsAfter(reason === NO_TOKEN ? 'token' : 'dial')
    if (this.#awaitedCount === 0) this.dialAfter(pauseMs)
  }

  /** Closes all dials except `kept`, which passes to the caller. */
  end(reason: string, kept: Dial | undefined): void {
    const dials = [...this.#dials.values()]
    this.#isOver = true
    this.#cancelNextDial()
    this.#dials.clear()
    for (const dial of dials) {
      dial.cancelTimeout()
      if (dial !== kept) dial.link?.close(reason)
    }
  }

  /** Gives the turn of an overdue dial to the next address. */
  #skip(url: string): void {
    this.#owner.addresses.continueAfter(url)
    if (this.#awaitedCount === 0) this.dialAfter(PAUSE_MS_MIN)
  }

  #dialAnother(): void {
    const url = this.#owner.addresses.untried.find((one) => !this.#dials.has(one))
    if (url !== undefined && this.#awaitedCount < DIALS_MAX) this.dial(url)
  }

  #addDial(url: string): Dial {
    const dial = { url, cancelTimeout: () => {} }
    this.#dials.set(url, dial)
    this.url = url
    return dial
  }

  /** A token that arrives after its dial has timed out is used for a later dial. */
  async #openWith(dial: Dial, token: Exclude<TokenSource, string>): Promise<void> {
    let text: unknown
    try {
      text = await token()
    } catch {
      // The error is not reported, because it might contain the token.
    }
    if (this.#isOver) return
    if (typeof text !== 'string') {
      if (this.has(dial) && dial.link === undefined) this.#owner.drop(dial, NO_TOKEN)
      return
    }
    const { clock, failFast } = this.#options
    // With `failFast` a refusal is final, so the token must be fresh.
    if (!failFast) this.#unusedToken = { text, untilMs: clock.monoMs() + UNUSED_TOKEN_MS }
    if (this.#dials.size === 0) this.#addDial(this.url)
    const waiting = [...this.#dials.values()].find(({ link }) => link === undefined)
    if (waiting !== undefined) this.#open(waiting, text)
  }

  #open(dial: Dial, token: string | undefined): void {
    const { timers } = this.#options
    const { backoff } = this.#owner
    dial.token = token
    dial.cancelTimeout()
    this.#cancelNextDial()
    dial.link = this.#owner.connect(dial)
    const timeoutMs = this.#dials.size > 1 ? CONNECT_TIMEOUT_MS : backoff.timeoutMs
    dial.cancelTimeout = afterHeadStart(timers, timeoutMs - HEAD_START_MS, () => this.#checkProgress(dial, timeoutMs))
    if (!this.#isAlone(dial)) this.#cancelNextDial = afterHeadStart(timers, 0, () => this.#dialAnother())
  }

  #isAlone({ url }: Dial): boolean {
    return this.#options.isSequential === true || url === this.#aloneUrl
  }

  #checkProgress(dial: Dial, timeoutMs: number): void {
    const { clock, timers } = this.#options
    const { addresses, backoff } = this.#owner
    const leftMs = this.#progressMsOf(dial) + CONNECT_TIMEOUT_MS - clock.monoMs()
    addresses.timedOut(dial.url)
    // The machine of a frozen node accepts the connection immediately, which earns it no more time.
    if (leftMs <= HEAD_START_MS) {
      backoff.timedOut(timeoutMs)
      this.#owner.drop(dial, `no hello in ${timeoutMs} ms`)
      return
    }
    dial.cancelTimeout = timers.after(leftMs, () => this.#checkProgress(dial, timeoutMs))
    if (dial.isOverdue === true || this.#options.isSequential === true) return
    dial.isOverdue = true
    this.#skip(dial.url)
  }
}

/** Calls back `moreMs` after the head start. Returns a function that cancels the call. */
function afterHeadStart(timers: Timers, moreMs: number, call: () => void): () => void {
  let cancel: () => void
  const wait = (stepsLeft: number): void => {
    const stepMs = HEAD_START_MS / HEAD_START_STEPS
    if (stepsLeft > 1) cancel = timers.after(stepMs, () => wait(stepsLeft - 1))
    else cancel = timers.after(stepMs + moreMs, call)
  }
  wait(HEAD_START_STEPS)
  return () => cancel()
}
