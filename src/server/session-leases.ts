/**
 * The lease candidates of one client, which long-polls for their events. If it stops polling, the node stops renewing
 * its leases, but does not release them early, because the client may still rely on them, or resume them at any node.
 */

import { CONFIGURATION_LEASE, LEASE_MS_MIN } from '../core/election/base/election-ports.ts'
import { HearsayError, invalidArgument } from '../core/errors.ts'
import { MOVE_AFTER_MS } from '../core/model/write-request.ts'
import type { Clock, Timers } from '../core/ports.ts'
import type { LeaseEvent, LeaseHandle, LeaseListener } from '../core/protocol/step.ts'
import type { HostApi } from '../host/host-api.ts'
import type { LeaseReport, Reply, Request } from '../wire/client/messages.ts'

/** A client that has not polled for this fraction of the lease time may be paused or gone. */
const SILENT_SHARE = 1 / 3
/** The maximum number of candidates per session. */
const LEASES_MAX = 256
/** The maximum number of events that are kept until the client polls for them. */
const EVENTS_MAX = 32

type RequestOf<Kind> = Extract<Request, { readonly kind: Kind }>

interface Candidate {
  readonly name: string
  readonly handle: LeaseHandle
  /** The events that the client has not confirmed yet. Each may contain a saved state. */
  events: { readonly number: number; readonly event: LeaseEvent | HearsayError }[]
  eventCount: number
  readonly leaseMs: number
  /** Monotonic ms. */
  readonly beganMs: number
  /** `holding` once the client has been told that this candidate has the lease. */
  phase: 'waiting' | 'resuming' | 'holding'
  /** Set once the client knows it. */
  attempt: number | undefined
  /** Cancels the wait for an event, or for the next poll. */
  cancelWait(): void
  /** The poll that is waiting for an event. */
  asked: { readonly id: number; readonly seen: number } | undefined
}

interface SessionLeasesOptions {
  readonly api: Pick<HostApi, 'leases' | 'quorumTrouble'>
  /** The host of the client. */
  readonly client: string
  readonly clock: Pick<Clock, 'monoMs'>
  readonly timers: Pick<Timers, 'after'>
  reply(reply: Reply): void
}

export class SessionLeases {
  readonly #options: SessionLeasesOptions
  readonly #candidates = new Map<number, Candidate>()

  constructor(options: SessionLeasesOptions) {
    this.#options = options
  }

  get size(): number {
    return this.#candidates.size
  }

