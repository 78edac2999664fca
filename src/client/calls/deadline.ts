/**
 * The deadline of a call that needs the voters. A node that has just started holds such calls back for a few seconds,
 * and this initial delay is not part of the timeout: a call with a timeout of 1 s that begins 3 s before the end of the
 * delay may take 4 s. The end of the delay can move, because it begins again when another new member appears.
 *
 * Invariant: a deadline never moves back, and is at most `INITIAL_DELAY_MS_MAX` later than it would be without the delay.
 */

import { INITIAL_DELAY_MS_MAX } from '../../core/election/base/former-peers.ts'
import { HearsayError } from '../../core/errors.ts'
import type { Clock, Timers } from '../../core/ports.ts'
import { type CallOptions, TIMEOUT_MS_MAX } from './call-options.ts'

/** A node refuses a call up to half a second before its deadline. With this much time left, the deadline has moved. */
const REPEAT_MS_MIN = 1_000

/** What a caller knows about the initial delay of its node. */
export interface InitialDelay {
  readonly clock: Clock
  /** When the delay ends or has ended, monotonic ms by `clock`; `undefined` if no delay is known. */
  initialDelayEndMs(): number | undefined
}

/** Options for the next request of a call that began at `startedMs`. `timeoutMs` is the default timeout. */
export function remainingOptions(
  { clock, timeoutMs }: { readonly clock: Clock; readonly timeoutMs: number },
  { signal, timeout = timeoutMs }: CallOptions,
  startedMs: number,
): CallOptions {
  return { signal, timeout: Math.max(0, timeout - (clock.monoMs() - startedMs)) }
}

export class Deadline {
  readonly timeoutMs: number
  /** The deadline without any delay, monotonic ms. */
  readonly nominalMs: number
  readonly #delay: InitialDelay
  readonly #startedMs: number
  #extensionMs = 0

  constructor(delay: InitialDelay, timeoutMs: number) {
    this.timeoutMs = timeoutMs
    this.#delay = delay
    this.#startedMs = delay.clock.monoMs()
    this.nominalMs = this.#startedMs + timeoutMs
  }

  /** Monotonic ms. */
  get atMs(): number {
    return this.nominalMs + this.#extend()
  }

  /** The time until the deadline, including the rest of the delay. */
  get leftMs(): number {
    return Math.max(0, this.atMs - this.#delay.clock.monoMs())
  }

  /** The timeout for a request that is a part of this call. It excludes the delay, which the request adds itself. */
  get unusedTimeoutMs(): number {
    return Math.min(this.timeoutMs, this.leftMs)
  }

  /** Whether the node has refused a request, without any effect, only because the delay lasted longer than expected. */
  mayRepeatAfter(error: unknown): boolean {
    if (!(error instanceof HearsayError) || error.maybeApplied) return false
    const lackedVoters = error.code === 'ERR_NO_VOTERS' || error.code === 'ERR_NO_MAJORITY'
    return lackedVoters && this.#extend() > 0 && this.leftMs > Math.min(this.timeoutMs, REPEAT_MS_MIN)
  }

  /** Calls `late` at the deadline, and returns a function that cancels this. Must be called when the call begins. */
  watch(timers: Timers, late: () => void): () => void {
    let awaitedMs = this.#extend()
    const check = (): void => {
      const addedMs = this.#extend() - awaitedMs
      awaitedMs += addedMs
      if (addedMs > 0) cancel = timers.after(addedMs, check)
      else late()
    }
    let cancel = timers.after(Math.min(this.timeoutMs + awaitedMs, TIMEOUT_MS_MAX), check)
    return () => cancel()
  }

  /** Updates and returns the time that the call spends in the delay. */
  #extend(): number {
    const delayedMs = Math.ceil((this.#delay.initialDelayEndMs() ?? this.#startedMs) - this.#startedMs)
    this.#extensionMs = Math.max(this.#extensionMs, Math.min(delayedMs, INITIAL_DELAY_MS_MAX))
    return this.#extensionMs
  }
}
