/** Tracks the lease candidates and watchers of this node's callers, both embedded and remote. */

import { HearsayError } from '../core/errors.ts'
import type { Timers } from '../core/ports.ts'
import type { LeaseToken } from '../core/protocol/report.ts'
import type { Input, LeaseEvent, LeaseHandle, LeaseListener } from '../core/protocol/step.ts'
import type { WaitingCalls } from './waiting-calls.ts'

/** The maximum number of fencing tokens in a status report. */
const TOKENS_MAX = 100
/** The maximum number of candidates and watchers on one node. */
const CANDIDATES_MAX = 10_000

export class Leases {
  readonly #step: (input: Input) => void
  readonly #timers: Timers
  readonly #refusal: () => HearsayError | undefined
  readonly #quorumTrouble: () => string | undefined
  readonly #calls: WaitingCalls
  #isClosed = false

  constructor(
    calls: WaitingCalls,
    step: (input: Input) => void,
    timers: Timers,
    refusal: () => HearsayError | undefined,
    quorumTrouble: () => string | undefined,
  ) {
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
    this.#begin(name, listener, client, (op) => ({ kind: 'compete', op, name, leaseMs }))

  /** Reports to the listener which node holds the lease. */
  readonly watch = (name: string, listener: LeaseListener, client?: string): LeaseHandle =>
    this.#begin(name, listener, client, (op) => ({ kind: 'watchLease', op, name }))

  #begin(name: string, listener: LeaseListener, client: string | undefined, input: (op: number) => Input): LeaseHandle {
    const refusal = this.#refusal() ?? this.#ownRefusal
    const op = this.#calls.add({ kind: 'lease', listener, client, name, token: undefined })
    if (refusal !== undefined) this.tell(op, refusal)
    else this.#step(input(op))
    const end = (kind: 'resign' | 'abandonLease'): undefined => {
      const call = this.#calls.remove('lease', op)
      if (call !== undefined) this.#step({ kind, op })
    }
    return {
      resign: () => end('resign'),
      abandon: () => end('abandonLease'),
      save: (value): undefined => {
        if (this.#calls.kindOf(op) === 'lease') this.#step({ kind: 'saveLease', op, value })
      },
    }
  }

  get #ownRefusal(): HearsayError | undefined {
    // Voters ignore a node that has left, so it could win a lease and be unable to release it.
    if (this.#isClosed) return new HearsayError('ERR_NOT_READY', 'this node is leaving the cluster')
    const isFull = this.#calls.counts.lease >= CANDIDATES_MAX
    return isFull ? new HearsayError('ERR_OVERLOADED', 'too many candidates wait at this node') : undefined
  }

  /** Passes an event to its caller after this turn. An error or the loss of the lease ends the call. */
  tell(op: number, event: LeaseEvent | HearsayError): void {
    const caller = this.#calls.get('lease', op)
    if (caller === undefined) return
    if (event instanceof Error || event.kind === 'lost') this.#calls.remove('lease', op)
    else if (event.kind === 'held') caller.token = event.token
    const isWaiting = !(event instanceof Error) && event.kind === 'waiting'
    const told = isWaiting ? { ...event, reason: this.#quorumTrouble() } : event
    this.#timers.afterTurn(() => caller.listener(told))
  }

  /**
   * Called at shutdown. Holders in this process are notified before their leases are released, so successors can start
   * immediately without an overlap. A remote client keeps its lease until it expires, and competes through another
   * node.
   */
  close(error: HearsayError): void {
    this.#isClosed = true
    for (const [op, { listener, client, token }] of this.#calls.list('lease')) {
      this.#calls.remove('lease', op)
      if (client === undefined) listener(error)
      this.#step({ kind: client !== undefined && token !== undefined ? 'abandonLease' : 'resign', op })
    }
  }
}
