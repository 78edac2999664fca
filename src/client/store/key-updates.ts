/**
 * Queues the calls of `update` for each key. If they ran concurrently, all but one would fail their version check and
 * retry. The first update in a queue leads a round, and the following ones share its write (see `update-round.ts`).
 */

import { type ErrorCode, HearsayError, invariant } from '../../core/errors.ts'
import type { Timers } from '../../core/ports.ts'
import { abortedError, type CallOptions, onAbort, TIMEOUT_MS_MAX } from '../calls/call-options.ts'
import { failedCall } from '../calls/call-promise.ts'
import { inCallerContext } from '../calls/caller-context.ts'
import { Deadline } from '../calls/deadline.ts'
import type { ByteStore } from './byte-store.ts'
import { type Outcome, type Update, UpdateRound } from './update-round.ts'

/** The maximum number of queued updates per key. Further ones fail with `ERR_OVERLOADED`. */
export const UPDATES_MAX = 10_000

export class KeyUpdates {
  readonly #bytes: ByteStore
  readonly #timers: Timers
  /** By full key. */
  readonly #queues = new Map<string, UpdateQueue>()

  constructor(bytes: ByteStore, timers: Timers) {
    this.#bytes = bytes
    this.#timers = timers
  }

  /** Resolves with the new value once it has been written. */
  run(key: string, options: CallOptions, apply: Update['apply']): Promise<unknown> {
    let queue = this.#queues.get(key)
    if (queue === undefined) {
      queue = new UpdateQueue(key, this.#bytes, this.#timers, () => this.#queues.delete(key))
      this.#queues.set(key, queue)
    }
    return queue.add(options, inCallerContext(apply))
  }
}

/** Settles the promise of an update. */
type Settle = (outcome: Outcome) => void

class UpdateQueue {
  readonly #key: string
  readonly #bytes: ByteStore
  readonly #timers: Timers
  readonly #onEmpty: () => void
  /** In the order of their calls. */
  readonly #waiting = new Map<Update, Settle>()
  /** Updates whose deadline has passed, but whose outcome depends on the current round. */
  readonly #overdue = new Set<Update>()
  #round: UpdateRound | undefined
  /**
   * Set if the latest request reached no node or no quorum. Updates that time out afterwards report this as the cause.
   */
  #outage: HearsayError | undefined
  /** The duration of the latest agreed request. */
  #agreedMs = 0

  constructor(key: string, bytes: ByteStore, timers: Timers, onEmpty: () => void) {
    this.#key = key
    this.#bytes = bytes
    this.#timers = timers
    this.#onEmpty = onEmpty
  }

  add({ signal, timeout }: CallOptions, apply: Update['apply']): Promise<unknown> {
    if (this.#waiting.size >= UPDATES_MAX)
      throw new HearsayError('ERR_OVERLOADED', `too many updates of ${this.#key} are waiting`)
    const timeoutMs = Math.min(timeout ?? this.#bytes.timeoutMs, TIMEOUT_MS_MAX)
    const update: Update = { apply, signal, deadline: new Deadline(this.#bytes, timeoutMs) }
    return new Promise((resolve, reject) => {
      const cancelTimer = update.deadline.watch(this.#timers, () => this.#expire(update))
      const releaseSignal = onAbort(signal, (aborted) => this.#fail(update, abortedError(aborted, false)))
      this.#waiting.set(update, (outcome) => {
        cancelTimer()
        releaseSignal()
        if (outcome.kind === 'threw') reject(outcome.error)
        else if (outcome.kind === 'failed') resolve(failedCall(outcome.error))
        else resolve(outcome.kind === 'changed' ? outcome.value : undefined)
      })
      if (this.#round === undefined) void this.#serve()
    })
  }

  async #serve(): Promise<void> {
    for (const leader of this.#waiting.keys()) {
      this.#round = new UpdateRound(leader, {
        key: this.#key,
        bytes: this.#bytes,
        timers: this.#timers,
        waiting: this.#waiting,
        lateError: () => this.#lateError(leader),
        outage: (error) => {
          this.#outage = error
        },
        answered: (tookMs) => {
          this.#outage = undefined
          this.#agreedMs = tookMs
        },
        agreedMs: () => this.#agreedMs,
      })
      for (const [update, outcome] of await this.#round.run()) this.#end(update, outcome)
      for (const update of this.#overdue) this.#end(update, { kind: 'failed', error: this.#lateError(update) })
    }
    this.#round = undefined
    this.#onEmpty()
  }

  /** If the round is also due to end, wait for it, because only the round knows whether the update was written. */
  #expire(update: Update): void {
    const round = this.#round
    const dependsOnRound =
      round !== undefined && round.leader !== update && round.leader.deadline.nominalMs <= update.deadline.nominalMs
    if (dependsOnRound) this.#overdue.add(update)
    else this.#fail(update, this.#lateError(update))
  }

  #fail(update: Update, error: HearsayError): void {
    if (this.#round?.leader === update) this.#round.interrupt(error)
    else this.#end(update, { kind: 'failed', error })
  }

  #end(update: Update, outcome: Outcome): void {
    this.#waiting.get(update)?.(outcome)
    this.#waiting.delete(update)
    this.#overdue.delete(update)
  }

  /** Returns a timeout error that names the main cause of the delay. */
  #lateError(update: Update): HearsayError {
    const late = (code: ErrorCode, cause: string): HearsayError =>
      new HearsayError(code, `the update of ${this.#key} took ${update.deadline.timeoutMs} ms: ${cause}`)
    const round = this.#round
    invariant(round !== undefined, 'a turn runs while an update waits')
    const halfMs = update.deadline.timeoutMs / 2
    const isLeader = round.leader === update
    if (isLeader && round.waitedMs('function') >= halfMs) return late('ERR_TIMEOUT', 'its function is slow')
    if (this.#outage !== undefined) return new HearsayError(this.#outage.code, this.#outage.message)
    if (round.waitingMs('voters') >= halfMs) return late('ERR_NO_MAJORITY', 'the voters have not answered')
    if (round.hasLostRace) return late('ERR_TIMEOUT', 'other writes came first')
    if (round.waitedMs('read') >= halfMs) return late('ERR_TIMEOUT', 'the node answers slowly')
    return late('ERR_TIMEOUT', 'it waited for earlier updates of the key')
  }
}
