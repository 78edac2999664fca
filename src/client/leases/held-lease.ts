/** A lease that was granted to a caller in this process. It tracks the deadline, saves state, and signals the end. */

import { isTombstone, TOMBSTONE } from '../../core/election/base/deleted-state.ts'
import { STATE_BYTES_MAX } from '../../core/election/base/election-ports.ts'
import { HearsayError } from '../../core/errors.ts'
import type { LeaseEvent, LeaseHandle } from '../../core/protocol/step.ts'
import { asMaybeApplied } from '../calls/call-options.ts'
import { failedCall } from '../calls/call-promise.ts'
import { traceMethods } from '../calls/call-tracing.ts'
import { inCallerContext } from '../calls/caller-context.ts'
import { type CallTable, callTable, checkOptions, LENIENT } from '../calls/option-rules.ts'
import type { Codec } from '../codecs/codec.ts'
import type { Lease } from './lease.ts'
import type { LeaseSource } from './lease-source.ts'

const LEASE_CALLS: CallTable<Lease, 'release'> = callTable<Lease, 'release'>('lease.', { save: { ...LENIENT } })

export class HeldLease<V> implements Lease<V> {
  readonly name: string
  readonly token: number
  isReleased = false
  /** Whether the caller has looked at anything that shows the end of the lease. */
  wasChecked = false
  /** Called when the lease is lost, released or abandoned. */
  onOver: () => void = () => {}
  readonly #source: LeaseSource
  #cancelTimer: () => void = () => {}
  readonly #codec: Codec<V>
  readonly #handle: LeaseHandle
  readonly #controller = new AbortController()
  /** The listeners of `signal` run in the context of the call that acquired the lease. */
  readonly #abort = inCallerContext((error: HearsayError) => this.#controller.abort(error))
  #deadlineMs = 0
  #deadlineWallMs = 0
  #isOver = false
  #hasResigned = false
  #wasReleasedInTime = false
  #resigned: Promise<void> | undefined
  readonly #over = Promise.withResolvers<void>()
  #state: Uint8Array | undefined
  /** Whether the latest write under this lease is a tombstone, which the grant may have written back. */
  #hasTombstone: boolean
  #hasSaved = false
  #saving: { readonly value: Uint8Array; readonly settle: (failure?: Promise<never>) => void }[] = []

  constructor(
    source: LeaseSource,
    codec: Codec<V>,
    name: string,
    handle: LeaseHandle,
    { token, deadlineMs, state, isDeleted }: Extract<LeaseEvent, { readonly kind: 'held' }>,
  ) {
    this.#source = source
    this.#codec = codec
    this.#handle = handle
    this.name = name
    this.token = token
    this.#extend(deadlineMs)
    this.#state = state
    this.#hasTombstone = isDeleted === true
    this.#watchDeadline()
  }

  static {
    traceMethods(HeldLease.prototype, ['save', 'release'], (lease, method) => ({
      operation: `lease.${method}`,
      key: lease.name,
      target: lease.#source,
    }))
  }

  get isHeld(): boolean {
    return this.leftMs > 0
  }

  /** Whether the lease has been exclusive up to now, even if its work has been told to stop. */
  get isKept(): boolean {
    return !this.#hasResigned && this.#untilDeadlineMs() > 0
  }

  /** Whether the lease has ended in any way other than a timely `release`. */
  get isLost(): boolean {
    return this.#isOver ? !this.#wasReleasedInTime : !this.isKept
  }

  get leftMs(): number {
    return this.signal.aborted ? 0 : this.#checkDeadline()
  }

  /** Returns the time that is left, and ends the lease if there is none. */
  #checkDeadline(): number {
    if (this.#isOver) return 0
    const leftMs = this.#untilDeadlineMs()
    if (leftMs > 0) return leftMs
    this.#end(this.#lost(false))
    return 0
  }

  /** The monotonic clock may stop while the machine is suspended. */
  #untilDeadlineMs(): number {
    return Math.min(this.#deadlineMs - this.#source.clock.monoMs(), this.#deadlineWallMs - this.#source.clock.wallMs())
  }

  get signal(): AbortSignal {
    this.wasChecked = true
    return this.#controller.signal
  }

  get ended(): Promise<void> {
    const { signal } = this
    return new Promise((resolve) => {
      if (signal.aborted) resolve()
      else signal.addEventListener('abort', () => resolve(), { once: true })
    })
  }

  get state(): V | undefined {
    return this.#state === undefined ? undefined : this.#codec.decode(this.#state)
  }

