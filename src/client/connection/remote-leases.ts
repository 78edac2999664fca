/**
 * A client's lease candidates, on the node that `quorum-route.ts` chooses. The client long-polls for events. It
 * measures the remaining lease time from when it sent each poll, so its deadline is never later than the node's. If it
 * loses its node, the lease is no longer renewed, but stays valid until that deadline, or until the client finds
 * another cluster.
 */

import { HearsayError } from '../../core/errors.ts'
import type { OriginId } from '../../core/model/origin.ts'
import type { Clock, Timers } from '../../core/ports.ts'
import type { LeaseEvent, LeaseHandle, LeaseListener } from '../../core/protocol/step.ts'
import type { LeaseReport } from '../../wire/client/messages.ts'
import type { LeaseSource } from '../leases/lease-source.ts'
import { onOtherCluster } from './lease-cluster.ts'
import type { PendingCalls } from './pending-calls.ts'
import type { QuorumRoute } from './quorum-route.ts'

/** The longest time for which a node keeps a poll open. */
const POLL_MS_MAX = 5_000
const ANSWER_MS = 5_000
/** Longer than a node spends trying to select voters. */
const VOTERS_MS = 10_000
/** How often a disconnected candidate checks for a connection. */
const CONNECTED_MS = 20
/** The delay before a candidate that has lost its node starts over. */
const RETRY_MS = 300

type Held = Extract<LeaseEvent, { readonly kind: 'held' }>

export class RemoteLeases implements LeaseSource {
  readonly clock: Clock
  readonly timers: Timers
  readonly route: QuorumRoute
  readonly nodeName = (): string | undefined => this.route.homeLink.node?.name
  #lastId = 0

  constructor(route: QuorumRoute, clock: Clock, timers: Timers) {
    this.route = route
    this.clock = clock
    this.timers = timers
  }

  compete(name: string, leaseMs: number, listener: LeaseListener): LeaseHandle {
    return new RemoteLease({ name, leaseMs }, this, listener)
  }

  watch(name: string, listener: LeaseListener): LeaseHandle {
    return new RemoteLease({ name, leaseMs: undefined }, this, listener)
  }

  requestVoters(name: string): Promise<unknown> {
    return this.route.calls.ask({ kind: 'firstVoters', name }, 'done', { timeout: VOTERS_MS })
  }

  initialDelayEndMs(): number | undefined {
    return this.route.delay.initialDelayEndMs()
  }

  nextId(): number {
    return ++this.#lastId
  }
}

interface LeaseRequest {
  readonly name: string
  /** `undefined`: the caller only watches who holds the lease. */
  readonly leaseMs: number | undefined
}

/** A candidate or a watcher, with its polling loop. */
class RemoteLease implements LeaseHandle {
  readonly #request: LeaseRequest
  readonly #source: RemoteLeases
  readonly #listener: LeaseListener
  readonly #withinMs: number
  readonly #over = new AbortController()
  /** The connection to the candidate's node. It may change when the candidate starts over. */
  #calls: PendingCalls
  /** The candidate's id on that node. */
  #id: number
  /** The number of the latest report from the node. */
  #seen = 0
  /** Whether the node may know the candidate. */
  #hasPolled = false
  #isHeld = false
  /** Why the node did not answer the latest request. */
  #failure: HearsayError | undefined
  /** A grant that had expired by the time it arrived. It is reported with the next renewal. */
  #late: Held | undefined
  /** The founders of the cluster of the candidate's node. */
  #founders: readonly OriginId[] = []
  #stopObserving = (): void => {}

  constructor(request: LeaseRequest, source: RemoteLeases, listener: LeaseListener) {
    this.#request = request
    this.#source = source
    this.#listener = listener
    // The time that a poll stays open is deducted from the lease, so keep it short.
    this.#withinMs = request.leaseMs === undefined ? POLL_MS_MAX : Math.min(POLL_MS_MAX, request.leaseMs / 10)
    this.#id = source.nextId()
    this.#calls = source.route.calls
    void this.#follow()
  }

