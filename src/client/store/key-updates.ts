/**
 * The calls of `update`. Each reads at its node, computes the new value, and writes it as an agreed write on the version
 * that it has read. Invariant: a call ends without a write only if an agreed read has found the version that `change` saw.
 *
 * Updates of one key take turns. If they competed, all but one would fail in each round.
 */

import { HearsayError } from '../../core/errors.ts'
import { isSameWrite, type Version } from '../../core/model/entry.ts'
import type { Timers } from '../../core/ports.ts'
import { abortedError, type CallOptions, onAbort, TIMEOUT_MS_MAX } from '../calls/call-options.ts'
import type { ByteStore } from './byte-store.ts'
import type { AgreeOptions, StoreEntry, Updater } from './store.ts'

/** Updates of one key. One more fails with `ERR_OVERLOADED`. */
const UPDATES_MAX = 10_000
/**
 * No attempt begins this close to the deadline, ms, because its outcome could stay unknown. For short timeouts it is a
 * quarter of the timeout.
 */
const LAST_ATTEMPT_MS = 500

type Bounds = CallOptions & AgreeOptions

interface Steps<V> {
  readonly change: Updater<V>
  read(bounds: Bounds): Promise<StoreEntry<V> | undefined>
  write(value: V, ifVersion: Version | null, bounds: Bounds): Promise<unknown>
}

/** The updates of one key. */
interface Queue {
  /** The functions that let them begin, in order. The first update is running. */
  readonly starts: Set<() => void>
  /** The voters have failed the latest update. Its reason also explains why the next ones are late. */
  trouble?: HearsayError | undefined
}

export class KeyUpdates {
  readonly #bytes: ByteStore
  readonly #timers: Timers
  /** By full key. */
  readonly #queues = new Map<string, Queue>()

  constructor(bytes: ByteStore, timers: Timers) {
    this.#bytes = bytes
    this.#timers = timers
  }

  async run<V>(key: string, { signal, timeout }: CallOptions, steps: Steps<V>): Promise<V | undefined> {
    const queue = this.#queues.get(key) ?? { starts: new Set() }
    if (queue.starts.size >= UPDATES_MAX)
      throw new HearsayError('ERR_OVERLOADED', `too many updates of ${key} are waiting`)
    this.#queues.set(key, queue)
    const { clock } = this.#bytes
    const timeoutMs = Math.min(timeout ?? this.#bytes.timeoutMs, TIMEOUT_MS_MAX)
    const deadlineMs = clock.monoMs() + timeoutMs
    const marginMs = Math.min(LAST_ATTEMPT_MS, timeoutMs / 4)
    const late = (): HearsayError => {
      const why = `the update of ${key} took ${timeoutMs} ms: other writes came first, or its function is slow`
      return new HearsayError(queue.trouble?.code ?? 'ERR_TIMEOUT', queue.trouble?.message ?? why)
    }
    const bounds = (agree: boolean): Bounds => {
      const leftMs = deadlineMs - clock.monoMs()
      if (leftMs <= marginMs) throw late()
      return { signal, timeout: leftMs, agree }
    }
    // Requests end by themselves, and only they know whether they have written. `ended` ends all other waits.
    let end = (_: HearsayError): void => {}
    const ended = new Promise<never>((_, reject) => {
      end = reject
    })
    const cancel = this.#timers.after(timeoutMs, () => end(late()))
    const release = onAbort(signal, (aborted) => end(abortedError(aborted, false)))
    let start = (): void => {}
    const turn = new Promise<void>((resolve) => {
      start = resolve
    })
    if (queue.starts.add(start).size === 1) start()
    try {
      await Promise.race([turn, ended])
      const change: Updater<V> = (value) => Promise.race([steps.change(value), ended])
      const value = await repeat({ ...steps, change }, bounds)
      queue.trouble = undefined
      return value
    } catch (error) {
      if (hasCode(error, 'ERR_NO_MAJORITY') || hasCode(error, 'ERR_NO_VOTERS')) queue.trouble = error
      throw error
    } finally {
      cancel()
      release()
      queue.starts.delete(start)
      const [next] = queue.starts
      if (next === undefined) this.#queues.delete(key)
      else next()
    }
  }
}

/** `bounds` gives the options of the next request, and throws when the time is over. */
async function repeat<V>(
  { change, read, write }: Steps<V>,
  bounds: (agree: boolean) => Bounds,
): Promise<V | undefined> {
  let entry = await read(bounds(false))
  let isAgreed = false
  while (true) {
    const outcome = (async () => change(entry?.value))()
    // An outdated value may be the reason why `change` throws, so that counts like `undefined`.
    const value = await outcome.catch(() => undefined)
    const former = entry
    if (value === undefined) {
      if (!isAgreed) entry = await read(bounds(true))
      if (isSameWrite(entry?.version, former?.version)) return outcome
      isAgreed = true
      continue
    }
    try {
      await write(value, entry?.version ?? null, bounds(true))
      return value
    } catch (error) {
      if (!hasCode(error, 'ERR_VERSION_CHANGED')) throw error
    }
    entry = await read(bounds(false))
    isAgreed = isSameWrite(entry?.version, former?.version)
    if (isAgreed) entry = await read(bounds(true))
  }
}

function hasCode(error: unknown, code: HearsayError['code']): error is HearsayError {
  return error instanceof HearsayError && error.code === code
}
