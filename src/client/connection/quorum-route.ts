/**
 * Chooses the node for agreed calls and lease candidates. That is the client's own node, its home, until a call there
 * finds no quorum. The route then tries the other known addresses in turn, each over a connection of its own, a detour.
 * Plain calls never leave home.
 *
 * Invariant: a call is repeated only after an error that proves that it has had no effect.
 */

import { HearsayError } from '../../core/errors.ts'
import { hasCommon } from '../../core/lifecycle/cluster-identity.ts'
import type { NodeHello } from '../../wire/client/messages.ts'
import { AGREE } from '../../wire/peer/hello-features.ts'
import type { CallOptions } from '../calls/call-options.ts'
import type { CallsOptions, PendingCalls } from './pending-calls.ts'
import type { ReconnectingLink } from './reconnecting-link.ts'

/** At this interval new calls return home, and detours without calls are closed, ms. */
export const RETURN_MS = 30_000
/** The pause before a call is repeated, in which a detour can connect, ms. */
const AGAIN_MS = 200
/** A call with less time left is not repeated, because its outcome could stay unknown, ms. */
const LEFT_MS_MIN = 800

/** The parts of a connection that the route uses. */
export interface Line {
  readonly link: ReconnectingLink
  readonly calls: PendingCalls
  readonly store: { close(): Promise<void> }
}

interface QuorumRouteOptions extends CallsOptions {
  readonly home: Line
  /** Connects to this address alone. Calls `changed` when it has connected, or has failed. */
  dial(url: string, changed: () => void): Line
}

export class QuorumRoute {
  readonly #options: QuorumRouteOptions
  /** By address, so there is at most one for each. */
  readonly #detours = new Map<string, Line>()
  /** `undefined`: home. */
  #current: Line | undefined
  /** The detour that is connecting. */
  #next: Line | undefined
  #cancelReturn: (() => void) | undefined
  #isClosed = false

  constructor(options: QuorumRouteOptions) {
    this.#options = options
  }

  /** Where a new call goes. */
  get calls(): PendingCalls {
    return (this.#current ?? this.#options.home).calls
  }

  /** Calls on detours without an answer. */
  get pending(): number {
    return [...this.#detours.values()].reduce((sum, { calls }) => sum + calls.pending, 0)
  }

  /** Makes an agreed call, and repeats it elsewhere while it finds no quorum and has time left. */
  async ask<T>(options: CallOptions, send: (calls: PendingCalls, options: CallOptions) => Promise<T>): Promise<T> {
    const { clock, timers, timeoutMs, home } = this.#options
    const deadlineMs = clock.monoMs() + (options.timeout ?? timeoutMs)
    let bounds = options
    for (;;) {
      const { calls } = this
      try {
        return await send(calls, bounds)
      } catch (error) {
        if (!(error instanceof HearsayError) || !this.#isDeadEnd(calls, error)) throw error
        this.failed(calls, error)
        const hasTime = deadlineMs - clock.monoMs() >= AGAIN_MS + LEFT_MS_MIN
        if (error.maybeApplied || !hasTime || home.link.addresses === 1) throw error
      }
      await new Promise<void>((resolve) => timers.after(AGAIN_MS, resolve))
      bounds = { signal: options.signal, timeout: Math.max(0, deadlineMs - clock.monoMs()) }
    }
  }

  /** Looks for the next node if the error shows that the present one cannot serve agreed calls. */
  failed(calls: PendingCalls, error: HearsayError): void {
    const isNews = calls === this.calls && this.#next === undefined
    if (isNews && this.#isDeadEnd(calls, error)) this.#tryBehind(this.#current?.link.url)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#cancelReturn?.()
    this.#current = undefined
    const detours = [...this.#detours.values()]
    this.#detours.clear()
    await Promise.all(detours.map(({ store }) => store.close()))
  }

  /** Home looks for another node by itself when its connection breaks. */
  #isDeadEnd(calls: PendingCalls, { code }: HearsayError): boolean {
    return code === 'ERR_NO_MAJORITY' || (code === 'ERR_UNREACHABLE' && calls !== this.#options.home.calls)
  }

  /** Goes to the address behind `former`, or to the first one. Behind the last one comes home. */
  #tryBehind(former: string | undefined): void {
    const { home, dial, timers } = this.#options
    const urls = home.link.urls.filter((url) => url !== home.link.url)
    const url = urls[former === undefined ? 0 : urls.indexOf(former) + 1]
    const open = url === undefined ? undefined : this.#detours.get(url)
    this.#next = undefined
    if (url === undefined || open !== undefined || this.#isClosed) {
      this.#current = open
      return
    }
    this.#next = dial(url, () => this.#changed(url))
    this.#detours.set(url, this.#next)
    this.#cancelReturn ??= timers.after(RETURN_MS, () => this.#returnHome())
  }

  #changed(url: string): void {
    const detour = this.#detours.get(url)
    if (detour === undefined) return
    const isUsable = isOtherMember(detour.link.node, this.#options.home.link.node)
    if (!isUsable) this.#drop(url, detour)
    if (detour !== this.#next) return
    this.#next = undefined
    if (isUsable) this.#current = detour
    else this.#tryBehind(url)
  }

  /** A detour does not connect again, since a node of another cluster may take its address. */
  #drop(url: string, detour: Line): void {
    this.#detours.delete(url)
    if (this.#current === detour) this.#current = undefined
    const why = `the connection broke: ${detour.link.lastReason}`
    detour.calls.failAll((maybeApplied) => new HearsayError('ERR_UNREACHABLE', why, { maybeApplied }))
    void detour.store.close()
  }

  #returnHome(): void {
    this.#current = undefined
    for (const [url, detour] of this.#detours) {
      // The holder of a lease always has a call under way.
      if (detour !== this.#next && detour.calls.pending === 0) this.#drop(url, detour)
    }
    const { timers } = this.#options
    this.#cancelReturn = this.#detours.size > 0 ? timers.after(RETURN_MS, () => this.#returnHome()) : undefined
  }
}

/** Whether `node` is another node of the cluster of `home`, and takes agreed calls. */
function isOtherMember(node: NodeHello | undefined, home: NodeHello | undefined): boolean {
  if (node === undefined || home === undefined || !node.features.includes(AGREE)) return false
  return node.name !== home.name && node.cluster === home.cluster && hasCommon(node.founders ?? [], home.founders ?? [])
}
