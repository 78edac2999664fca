/** Tracks the lease candidates and watchers of this node's callers, both embedded and remote. */

import { HearsayError, type Refusal } from '../core/errors.ts'
import type { Timers } from '../core/ports.ts'
import type { LeaseToken } from '../core/protocol/report.ts'
import type { Input, LeaseEvent, LeaseHandle, LeaseListener, ResumedLease } from '../core/protocol/step.ts'
import type { HostApi } from './host-api.ts'
import type { LeaseCall, WaitingCalls } from './waiting-calls.ts'

/** The maximum number of fencing tokens in a status report. */
const TOKENS_MAX = 100
/** The maximum number of candidates and watchers on one node. */
const CANDIDATES_MAX = 10_000

type Caller = Pick<LeaseCall, 'name' | 'listener' | 'client'> & { readonly resumes?: ResumedLease }

type Start = Pick<HostApi, 'isStarting' | 'afterStart' | 'notReady'>

export class Leases {
  readonly #step: (input: Input) => void
  readonly #timers: Timers
  readonly #refusal: () => HearsayError | undefined
  readonly #quorumTrouble: () => string | undefined
  readonly #refusalOfSave: (op: number, value: Uint8Array) => Refusal | undefined
  readonly #calls: WaitingCalls
  readonly #start: Start
  #isClosed = false

  constructor(
    calls: WaitingCalls,
    step: (input: Input) => void,
    timers: Timers,
    refusal: () => HearsayError | undefined,
    quorumTrouble: () => string | undefined,
    start: Start,
    refusalOfSave: (op: number, value: Uint8Array) => Refusal | undefined,
  ) {
    this.#refusalOfSave = refusalOfSave
    this.#start = start
    this.#quorumTrouble = quorumTrouble
    this.#calls = calls
    this.#step = step
    this.#timers = timers
    this.#refusal = refusal
  }

  /** Leases that callers of this node hold. */
  get heldCount(): number {
    return this.#calls.list('lease').filter(([, { token }]) => token !== undefined).length
  }

  /** The first leases that callers of this node hold, with their tokens. */
  get tokens(): readonly LeaseToken[] {
    const tokens: LeaseToken[] = []
    for (const [, { name, token, client }] of this.#calls.list('lease'))
      if (token !== undefined && tokens.length < TOKENS_MAX) tokens.push({ name, token, client })
    return tokens
  }

  /** Never calls the listener before it returns. */
  readonly compete = (name: string, leaseMs: number, listener: LeaseListener, client?: string): LeaseHandle =>
    this.#begin({ name, listener, client }, (op) => ({
      kind: 'compete',
      op,
      name,
      leaseMs,
      isRemote: client !== undefined,
    }))

  /** Renews a lease that the client already holds. Throws if this node cannot, so that the client tries another. */
  resume(name: string, leaseMs: number, resumes: ResumedLease, listener: LeaseListener, client: string): LeaseHandle {
    // `ERR_NOT_READY` would make the client drop its connection, on which it may await the end of its own `leave`.
    if (this.#isClosed) throw new HearsayError('ERR_NO_MAJORITY', leavingError().message)
    const refusal = this.#refusal() ?? this.#ownRefusal
    if (refusal !== undefined) throw refusal
    return this.#begin({ name, listener, client, resumes }, (op) => ({ kind: 'compete', op, name, leaseMs, resumes }))
  }

  /** Releases the lease of a client, wherever it was renewed. Throws `ERR_NOT_READY` if another node must do that. */
  release(name: string, attempt: number): void {
    if (this.#isClosed) throw leavingError()
    this.#step({ kind: 'releaseLease', name, attempt })
  }

  /** Reports to the listener which node holds the lease. */
  readonly watch = (name: string, listener: LeaseListener, client?: string): LeaseHandle =>
    this.#begin({ name, listener, client }, (op) => ({ kind: 'watchLease', op, name }))

  #begin({ name, listener, client, resumes }: Caller, input: (op: number) => Input): LeaseHandle {
    const call: LeaseCall = {
      kind: 'lease',
      listener,
      client,
      name,
      resumes,
      token: undefined,
      attempt: resumes?.attempt,
    }
    const op = this.#calls.add(call)
    const begin = (): void => {
      const refusal = this.#refusal() ?? this.#ownRefusal
      if (refusal !== undefined) this.tell(op, refusal)
      else if (this.#calls.kindOf(op) === 'lease') this.#step(input(op))
    }
    // A program may already have its embedded node while that waits for its seeds. The start ends inside a step.
    const stopWaiting = this.#start.isStarting ? this.#start.afterStart(() => this.#timers.afterTurn(begin)) : undefined
    if (stopWaiting === undefined) begin()
    const end = (kind: 'resign' | 'abandonLease'): undefined => {
      stopWaiting?.()
      if (this.#calls.remove('lease', op) !== undefined) this.#step({ kind, op })
      // The candidate has lost the lease, and has left the votes to its client.
      else if (kind === 'resign' && call.attempt !== undefined && !this.#isClosed) this.release(name, call.attempt)
    }
    const start = this.#start
    return {
      get trouble() {
        return start.isStarting ? start.notReady : undefined
      },
      resign: () => end('resign'),
      abandon: () => end('abandonLease'),
      save: (value): undefined => {
        if (this.#calls.kindOf(op) !== 'lease') return
        const refusal = this.#refusalOfSave(op, value)
        if (refusal !== undefined) throw new HearsayError(refusal.code, refusal.reason)
        this.#step({ kind: 'saveLease', op, value })
      },
    }
  }

  get #ownRefusal(): HearsayError | undefined {
    // Voters ignore a node that has left, so it could win a lease and be unable to release it.
    if (this.#isClosed) return leavingError()
    const isFull = this.#calls.counts.lease >= CANDIDATES_MAX
    return isFull ? new HearsayError('ERR_OVERLOADED', 'too many candidates wait at this node') : undefined
  }

  /** Passes an event to its caller after this turn. An error or the loss of the lease ends the call. */
  tell(op: number, event: LeaseEvent | HearsayError): void {
    const caller = this.#calls.get('lease', op)
    if (caller === undefined) return
    if (event instanceof Error || event.kind === 'lost') this.#calls.remove('lease', op)
    else if (event.kind === 'resumed') caller.token = caller.resumes?.token
    else if (event.kind === 'held') {
      caller.token = event.token
      caller.attempt = event.attempt
    }
    const isWaiting = !(event instanceof Error) && event.kind === 'waiting'
    const told = isWaiting ? { ...event, reason: this.#quorumTrouble() } : event
    this.#timers.afterTurn(() => caller.listener(told))
  }

  /**
   * Called at shutdown. Holders in this process are notified before their leases are released, so successors can start
   * immediately without an overlap. A remote client keeps its lease, and resumes it at another node.
   */
  close(error: HearsayError): void {
    this.#isClosed = true
    for (const [op, { listener, client, attempt }] of this.#calls.list('lease')) {
      this.#calls.remove('lease', op)
      if (client === undefined) listener(error)
      // The grant may still be on its way to the listener. Without it, the client would wait for its own votes to expire.
      else if (attempt !== undefined) this.#timers.afterTurn(() => listener(leavingError()))
      this.#step({ kind: attempt === undefined ? 'resign' : 'abandonLease', op })
    }
  }
}

function leavingError(): HearsayError {
  return new HearsayError('ERR_NOT_READY', 'this node is stopping or leaving the cluster')
}