  /** Polls for events until the lease ends. */
  async #follow(): Promise<void> {
    while (!this.#over.signal.aborted) {
      if (!this.#hasPolled) this.#calls = this.#source.route.callsForLease()
      // Wait for the connection first, or that time would be deducted from the lease.
      if (!this.#isHeld && this.#calls.refusal === undefined && this.#calls.trouble !== undefined) {
        await this.#pause(CONNECTED_MS)
        continue
      }
      try {
        await this.#poll()
      } catch (error) {
        if (this.#over.signal.aborted) return
        this.#fail(error as HearsayError)
        await this.#pause(RETRY_MS)
      }
    }
  }

  resign(): Promise<void> | undefined {
    // Without a connection, the node notices by itself that nobody renews the lease.
    const isGone = this.#over.signal.aborted || this.#calls.trouble !== undefined
    const told = isGone ? undefined : this.#send({ kind: 'resignLease', lease: this.#id }).catch(() => {})
    this.abandon()
    return told
  }

  /** Stops polling, so the node lets the lease expire. */
  abandon(): void {
    this.#stopObserving()
    this.#over.abort()
  }

  async save(value: Uint8Array): Promise<void> {
    if (this.#over.signal.aborted)
      throw new HearsayError('ERR_LEASE_LOST', `the node that renewed ${this.#request.name} does not answer any more`)
    await this.#send({ kind: 'saveLease', lease: this.#id, value })
  }

  get trouble(): HearsayError | undefined {
    return this.#failure ?? this.#calls.trouble
  }

  async #poll(): Promise<void> {
    const [clock, withinMs] = [this.#source.clock, this.#withinMs]
    const [sentMs, sentWallMs] = [clock.monoMs(), clock.wallMs()]
    const lease = { lease: this.#id, ...this.#request, seen: this.#seen }
    const question = { kind: 'compete', ...lease, withinMs: Math.floor(withinMs) } as const
    const options = { timeout: withinMs + ANSWER_MS, signal: this.#over.signal }
    this.#hasPolled = true
    const askedNode = this.#source.route.nodeOf(this.#calls)
    const { report } = await this.#calls.ask(question, 'report', options)
    if (!Array.isArray(report)) throw new HearsayError('ERR_PROTOCOL', 'the node did not answer with a list')
    this.#failure = undefined
    // The connection may have closed right after its answer.
    this.#founders = (this.#source.route.nodeOf(this.#calls) ?? askedNode)?.founders ?? []
    // The monotonic clock may stop while the machine is suspended.
    const asleepMs = Math.max(0, clock.wallMs() - sentWallMs - (clock.monoMs() - sentMs))
    for (const one of report as readonly LeaseReport[])
      if (!this.#over.signal.aborted) this.#handleReport(one, sentMs - asleepMs)
  }

  #handleReport(report: LeaseReport, sentMs: number): void {
    this.#seen = report.number
    let event = eventOf(report, sentMs)
    if (event.kind === 'lost' && !this.#isHeld) throw new HearsayError('ERR_LEASE_LOST', 'the lease was over too early')
    if (event.kind === 'held') this.#late = event
    if (this.#late !== undefined && (event.kind === 'held' || event.kind === 'renewed')) {
      if (event.deadlineMs <= this.#source.clock.monoMs()) return
      event = { ...this.#late, deadlineMs: event.deadlineMs }
      this.#late = undefined
      this.#isHeld = true
      this.#endWithCluster()
    }
    if (event.kind === 'lost') this.#over.abort()
    this.#listener(event)
  }

  #endWithCluster(): void {
    const { route, timers } = this.#source
    const text = `the lease ${this.#request.name} has ended, because the client has reached a cluster that did not grant it; the nodes may have restarted without their data`
    const end = (): void => this.#listener(new HearsayError('ERR_LEASE_LOST', text))
    // The holder may close the client, which must not happen in the middle of its handshake.
    this.#stopObserving = onOtherCluster(route.homeLink, this.#founders, () => timers.afterTurn(end))
  }

  /** Handles a failed poll. A candidate that does not hold the lease starts over, unless the error is permanent. */
  #fail(failure: HearsayError): void {
    this.#failure = failure
    this.#source.route.failed(this.#calls, failure)
    const { code, retryable, maybeApplied } = failure
    const mayPass = retryable || maybeApplied || code === 'ERR_LEASE_LOST'
    const isFinal = !mayPass || code === 'ERR_OVERLOADED' || this.#calls.refusal !== undefined
    if (this.#isHeld || isFinal) this.#over.abort()
    if (isFinal && !this.#isHeld) this.#listener(failure)
    this.#id = this.#source.nextId()
    this.#seen = 0
    this.#hasPolled = false
    this.#late = undefined
  }

  async #send(body: Parameters<PendingCalls['ask']>[0]): Promise<void> {
    await this.#calls.ask(body, 'done', { timeout: ANSWER_MS })
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.#source.timers.after(ms, resolve))
  }
}

function eventOf(report: LeaseReport, sentMs: number): LeaseEvent {
  const { kind, token, leftMs, state, holder, isKept, isTaken, reason, code, message } = report
  const deadlineMs = sentMs + leftMs
  const value = state === undefined ? undefined : fromBase64(state)
  switch (kind) {
    case 'error':
      throw new HearsayError(code, message)
    case 'held':
      return { kind, token, deadlineMs, state: value }
    case 'renewed':
      return { kind, deadlineMs }
    case 'waiting':
      return { kind, holder: holder || undefined, isKept: isKept === true, isTaken, reason }
    case 'leader':
      return { kind, holder: holder || undefined, token: token || undefined }
    case 'saved':
      return { kind, value }
    case 'lost':
      return { kind }
  }
}

export function fromBase64(text: string): Uint8Array {
  return Uint8Array.from(atob(text), (char) => char.charCodeAt(0))
}