  compete({ id, lease, name, leaseMs, seen, withinMs }: RequestOf<'compete'>, canMove: boolean): void {
    let candidate = this.#candidates.get(lease)
    if (canMove && candidate !== undefined) this.#endWithoutQuorum(lease, candidate)
    if (candidate === undefined) {
      if (seen > 0) throw new HearsayError('ERR_LEASE_LOST', 'this node knows no such candidate')
      const { api, client } = this.#options
      // The caller may have less time than `MOVE_AFTER_MS`, and has no place in a queue to lose yet.
      const trouble = canMove && leaseMs !== undefined ? api.quorumTrouble() : undefined
      if (trouble !== undefined) throw new HearsayError('ERR_NO_MAJORITY', trouble)
      candidate = this.#add(lease, name, leaseMs ?? LEASE_MS_MIN, (listener) =>
        leaseMs === undefined
          ? api.leases.watch(name, listener, client)
          : api.leases.compete(name, leaseMs, listener, client),
      )
    }
    candidate.cancelWait()
    candidate.cancelWait = this.#options.timers.after(withinMs, () => this.#answer(lease, true))
    candidate.asked = { id, seen }
    candidate.events = candidate.events.filter(({ number }) => number > seen)
    this.#answer(lease, false)
  }

  resume({ lease, name, leaseMs, attempt, token, generation }: RequestOf<'resumeLease'>): void {
    checkName(name)
    if (leaseMs === undefined) throw invalidArgument('a resumed lease needs its lease time')
    if (this.#candidates.has(lease)) throw invalidArgument('a resumed lease needs an unused id')
    const { api, client } = this.#options
    // After a stall, a client resumes on the same connection. Each of its leases must count only once towards the limit.
    for (const [id, former] of this.#candidates)
      if (former.name === name && former.attempt === attempt) this.#end(id, false)
    const resumed = { attempt, token, generation }
    const candidate = this.#add(lease, name, leaseMs, (listener) =>
      api.leases.resume(name, leaseMs, resumed, listener, client),
    )
    candidate.phase = 'resuming'
    candidate.attempt = attempt
    // Its polls begin with `seen` 1, so that none of them can start a new candidate.
    candidate.eventCount = 1
    this.#awaitPoll(lease, candidate)
  }

  #add(lease: number, name: string, leaseMs: number, begin: (listener: LeaseListener) => LeaseHandle): Candidate {
    if (this.#candidates.size >= LEASES_MAX)
      throw new HearsayError('ERR_OVERLOADED', `a client competes for at most ${LEASES_MAX} leases at one time`)
    const candidate: Candidate = {
      name,
      handle: begin((event) => this.#heard(lease, event)),
      events: [],
      eventCount: 0,
      leaseMs,
      beganMs: this.#options.clock.monoMs(),
      phase: 'waiting',
      attempt: undefined,
      cancelWait: () => {},
      asked: undefined,
    }
    this.#candidates.set(lease, candidate)
    return candidate
  }

  #awaitPoll(lease: number, candidate: Candidate): void {
    candidate.cancelWait = this.#options.timers.after(candidate.leaseMs * SILENT_SHARE, () => this.#end(lease, false))
  }

  /** Throws if the candidate has no lease and cannot get one here. Its client then tries another node. */
  #endWithoutQuorum(lease: number, { phase, beganMs }: Candidate): void {
    const { api, clock } = this.#options
    const trouble = phase === 'holding' || clock.monoMs() - beganMs < MOVE_AFTER_MS ? undefined : api.quorumTrouble()
    if (trouble === undefined) return
    this.#end(lease, false)
    throw new HearsayError('ERR_NO_MAJORITY', trouble)
  }

  save(lease: number, value: Uint8Array): void {
    const candidate = this.#candidates.get(lease)
    if (candidate === undefined) throw new HearsayError('ERR_LEASE_LOST', 'this node knows no such candidate')
    void candidate.handle.save(value)
  }

  resign(lease: number): void {
    this.#end(lease, true)
  }

  release({ lease, name, attempt }: RequestOf<'releaseLease'>): void {
    checkName(name)
    // A wrong id must not release another lease of this client.
    if (this.#candidates.get(lease)?.name === name) this.#end(lease, true)
    this.#options.api.leases.release(name, attempt)
  }

  close(): void {
    for (const lease of [...this.#candidates.keys()]) this.#end(lease, false)
  }

  /** Unless the client has resigned, it may rely on a granted lease until it expires. */
  #end(lease: number, hasResigned: boolean): void {
    const candidate = this.#candidates.get(lease)
    if (candidate === undefined) return
    if (candidate.phase !== 'waiting' && !hasResigned) candidate.handle.abandon()
    else void candidate.handle.resign()
    candidate.cancelWait()
    this.#candidates.delete(lease)
  }

  #heard(lease: number, event: LeaseEvent | HearsayError): void {
    const candidate = this.#candidates.get(lease)
    if (candidate === undefined) return
    candidate.eventCount++
    candidate.events.push({ number: candidate.eventCount, event })
    if (candidate.events.length > EVENTS_MAX) candidate.events.shift()
    this.#answer(lease, false)
  }

  #answer(lease: number, isLate: boolean): void {
    const candidate = this.#candidates.get(lease)
    const { asked } = candidate ?? {}
    if (candidate === undefined || asked === undefined) return
    const news = candidate.events.filter(({ number }) => number > asked.seen)
    if (news.length === 0 && !isLate) return
    candidate.cancelWait()
    candidate.asked = undefined
    if (news.some(({ event }) => isGrant(event))) candidate.phase = 'holding'
    this.#awaitPoll(lease, candidate)
    const nowMs = this.#options.clock.monoMs()
    const report = news.map(({ number, event }) => reportOf(number, event, nowMs))
    candidate.attempt ??= report.find(({ kind }) => kind === 'held')?.attempt
    this.#options.reply({ kind: 'report', id: asked.id, report })
  }
}

function checkName(name: string): void {
  if (name === CONFIGURATION_LEASE) throw invalidArgument(`the voters use the lease ${name} themselves`)
}

function isGrant(event: LeaseEvent | HearsayError): boolean {
  return !(event instanceof HearsayError) && (event.kind === 'held' || event.kind === 'resumed')
}

function reportOf(number: number, event: LeaseEvent | HearsayError, nowMs: number): Partial<LeaseReport> {
  if (event instanceof HearsayError) return { number, kind: 'error', code: event.code, message: event.message }
  const { kind } = event
  if (kind === 'waiting')
    return {
      number,
      kind,
      holder: event.holder ?? '',
      isKept: event.isKept,
      isTaken: event.isTaken,
      reason: event.reason,
    }
  if (kind === 'leader') return { number, kind, holder: event.holder ?? '', token: event.token ?? 0 }
  if (kind === 'lost') return { number, kind }
  if (kind === 'saved') return { number, kind, state: event.value?.toBase64() }
  const leftMs = Math.max(0, Math.floor(event.deadlineMs - nowMs))
  if (kind === 'renewed') return { number, kind, leftMs }
  const state = event.state?.toBase64()
  const { isDeleted } = event
  if (kind === 'resumed')
    return { number, kind: 'renewed', leftMs, isResumed: true, state, isDeleted, isInherited: event.isInherited }
  return { number, kind, leftMs, token: event.token, state, isDeleted, attempt: event.attempt }
}
