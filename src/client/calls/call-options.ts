/**
 * Validation and errors for `signal` and `timeout`, which every call accepts. Invalid options are rejected before
 * anything changes. Each store implements the waiting itself.
 */

import { HearsayError, invalidArgument } from '../../core/errors.ts'

/** Options of every call. */
export interface CallOptions {
  /** Aborts the call, which fails with `ERR_ABORTED`. It is never sent afterwards, but a node that has it may still apply it. */
  readonly signal?: AbortSignal | undefined
  /**
   * The timeout of the call, in ms, ≥ 0. Default: the client's `timeout` on a remote store, and none on an embedded
   * one. For agreed calls, leases and changes of the voters, it excludes the wait of about 4 s after a node's start.
   */
  readonly timeout?: number | undefined
}

/** The default timeout of a client's calls, including the wait for a connection. */
export const TIMEOUT_MS_DEFAULT = 10_000
/** The longest delay that timers support, 24.8 days. Longer timeouts, including `Infinity`, are capped at this. */
export const TIMEOUT_MS_MAX: number = 2 ** 31 - 1

/** Throws `ERR_INVALID_ARGUMENT` for a wrong type or range, and `ERR_ABORTED` when `signal` is aborted already. */
export function checkCallOptions(options: CallOptions | undefined): void {
  if (options === undefined) return
  if (typeof options !== 'object' || options === null) throw invalidArgument('options must be an object')
  const { signal, timeout } = options
  if (timeout !== undefined && !(typeof timeout === 'number' && timeout >= 0)) {
    throw invalidArgument('timeout must be a number of milliseconds, 0 or more')
  }
  if (signal === undefined) return
  if (typeof signal?.addEventListener !== 'function') throw invalidArgument('signal must be an AbortSignal')
  if (signal.aborted) throw abortedError(signal, false)
}

/** Whether an option is a whole number from `least` to `most`. */
export function isWhole(value: unknown, least: number, most: number = Number.MAX_SAFE_INTEGER): value is number {
  return Number.isSafeInteger(value) && Number(value) >= least && Number(value) <= most
}

/**
 * The pending calls of each signal. A signal has one listener for all of them, because Node.js warns at more than ten.
 */
const endedBy = new WeakMap<EventTarget, Set<(signal: AbortSignal) => void>>()

function abortAll({ target }: Event): void {
  const signal = target as AbortSignal
  for (const end of endedBy.get(signal) ?? []) end(signal)
}

/** Calls `end` when the signal is aborted. The returned function cancels this. */
export function onAbort(signal: AbortSignal | undefined, end: (signal: AbortSignal) => void): () => void {
  if (signal === undefined) return () => {}
  const ends = endedBy.get(signal) ?? new Set()
  if (ends.size === 0) signal.addEventListener('abort', abortAll)
  endedBy.set(signal, ends.add(end))
  return () => {
    ends.delete(end)
    if (ends.size === 0) signal.removeEventListener('abort', abortAll)
  }
}

export function abortedError(signal: AbortSignal, maybeApplied: boolean): HearsayError {
  return new HearsayError('ERR_ABORTED', 'the caller aborted the call', { maybeApplied, cause: signal.reason })
}

export function timeoutError(timeoutMs: number, maybeApplied: boolean): HearsayError {
  return new HearsayError('ERR_TIMEOUT', `no answer within ${Math.ceil(timeoutMs)} ms`, { maybeApplied })
}

export function closedError(maybeApplied = false): HearsayError {
  return new HearsayError('ERR_CLOSED', 'the store was closed', { maybeApplied })
}

/** Marks an error as `maybeApplied`, because part of the call or an earlier attempt may have taken effect. */
export function asMaybeApplied({ code, message, cause }: HearsayError): HearsayError {
  return new HearsayError(code, message, { maybeApplied: true, cause })
}
