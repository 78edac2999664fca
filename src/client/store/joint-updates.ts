/**
 * Runs the calls of `update` that name several keys. Each reads its keys, runs its function, and makes one agreed batch
 * that is conditional on all versions that it has read. Calls that share a key wait for each other, since all but one
 * would otherwise retry.
 *
 * Invariant: no call ends with the result or the error of its function before the voters have confirmed those versions.
 */

import { HearsayError, invalidArgument } from '../../core/errors.ts'
import { isSameWrite } from '../../core/model/entry.ts'
import type { Change } from '../../core/model/write-request.ts'
import type { Timers } from '../../core/ports.ts'
import { abortedError, type CallOptions, onAbort, TIMEOUT_MS_MAX } from '../calls/call-options.ts'
import { toPromise } from '../calls/call-promise.ts'
import { inCallerContext } from '../calls/caller-context.ts'
import { Deadline } from '../calls/deadline.ts'
import type { ByteStore } from './byte-store.ts'
import { UPDATES_MAX } from './key-updates.ts'
import { type Changed, type Found, foundOf, isTooLateForRequest } from './update-round.ts'

/** What the function of the caller has made of the values. */
export interface JointChange extends Pick<Changed, 'value' | 'expiry'> {
  /** For each key its new value, or `undefined` if it keeps the old one. */
  readonly bytes: readonly (Uint8Array | undefined)[]
}

/** Resolves with `undefined` to write nothing. */
type Apply = (current: readonly (Uint8Array | undefined)[]) => Promise<JointChange | undefined>

/** Throws `ERR_INVALID_ARGUMENT`. */
export function checkJointKeys(keys: readonly string[]): void {
  if (keys.length === 0 || new Set(keys).size < keys.length)
    throw invalidArgument('update needs at least one key, and each key only once')
}

/** Checks the result of the caller's function. A missing value is more likely a mistake than a key to leave alone. */
export function jointValuesOf<V>(result: readonly V[] | undefined, keys: readonly string[]): V[] | undefined {
  if (result === undefined) return undefined
  if (!Array.isArray(result) || result.length !== keys.length)
    throw invalidArgument(`the function of this update must return an array of ${keys.length} values, or undefined`)
  return Array.from(result)
}

export class JointUpdates {
  readonly #bytes: ByteStore
  readonly #timers: Timers
  /** By full key: resolves when all updates of that key so far have ended. */
  readonly #turns = new Map<string, Promise<unknown>>()
  #count = 0

  constructor(bytes: ByteStore, timers: Timers) {
    this.#bytes = bytes
    this.#timers = timers
  }

  /** Resolves with the new values once they have been written. */
  run(keys: readonly string[], options: CallOptions, apply: Apply): Promise<unknown> {
    if (this.#count >= UPDATES_MAX)
      throw new HearsayError('ERR_OVERLOADED', 'too many updates of several keys are waiting')
    this.#count++
    const turn = Promise.all(keys.map((key) => this.#turns.get(key)))
    const update = new JointUpdate(keys, this.#bytes, options, inCallerContext(apply))
    const result = update.run(turn, this.#timers)
    const ended = Promise.allSettled([turn, result]).then(() => {
      this.#count--
      for (const key of keys) if (this.#turns.get(key) === ended) this.#turns.delete(key)
    })
    for (const key of keys) this.#turns.set(key, ended)
    return result
  }
}

class JointUpdate {
  readonly #keys: readonly string[]
  readonly #bytes: ByteStore
  readonly #signal: AbortSignal | undefined
  readonly #deadline: Deadline
  readonly #apply: Apply
  /** Why the update has not ended yet, for the error at its deadline. */
  #delay = 'it waited for earlier updates of these keys'

  constructor(keys: readonly string[], bytes: ByteStore, { signal, timeout }: CallOptions, apply: Apply) {
    this.#keys = keys
    this.#bytes = bytes
    this.#signal = signal
    this.#deadline = new Deadline(bytes, Math.min(timeout ?? bytes.timeoutMs, TIMEOUT_MS_MAX))
    this.#apply = apply
  }

  /** A request in flight is not interrupted, since only its result shows whether the batch was applied. */
  async run(turn: Promise<unknown>, timers: Timers): Promise<unknown> {
    const { promise: interruption, reject } = Promise.withResolvers<never>()
    const cancelTimer = this.#deadline.watch(timers, () => reject(this.#lateError()))
    const releaseSignal = onAbort(this.#signal, (aborted) => reject(abortedError(aborted, false)))
    try {
      await Promise.race([interruption, turn])
      return await this.#repeat(interruption)
    } finally {
      cancelTimer()
      releaseSignal()
    }
  }

  async #repeat(interruption: Promise<never>): Promise<unknown> {
    let found = await this.#read()
    for (;;) {
      this.#delay = 'its function is slow'
      const applied = Promise.allSettled([this.#apply(found.map(({ value }) => value))])
      const [outcome] = await Promise.race([interruption, applied])
      // An outdated value may be the reason why the function has thrown or declined, so the versions are checked anyway.
      if (await this.#write(found, outcome.status === 'fulfilled' ? outcome.value : undefined)) {
        if (outcome.status === 'rejected') throw outcome.reason
        return outcome.value?.value
      }
      this.#delay = 'other writes came first'
      const previous = found
      found = await this.#read()
      const isNodeBehind = found.every(({ version }, at) => isSameWrite(version, previous[at]?.version))
      if (isNodeBehind) found = await this.#readAgreed()
    }
  }

  /** Resolves with false if a key has another version by now. */
  async #write(found: readonly Found[], change: JointChange | undefined): Promise<boolean> {
    const changes = this.#keys.map((key, at): Change => {
      const ifVersion = found[at]?.version
      const value = change?.bytes[at]
      return value === undefined
        ? { kind: 'check', key, ifVersion }
        : { kind: 'put', key, value, ifVersion, ...change?.expiry }
    })
    const options = { ...this.#bounds(), agree: true }
    try {
      await toPromise<unknown>((done) => this.#bytes.write(changes, options, done, undefined))
      return true
    } catch (error) {
      if (error instanceof HearsayError && error.code === 'ERR_VERSION_CHANGED') return false
      throw error
    }
  }

  async #read(): Promise<readonly Found[]> {
    const results = await this.#bytes.readMany(this.#keys, true, this.#bounds())
    return results.map(({ entry }) => foundOf(entry))
  }

  async #readAgreed(): Promise<readonly Found[]> {
    const options = this.#bounds()
    const results = await Promise.all(this.#keys.map((key) => this.#bytes.readAgreed(key, true, options)))
    return results.map(({ entry }) => foundOf(entry))
  }

  /** The options of the next request. Throws if there is no time left for one. */
  #bounds(): CallOptions {
    if (this.#signal?.aborted === true) throw abortedError(this.#signal, false)
    if (isTooLateForRequest(this.#deadline)) throw this.#lateError()
    return { signal: this.#signal, timeout: this.#deadline.unusedTimeoutMs }
  }

  #lateError(): HearsayError {
    const subject = `${this.#keys[0]} and ${this.#keys.length - 1} more`
    return new HearsayError(
      'ERR_TIMEOUT',
      `the update of ${subject} took ${this.#deadline.timeoutMs} ms: ${this.#delay}`,
    )
  }
}
