/**
 * The table of calls that wait for an answer from the replica. It assigns each call the id `op`, which the input and
 * the resulting effects carry. Writes that wait only for the log are too frequent for a map, and use the ring of
 * `waiting-writes.ts` instead.
 */

import type { LeaseListener, ResumedLease } from '../core/protocol/step.ts'
import type { OperationDone } from './host-api.ts'
import type { WaitingWrite } from './waiting-writes.ts'

/** Lower ids are left to the ring, and to the calls that the replica starts itself. */
const FIRST_ID: number = 2 ** 51

/** A write that waits for other members. It may wait long, so in the ring it would pin the slots of all later writes. */
interface WriteCall {
  readonly kind: 'write'
  readonly write: WaitingWrite
  /** The size of an agreed write, which is in no log while it waits; 0 for other writes. */
  readonly agreedBytes: number
}

/** An operator command, an agreed read, or a wait until the node has certain writes. */
interface OperationCall {
  readonly kind: 'operation'
  readonly done: OperationDone<unknown>
}

/** A candidate for a lease, or a watcher of one. */
export interface LeaseCall {
  readonly kind: 'lease'
  readonly listener: LeaseListener
  /** The host of a remote client, which may receive events late or never; `undefined` for a caller in this process. */
  readonly client: string | undefined
  readonly name: string
  /** `undefined` until the caller holds the lease. */
  token: number | undefined
  /** Set once a remote client may know it. Only that client releases the lease then. */
  attempt: number | undefined
  readonly resumes: ResumedLease | undefined
}

type WaitingCall = WriteCall | OperationCall | LeaseCall
type CallKind = WaitingCall['kind']
type CallOf<Kind extends CallKind> = Extract<WaitingCall, { readonly kind: Kind }>

export class WaitingCalls {
  readonly #calls = new Map<number, WaitingCall>()
  readonly #counts: Record<CallKind, number> = { write: 0, operation: 0, lease: 0 }
  /** Each kind has its own maximum, which its owner checks before it adds a call. */
  readonly counts: Readonly<Record<CallKind, number>> = this.#counts
  #nextId = FIRST_ID

  /** Returns the id of the call. */
  add(call: WaitingCall): number {
    this.#calls.set(this.#nextId, call)
    this.#counts[call.kind]++
    return this.#nextId++
  }

  /** `undefined` for a write in the ring, and for a call that has been answered. */
  kindOf(op: number): CallKind | undefined {
    return this.#calls.get(op)?.kind
  }

  get<Kind extends CallKind>(kind: Kind, op: number): CallOf<Kind> | undefined {
    const call = this.#calls.get(op)
    return isOfKind(call, kind) ? call : undefined
  }

  /** Returns the removed call; `undefined` if it has been answered. */
  remove<Kind extends CallKind>(kind: Kind, op: number): CallOf<Kind> | undefined {
    const call = this.get(kind, op)
    if (call === undefined) return undefined
    this.#calls.delete(op)
    this.#counts[kind]--
    return call
  }

  removeAll<Kind extends CallKind>(kind: Kind): CallOf<Kind>[] {
    return this.list(kind).flatMap(([op]) => this.remove(kind, op) ?? [])
  }

  /** The calls of one kind, oldest first. */
  list<Kind extends CallKind>(kind: Kind): [op: number, call: CallOf<Kind>][] {
    const calls: [number, CallOf<Kind>][] = []
    for (const [op, call] of this.#calls) {
      if (calls.length === this.#counts[kind]) break
      if (isOfKind(call, kind)) calls.push([op, call])
    }
    return calls
  }
}

function isOfKind<Kind extends CallKind>(call: WaitingCall | undefined, kind: Kind): call is CallOf<Kind> {
  return call?.kind === kind
}
