/**
 * A client's lease candidates, on the node that `quorum-route.ts` chooses. The client long-polls for events. It
 * measures the remaining lease time from when it sent each poll, so its deadline is never later than the node's. If it
 * loses its candidate, a holder resumes the lease at the same node or the next one. The lease ends at its deadline if that
 * fails, or when the client finds another cluster. `core/election/README.md` has the rules.
 */

import { GENERATION_MAX } from '../../core/election/base/election-ports.ts'
import { type ErrorCode, HearsayError } from '../../core/errors.ts'
import { hasCommon } from '../../core/lifecycle/cluster-identity.ts'
import type { OriginId } from '../../core/model/origin.ts'
import type { Clock, Timers } from '../../core/ports.ts'
import type { StateRange } from '../../core/protocol/election-message.ts'
import type { LeaseStatePage } from '../../core/protocol/report.ts'
import type { LeaseEvent, LeaseHandle, LeaseListener } from '../../core/protocol/step.ts'
import type { LeaseReport } from '../../wire/client/messages.ts'
import type { CallOptions } from '../calls/call-options.ts'
import type { LeaseSource } from '../leases/lease-source.ts'
import { onOtherCluster } from './lease-cluster.ts'
import { LeaseReleases } from './lease-releases.ts'
import type { PendingCalls } from './pending-calls.ts'
import type { QuorumRoute } from './quorum-route.ts'

/** The longest time for which a node keeps a poll open. */
const POLL_MS_MAX = 5_000
const ANSWER_MS = 5_000
/** Longer than a node spends trying to select voters. */
const VOTERS_MS = 10_000
/** How often a disconnected candidate checks for a connection. */
const CONNECTED_MS = 20
/** The delay before a candidate that has lost its node starts over, unless another node is connected sooner. */
const RETRY_MS = 300
/** A node that has had a candidate for less time may still be about to answer. */
const SILENT_MS_MIN = 450
/** After these errors of a request, the next poll fails too. */
const CANDIDATE_GONE: readonly ErrorCode[] = ['ERR_UNREACHABLE', 'ERR_NOT_READY', 'ERR_NOT_ALLOWED', 'ERR_LEASE_LOST']

type Held = Extract<LeaseEvent, { readonly kind: 'held' }>

/** What any node needs to renew or release a lease. */
interface Grant {
  readonly attempt: number
  readonly token: number
  readonly leaseMs: number
}

export class RemoteLeases implements LeaseSource {
  readonly clock: Clock
  readonly timers: Timers
  readonly route: QuorumRoute
  readonly releases: LeaseReleases
  readonly nodeName = (): string | undefined => this.route.homeLink.node?.name
  #lastId = 0

