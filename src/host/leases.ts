/** The candidates of this node's callers: programs in this process, and clients. */

import { HearsayError } from '../core/errors.ts'
import type { Timers } from '../core/ports.ts'
import type { LeaseToken } from '../core/protocol/report.ts'
import type { Input, LeaseEvent, LeaseHandle, LeaseListener } from '../core/protocol/step.ts'

/** Neither the numbers of writes nor those of other operations come near. */
const FIRST_NUMBER: number = 2 ** 51
/** Tokens in a status. */
const TOKENS_MAX = 100
/** The most candidates of one node at a time. */
const CANDIDATES_MAX = 10_000

interface Caller {
  readonly listener: LeaseListener
  /** The host of a client, which news reaches late or not at all; `undefined`: a program in this process. */
  readonly client: string | undefined
  readonly name: string
  /** `undefined` until it holds the lease. */
  token: number | undefined
}

export class Leases {
  readonly #step: (input: Input) => void
  readonly #timers: Timers
  readonly #refusal: () => HearsayError | undefined
  readonly #callers = new Map<number, Caller>()
  #next = FIRST_NUMBER
  #isClosed = false

  constructor(step: (input: Input) => void, timers: Timers, refusal: () => HearsayError | undefined) {
    this.#step = step
    this.#timers = timers
    this.#refusal = refusal
  }

  /** Leases that callers of this node hold. */
  get heldCount(): number {
    let count = 0
    for (const { token } of this.#callers.values()) if (token !== undefined) count++
    return count
  }

  /** The first leases that callers of this node hold, with their tokens. */
  get tokens(): readonly LeaseToken[] {
    const tokens: LeaseToken[] = []
    for (const { name, token, client } of this.#callers.values())
      if (token !== undefined && tokens.length < TOKENS_MAX) tokens.push({ name, token, client })
    return tokens
  }

  /** Never calls the listener before it returns. */
  readonly compete = (name: string, leaseMs: number, listener: LeaseListener, client?: string): LeaseHandle =>
    this.#begin({ kind: 'compete', op: this.#next++, name, leaseMs }, listener, client)

  /** The listener hears which node holds the lease. */
  readonly watch = (name: string, listener: LeaseListener, client?: string): LeaseHandle =>
    this.#begin({ kind: 'watchLease', op: this.#next++, name }, listener, client)

  #begin(
    input: Extract<Input, { readonly kind: 'compete' | 'watchLease' }>,
    listener: LeaseListener,
    client: string | undefined,
  ): LeaseHandle {
    const { op, name } = input
    const refusal = this.#refusal() ?? this.#ownRefusal
    this.#callers.set(op, { listener, client, name, token: undefined })
    if (refusal !== undefined) this.tell(op, refusal)
    else this.#step(input)
    const end = (kind: 'resign' | 'abandonLease'): undefined => {
      if (this.#callers.delete(op)) this.#step({ kind, op })
    }
    return {
      resign: () => end('resign'),
      abandon: () => end('abandonLease'),
      save: (value): undefined => {
        if (this.#callers.has(op)) this.#step({ kind: 'saveLease', op, value })
      },
    }
  }

  get #ownRefusal(): HearsayError | undefined {
    // Voters do not listen to a node that has left, so it could win a lease and not release it.
    if (this.#isClosed) return new HearsayError('ERR_NOT_READY', 'this node is leaving the cluster')
    const isFull = this.#callers.size >= CANDIDATES_MAX
    return isFull ? new HearsayError('ERR_OVERLOADED', 'too many candidates wait at this node') : undefined
  }

  /** Returns whether a candidate has this number. */
  tell(op: number, event: LeaseEvent | HearsayError): boolean {
    const caller = this.#callers.get(op)
    if (caller === undefined) return false
    if (event instanceof Error || event.kind === 'lost') this.#callers.delete(op)
    else if (event.kind === 'held') caller.token = event.token
    this.#timers.afterTurn(() => caller.listener(event))
    return true
  }

  /**
   * The node stops. Each holder in this process hears of the end before the voters do, so that the next one begins at
   * once and not too early. A client keeps its lease until the time is over, and competes at another node.
   */
  close(error: HearsayError): void {
    this.#isClosed = true
    for (const [op, { listener, client, token }] of [...this.#callers]) {
      this.#callers.delete(op)
      if (client === undefined) listener(error)
      this.#step({ kind: client !== undefined && token !== undefined ? 'abandonLease' : 'resign', op })
    }
  }
}
