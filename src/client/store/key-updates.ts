/**
 * The calls of `update`. Updates of one key wait in a queue, since all but one would fail in each round if they competed.
 * The first one leads a turn, and the ones behind it share its write: see `update-turn.ts`.
 */

import { type ErrorCode, HearsayError, invariant } from '../../core/errors.ts'
import type { Timers } from '../../core/ports.ts'
import { abortedError, type CallOptions, onAbort, TIMEOUT_MS_MAX } from '../calls/call-options.ts'
import { failedCall } from '../calls/call-promise.ts'
import { inCallerContext } from '../calls/caller-context.ts'
import type { ByteStore } from './byte-store.ts'
import { type Outcome, type Update, UpdateTurn } from './update-turn.ts'

/** Updates of one key. One more fails with `ERR_OVERLOADED`. */
const UPDATES_MAX = 10_000

export class KeyUpdates {
  readonly #bytes: ByteStore
  readonly #timers: Timers
  /** By full key. */
  readonly #queues = new Map<string, UpdateQueue>()

  constructor(bytes: ByteStore, timers: Timers) {
    this.#bytes = bytes
    this.#timers = timers
  }

  /** Resolves with the `value` of the result of `apply` that was written. */
  run(key: string, options: CallOptions, apply: Update['apply']): Promise<unknown> {
    let queue = this.#queues.get(key)
    if (queue === undefined) {
      queue = new UpdateQueue(key, this.#bytes, this.#timers, () => this.#queues.delete(key))
      this.#queues.set(key, queue)
    }
    return queue.add(options, inCallerContext(apply))
  }
}

/** Ends the call of an update. */
type Settle = (outcome: Outcome) => void

class UpdateQueue {
  readonly #key: string
  readonly #bytes: ByteStore
  readonly #timers: Timers
  readonly #onEmpty: () => void
  /** In the order of their calls. */
  readonly #waiting = new Map<Update, Settle>()
  /** Updates whose time is over, but whose fate depends on the present turn. */
  readonly #overdue = new Set<Update>()
  #turn: UpdateTurn | undefined
  /** The latest request has found no node or no quorum. That also explains why the next updates are late. */
  #outage: HearsayError | undefined
  /** The time that the latest agreed request took, ms. */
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
    const update: Update = { apply, signal, timeoutMs, deadlineMs: this.#bytes.clock.monoMs() + timeoutMs }
    return new Promise((resolve, reject) => {
      const cancelTimer = this.#timers.after(timeoutMs, () => this.#expire(update))
      const releaseSignal = onAbort(signal, (aborted) => this.#fail(update, abortedError(aborted, false)))
      this.#waiting.set(update, (outcome) => {
        cancelTimer()
        releaseSignal()
        if (outcome.kind === 'threw') reject(outcome.error)
        else if (outcome.kind === 'failed') resolve(failedCall(outcome.error))
        else resolve(outcome.kind === 'changed' ? outcome.value : undefined)
      })
      if (this.#turn === undefined) void this.#serve()
    })
  }

  async #serve(): Promise<void> {
    for (const leader of this.#waiting.keys()) {
      this.#turn = new UpdateTurn(leader, {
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
      for (const [update, outcome] of await this.#turn.run()) this.#end(update, outcome)
      for (const update of this.#overdue) this.#end(update, { kind: 'failed', error: this.#lateError(update) })
    }
    this.#turn = undefined
    this.#onEmpty()
  }

  /** A turn that ends by this deadline knows better what has happened, and whether it has written. */
  #expire(update: Update): void {
    const turn = this.#turn
    const dependsOnTurn = turn !== undefined && turn.leader !== update && turn.leader.deadlineMs <= update.deadlineMs
    if (dependsOnTurn) this.#overdue.add(update)
    else this.#fail(update, this.#lateError(update))
  }

  #fail(update: Update, error: HearsayError): void {
    if (this.#turn?.leader === update) this.#turn.interrupt(error)
    else this.#end(update, { kind: 'failed', error })
  }

  #end(update: Update, outcome: Outcome): void {
    this.#waiting.get(update)?.(outcome)
    this.#waiting.delete(update)
    this.#overdue.delete(update)
  }

  /** Names what has taken most of the time. */
  #lateError(update: Update): HearsayError {
    const late = (code: ErrorCode, cause: string): HearsayError =>
      new HearsayError(code, `the update of ${this.#key} took ${update.timeoutMs} ms: ${cause}`)
    const turn = this.#turn
    invariant(turn !== undefined, 'a turn runs while an update waits')
    const halfMs = update.timeoutMs / 2
    const isLeader = turn.leader === update
    if (isLeader && turn.waitedMs('function') >= halfMs) return late('ERR_TIMEOUT', 'its function is slow')
    if (this.#outage !== undefined) return new HearsayError(this.#outage.code, this.#outage.message)
    if (turn.waitingMs('voters') >= halfMs) return late('ERR_NO_MAJORITY', 'the voters have not answered')
    if (turn.hasLostRace) return late('ERR_TIMEOUT', 'other writes came first')
    if (turn.waitedMs('read') >= halfMs) return late('ERR_TIMEOUT', 'the node answers slowly')
    return late('ERR_TIMEOUT', 'it waited for earlier updates of the key')
  }
}