  constructor(route: QuorumRoute, clock: Clock, timers: Timers) {
    this.route = route
    this.clock = clock
    this.timers = timers
    this.releases = new LeaseReleases(route, clock, timers)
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

  async listStates(range: StateRange, options: CallOptions): Promise<LeaseStatePage> {
    const request = { kind: 'leaseStates', ...range } as const
    const { report } = await this.route.ask(options, (calls, bounds) => calls.ask(request, 'report', bounds))
    return report as LeaseStatePage
  }

  untilReleased(): Promise<void> {
    return this.releases.untilSent()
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
  /** Aborts with `#over`, and when the candidate leaves a silent node. */
  #polls = new AbortController()
  /** The connection to the candidate's node. It may change when the candidate starts over. */
  #calls: PendingCalls
  /** The candidate's id on that node. */
  #id: number
  /** The number of the latest report from the node. */
  #seen = 0
  /** Whether the node may know the candidate. */
  #hasPolled = false
  /** When the candidate began at its node, monotonic ms. */
  #beganMs = 0
  /** The nodes at which it has failed since it was last granted or resumed. At most one for each address. */
  readonly #triedNodes = new Set<string>()
  /** `resuming`: the caller holds the lease, but no candidate is known to renew it. */
  #phase: 'waiting' | 'holding' | 'resuming' = 'waiting'
  #grant: Grant | undefined
  /** The number of requests to resume the lease. */
  #generation = 0
  /** The deadline of the latest renewal, monotonic ms. */
  #deadlineMs = Number.NEGATIVE_INFINITY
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
    this.#over.signal.addEventListener('abort', () => this.#polls.abort())
    void this.#follow()
  }

  /** Polls for events until the lease ends. */
  async #follow(): Promise<void> {
    while (!this.#over.signal.aborted) {
      if (!this.#hasPolled) {
        this.#calls = this.#source.route.callsForLease()
        this.#beganMs = this.#source.clock.monoMs()
      }
      // Wait for the connection first, or that time would be deducted from the lease.
      if (this.#phase !== 'holding' && this.#calls.refusal === undefined && this.#calls.trouble !== undefined) {
        await this.#pause(CONNECTED_MS)
        continue
      }
      try {
        if (this.#grant !== undefined && !this.#hasPolled) await this.#resume(this.#grant)
        await this.#poll()
      } catch (error) {
        if (this.#over.signal.aborted) return
        const failure = this.#polls.signal.aborted ? silenceError() : (error as HearsayError)
        this.#failure = failure
        // A node that has only stalled still has the candidate. A new one would count twice, and lose its turn.
        if (failure.code === 'ERR_TIMEOUT' && this.#phase === 'waiting') continue
        // A holder has little time, so its first try does not wait.
        const mustWait = this.#phase !== 'holding'
        this.#fail(failure)
        if (mustWait) await this.#awaitRetry()
      }
    }
  }

  async #awaitRetry(): Promise<void> {
    const { route } = this.#source
    for (let waitedMs = 0; waitedMs < RETRY_MS && !this.#over.signal.aborted; waitedMs += CONNECTED_MS) {
      await this.#pause(CONNECTED_MS)
      const next = route.nodeOf(route.calls)?.name
      if (next !== undefined && this.#untriedCount > 0 && !this.#triedNodes.has(next)) return
    }
  }

  get #untriedCount(): number {
    return this.#source.route.homeLink.addresses - this.#triedNodes.size
  }

  seekQuorum(): boolean {
    const { route, clock } = this.#source
    const node = route.nodeOf(this.#calls)?.name
    if (node === undefined) return false
    const isAtNewNode = !this.#triedNodes.has(node)
    if (!isAtNewNode || clock.monoMs() - this.#beganMs < SILENT_MS_MIN) return this.#untriedCount > 0
    if (this.#untriedCount <= 1) return false
    void this.#withdraw()
    this.#polls.abort()
    return true
  }

  async #resume(grant: Grant): Promise<void> {
    this.#generation++
    const lease = { lease: this.#id, name: this.#request.name, ...grant, generation: this.#generation }
    await this.#calls.ask({ kind: 'resumeLease', ...lease }, 'done', { timeout: ANSWER_MS, signal: this.#over.signal })
    this.#seen = 1
  }

  resign(): Promise<void> | undefined {
    if (this.#grant !== undefined) return this.#release(this.#grant)
    // Without a connection, the node notices by itself that nobody renews the lease.
    const isGone = this.#over.signal.aborted || this.#calls.trouble !== undefined
    const told = isGone ? undefined : this.#withdraw()
    this.abandon()
    return told
  }

  /** If this fails, the node ends the candidate for lack of polls. */
  #withdraw(): Promise<void> {
    return this.#send({ kind: 'resignLease', lease: this.#id }).catch(() => {})
  }

  #release({ attempt, leaseMs }: Grant): Promise<void> | undefined {
    this.abandon()
    const release = { kind: 'releaseLease', lease: this.#id, name: this.#request.name, attempt } as const
    return this.#source.releases.send(release, leaseMs, this.#calls)
  }

  /** Stops polling, so the node lets the lease expire. */
  abandon(): void {
    this.#stopObserving()
    this.#over.abort()
  }

  async save(value: Uint8Array): Promise<void> {
    if (this.#over.signal.aborted)
      throw new HearsayError('ERR_LEASE_LOST', `the node that renewed ${this.#request.name} does not answer any more`)
    // The holder repeats the call when the lease has been resumed.
    if (this.#phase === 'resuming') return
    const lease = this.#id
    try {
      await this.#send({ kind: 'saveLease', lease, value })
    } catch (error) {
      const { code, maybeApplied } = error as HearsayError
      // If the request was sent, its event arrives unless a poll fails.
      const willSettle = maybeApplied || CANDIDATE_GONE.includes(code) || lease !== this.#id
      if (this.#grant === undefined || !willSettle) throw error
    }
  }

  get trouble(): HearsayError | undefined {
    return this.#failure ?? this.#calls.trouble
  }

  async #poll(): Promise<void> {
    const [clock, withinMs] = [this.#source.clock, this.#withinMs]
    const [sentMs, sentWallMs] = [clock.monoMs(), clock.wallMs()]
    const lease = { lease: this.#id, ...this.#request, seen: this.#seen }
    const question = { kind: 'compete', ...lease, withinMs: Math.floor(withinMs) } as const
    const options = { timeout: withinMs + ANSWER_MS, signal: this.#polls.signal }
    this.#hasPolled = true
    const askedNode = this.#source.route.nodeOf(this.#calls)
    const { report } = await this.#calls.ask(question, 'report', options)
    if (!Array.isArray(report)) throw new HearsayError('ERR_PROTOCOL', 'the node did not answer with a list')
    this.#failure = undefined
    // The connection may have closed right after its answer.
    const founders = (this.#source.route.nodeOf(this.#calls) ?? askedNode)?.founders ?? []
    if (this.#phase === 'resuming' && !hasCommon(founders, this.#founders))
      throw new HearsayError('ERR_LEASE_LOST', 'the node may belong to another cluster')
    this.#founders = founders
    // The monotonic clock may stop while the machine is suspended.
    const asleepMs = Math.max(0, clock.wallMs() - sentWallMs - (clock.monoMs() - sentMs))
    for (const one of report as readonly LeaseReport[])
      if (!this.#over.signal.aborted) this.#handleReport(one, sentMs - asleepMs)
  }

  #handleReport(report: LeaseReport, sentMs: number): void {
    this.#seen = report.number
    let event = eventOf(report, sentMs)
    if (event.kind === 'lost' && this.#phase === 'waiting')
      throw new HearsayError('ERR_LEASE_LOST', 'the lease was over too early')
    if (event.kind === 'held') this.#late = event
    if (this.#late !== undefined && (event.kind === 'held' || event.kind === 'renewed')) {
      if (event.deadlineMs <= this.#source.clock.monoMs()) return
      event = { ...this.#late, deadlineMs: event.deadlineMs }
      this.#granted(event)
    }
    if (event.kind === 'resumed') this.#hold()
    if ('deadlineMs' in event) this.#deadlineMs = event.deadlineMs
    if (event.kind === 'lost') this.#lost()
    this.#listener(event)
  }

  #granted({ attempt, token }: Held): void {
    const { leaseMs } = this.#request
    if (attempt !== undefined && leaseMs !== undefined) this.#grant = { attempt, token, leaseMs }
    this.#late = undefined
    this.#hold()
    this.#endWithCluster()
  }

  #hold(): void {
    this.#phase = 'holding'
    this.#triedNodes.clear()
  }

  /** Before its deadline, the caller is only now told to stop its work. The votes must then expire. */
  #lost(): void {
    if (this.#source.clock.monoMs() < this.#deadlineMs) this.#grant = undefined
    this.#over.abort()
  }

  #endWithCluster(): void {
    const { route, timers } = this.#source
    const text = `the lease ${this.#request.name} has ended, because the client has reached a cluster that did not grant it; the nodes may have restarted without their data`
    const end = (): void => this.#listener(new HearsayError('ERR_LEASE_LOST', text))
    // The holder may close the client, which must not happen in the middle of its handshake.
    this.#stopObserving = onOtherCluster(route.homeLink, this.#founders, () => timers.afterTurn(end))
  }

  /**
   * Handles a failed poll. A candidate that does not hold the lease starts over, unless the error is permanent. A holder
   * tries to resume the lease, until its caller ends it at the deadline.
   */
  #fail(failure: HearsayError): void {
    const { route } = this.#source
    const node = route.nodeOf(this.#calls)?.name
    if (node !== undefined && this.#untriedCount > 0) this.#triedNodes.add(node)
    route.failed(this.#calls, failure)
    const { code, retryable, maybeApplied } = failure
    const mayPassElsewhere = code === 'ERR_DISK_FAILED' && route.homeLink.addresses > 1
    const mayPass = retryable || maybeApplied || code === 'ERR_LEASE_LOST'
    const isRefused = code === 'ERR_OVERLOADED' || this.#calls.refusal !== undefined
    const isFinal = isRefused || !(mayPass || mayPassElsewhere)
    if (this.#grant !== undefined && this.#generation < GENERATION_MAX) this.#phase = 'resuming'
    else if (this.#phase !== 'waiting' || isFinal) this.#over.abort()
    if (isFinal && this.#phase === 'waiting') this.#listener(failure)
    this.#polls = new AbortController()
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

function silenceError(): HearsayError {
  return new HearsayError('ERR_NO_MAJORITY', 'too few voters have answered in time')
}

function eventOf(report: LeaseReport, sentMs: number): LeaseEvent {
  const { kind, token, leftMs, state, isDeleted, holder, isKept, isTaken, reason, code, message } = report
  const deadlineMs = sentMs + leftMs
  const value = state === undefined ? undefined : Uint8Array.fromBase64(state)
  switch (kind) {
    case 'error':
      throw new HearsayError(code, message)
    case 'held':
      return { kind, token, deadlineMs, state: value, isDeleted, attempt: report.attempt }
    case 'renewed':
      if (report.isResumed !== true) return { kind, deadlineMs }
      return { kind: 'resumed', deadlineMs, state: value, isDeleted, isInherited: report.isInherited === true }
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
