/**
 * Leader election and locks. A quorum of the voters grants a lease to one holder at a time, with a fencing token that
 * increases with each grant. See `docs/leader-election.md`.
 */

/// <reference lib="esnext.disposable" preserve="true" />

import type { HearsayError } from '../../core/errors.ts'
import type { SavedLeaseState } from '../../core/protocol/report.ts'
import type { CallOptions } from '../calls/call-options.ts'
import type { DisposableIterator } from '../calls/disposable-iterator.ts'
import type { Flexible } from '../calls/flexible.ts'

/**
 * Options of `acquire` and `lead`. `timeout` limits the wait for the lease, in ms. Default: no limit. With 0, the call
 * gets the lease if it is free, and otherwise fails within a second, or within three if its node has just been cut off.
 */
export interface LeaseOptions extends CallOptions {
  /**
   * How long the lease outlives a holder that dies, in ms, from 2,000 to 60,000. Default 10,000. All candidates for a
   * lease should use the same duration.
   */
  readonly leaseMs?: number | undefined
  /**
   * Called once if the cluster has no voters; the call then waits for them. Without it, `acquire` fails with
   * `ERR_NO_VOTERS`, and `lead` makes the cluster select automatic voters.
   */
  readonly onNoVoters?: ((error: HearsayError) => void) | undefined
}

/** Options of `leaseStates`. `timeout` is 10,000 ms by default. */
export interface LeaseStatesOptions extends CallOptions {
  /** Only leases whose names begin with this. An access token needs read access to it. */
  readonly prefix?: string | undefined
}

/** A lease that this caller holds, or has held. */
export interface Lease<V = unknown> extends AsyncDisposable {
  readonly name: string
  /**
   * The fencing token: greater than that of every earlier holder. Pass it to each system that the holder writes to, and
   * have that system reject lower ones. Nothing else stops a holder that was paused and has not noticed that its lease
   * expired.
   */
  readonly token: number
  /** Whether the lease is held at this moment. */
  readonly isHeld: boolean
  /** How long the lease remains valid without another renewal, in ms, or 0 if it is not held. */
  readonly leftMs: number
  /** Aborts when the lease is lost or released, or its store closes. It may fire late, so check `isHeld` before each step. */
  readonly signal: AbortSignal
  /**
   * Resolves when `signal` aborts. Work of `lead` that only starts something, such as timers, awaits this
   * and then stops them.
   */
  readonly ended: Promise<void>
  /** The value that this holder or an earlier one saved last; `undefined` if there is none. */
  readonly state: V | undefined
  /**
   * Saves up to 4 KiB for the next holder. Resolves when a quorum of the voters has it on disk. `ERR_LEASE_LOST`: the
   * lease ended first; with `maybeApplied`, the next holder may still find the value. `ERR_LEASE_STATES_FULL`: the
   * voters have no room for the value until other states are deleted; the lease is still held.
   */
  save(value: V): Promise<void>
  /** Releases the lease, so that the next candidate gets it immediately. Stop the work first. A second call has no effect. */
  release(): Promise<void>
}

/** The holder of a lease, as the voters know it. */
export interface LeaseHolder {
  /** The node through which the holder renews the lease; `undefined` if nobody holds it. */
  readonly node: string | undefined
  readonly token: number | undefined
}

/** Leader election and locks. `ERR_NO_VOTERS`: the cluster has no voters yet, see the option `voters` of a node. */
export interface Elections<V = unknown> {
  /**
   * Waits until this caller holds the lease, and returns it. The node renews the lease until `release`. A client
   * keeps it through a failover, if it reaches a node with a quorum before the lease expires.
   *
   * `ERR_LEASE_HELD`: another holder kept it until the timeout. `ERR_NO_MAJORITY`: too few voters answered.
   * `ERR_OVERLOADED`: 750 other leases without saved state are in use.
   */
  acquire(name: string, options?: Flexible<LeaseOptions>): Promise<Lease<V>>
  /**
   * Runs `work` on one caller of the cluster at a time, and returns its result. The lease ends when `work` returns, or
   * when its promise settles: to keep it, await `lease.ended`. When the lease is lost, the signal of
   * the lease aborts; after `work` has ended, the caller competes again and begins anew. Errors of `work` release the
   * lease and reject the call. `signal` and `timeout` end only the wait for the lease.
   *
   * `close` aborts the signal of the lease, and keeps the store open until `work` has ended: for up to three seconds, or
   * one if `work` has never checked its lease. The loss of any lease of the store ends this time early. Then calls fail,
   * and `work` has three more seconds to end, or its lease is left to expire. Without a result, `lead` fails with
   * `ERR_CLOSED`. A program that does not await it need not catch this, and gets a warning if a call of `work` came too late.
   */
  lead<T>(name: string, work: (lease: Lease<V>) => T | Promise<T>, options?: Flexible<LeaseOptions>): Promise<T>
  /**
   * Reports who holds the lease, now and after each change, with a delay of about a second. Use it only for display,
   * since the lease may already have another holder.
   */
  watchLease(name: string, options?: { readonly signal?: AbortSignal | undefined }): DisposableIterator<LeaseHolder>
  /** Lists the leases that have saved state, sorted by name. `ERR_NO_MAJORITY`: too few voters answered. */
  leaseStates(options?: Flexible<LeaseStatesOptions>): Promise<SavedLeaseState[]>
  /**
   * Acquires the lease, deletes its saved state, and releases it. Returns whether there was a state. Fencing tokens keep
   * increasing. `timeout` limits the wait for the lease as in `acquire`, but is 10,000 ms by default.
   *
   * `ERR_LEASE_HELD`: somebody, even this caller, held the lease until the timeout. `ERR_LEASE_LOST` with `maybeApplied`: the
   * voters did not confirm the delete, so repeat it.
   */
  deleteLeaseState(name: string, options?: Flexible<CallOptions>): Promise<boolean>
}