  save(value: V, options?: unknown): Promise<void> {
    checkOptions(LEASE_CALLS.save, options)
    return this.saveBytes(() => this.#codec.encode(value))
  }

  get isSaving(): boolean {
    return this.#saving.length > 0
  }

  get hasState(): boolean {
    return this.#state !== undefined
  }

  saveBytes(encode: () => Uint8Array): Promise<void> {
    return new Promise((settle) => {
      const bytes = encode()
      if (bytes.length > STATE_BYTES_MAX)
        throw new HearsayError('ERR_VALUE_TOO_LARGE', `the state of a lease has at most ${STATE_BYTES_MAX} bytes`)
      if (this.#checkDeadline() === 0) throw this.#lost(false)
      this.#saving.push({ value: bytes, settle })
      // The voters keep one state at a time.
      if (this.#saving.length === 1) this.#saveFirst()
    })
  }

  /** `isRepeated`: a former candidate may have sent the value to the voters. */
  #saveFirst(isRepeated = false): void {
    const [first] = this.#saving
    if (first === undefined) return
    const save = async (): Promise<void> => this.#handle.save(first.value)
    save().catch((error: HearsayError) => {
      if (this.#saving[0] !== first) return
      this.#saving.shift()
      first.settle(failedCall(isRepeated ? asMaybeApplied(error) : error))
      this.#saveFirst()
    })
  }

  async release(): Promise<void> {
    if (!this.#controller.signal.aborted) this.isReleased = true
    this.#wasReleasedInTime = !this.isLost
    this.#end(new HearsayError('ERR_LEASE_LOST', `the lease ${this.name} was released`))
    await this.#resigned
  }

  /** Resolves once the lease has ended, and its node has been told of a release. */
  async untilOver(): Promise<void> {
    await this.#over.promise
    await this.#resigned
  }

  /** Signals the work to stop. This caller keeps the lease until `release`, and can still save its state. */
  interrupt(error: HearsayError): void {
    this.#abort(error)
  }

  #stop(error: HearsayError): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#over.resolve()
    this.#cancelTimer()
    this.onOver()
    for (const { settle } of this.#saving.splice(0)) settle(failedCall(this.#lost(true)))
    this.#abort(error)
  }

  /** Lets the lease expire instead of releasing it, because the work may still be running. */
  abandon(): void {
    if (this.#hasResigned) return
    this.#hasResigned = true
    this.#handle.abandon()
    this.#stop(this.#lost(false))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release()
  }

  hear(event: LeaseEvent | HearsayError): void {
    if (event instanceof HearsayError) this.#end(event)
    else if (event.kind === 'renewed') this.#extend(event.deadlineMs)
    else if (event.kind === 'resumed') this.#resumed(event)
    else if (event.kind === 'lost') this.#end(this.#lost(false))
    else if (event.kind === 'saved') {
      const [saved] = this.#saving
      // The event may confirm an earlier value, for which the caller is no longer waiting.
      if (saved === undefined || (event.value !== undefined && !isSame(event.value, saved.value))) return
      this.#saving.shift()
      this.#hasTombstone = isTombstone(saved.value)
      this.#state = this.#hasTombstone ? undefined : saved.value
      this.#hasSaved = true
      saved.settle()
      this.#saveFirst()
    }
  }

  /** Another candidate renews the lease now. It has not seen an unconfirmed `save`. */
  #resumed({ deadlineMs, state, isDeleted, isInherited }: Extract<LeaseEvent, { readonly kind: 'resumed' }>): void {
    this.#extend(deadlineMs)
    if (this.#checkDeadline() === 0) return
    // The rule `unchanged`: if both clocks have stood still, only the state shows that there was another holder.
    const found = isDeleted ? TOMBSTONE : state
    const isConfirmed = isDeleted ? this.#hasTombstone : isSame(found, this.#state)
    const isOwn = isConfirmed || (found !== undefined && isSame(found, this.#saving[0]?.value))
    // The rule `inherited`.
    const isOfPredecessor = isInherited && !this.#hasSaved
    if (isOwn || isOfPredecessor) this.#saveFirst(true)
    else this.abandon()
  }

  #extend(deadlineMs: number): void {
    // The rule `unbroken`: after the deadline, somebody else may have held the lease.
    if (this.#deadlineMs > 0 && !this.isKept) return
    this.#deadlineMs = deadlineMs
    this.#deadlineWallMs = this.#source.clock.wallMs() + deadlineMs - this.#source.clock.monoMs()
  }

  /** A local timer is needed, since a node that has stopped sends no event. */
  #watchDeadline(): void {
    this.#cancelTimer = this.#source.timers.after(Math.max(1, this.#deadlineMs - this.#source.clock.monoMs()), () => {
      if (this.#checkDeadline() > 0) this.#watchDeadline()
    })
  }

  #end(error: HearsayError): void {
    this.#stop(error)
    // Resign even after the deadline: the node may have kept renewing the lease while this process was paused.
    this.#resign()
  }

  #resign(): void {
    if (this.#hasResigned) return
    this.#hasResigned = true
    this.#resigned = this.#handle.resign()
  }

  #lost(maybeApplied: boolean): HearsayError {
    return new HearsayError('ERR_LEASE_LOST', `the lease ${this.name} is not held any more`, { maybeApplied })
  }
}

function isSame(one: Uint8Array | undefined, other: Uint8Array | undefined): boolean {
  if (one === undefined || other === undefined) return one === other
  return one.length === other.length && one.every((byte, at) => byte === other[at])
}
