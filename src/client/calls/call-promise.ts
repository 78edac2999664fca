/**
 * Converts callbacks into promises with useful stack traces. The lower layers create their errors in a timer or while
 * handling a frame, so the original stack does not include the application code that awaits the call.
 */

import { HearsayError } from '../../core/errors.ts'

/** Matches a stack with more than `failedCall` and the frames of Node.js. */
const HAS_CALLER_FRAME = /\n +at (?!failedCall|.*\bnode:)/

/** Settles when `done` is called, or when `start` throws. */
export function toPromise<T = void>(start: (done: (error: unknown, result?: T) => void) => void): Promise<T> {
  return new Promise((resolve) => {
    try {
      start((error, result) => resolve(error === undefined ? (result as T) : failedCall(error)))
    } catch (error) {
      resolve(failedCall(error))
    }
  })
}

/**
 * Rejects with a copy of the error whose stack includes the async functions that await it. Resolve the promise of a
 * failed call with this one. Successful calls have no overhead.
 */
export async function failedCall(error: unknown): Promise<never> {
  // The engine finds the awaiting functions through the chain of promises, which is complete after two microtasks.
  await undefined
  await undefined
  // Keep the original stack of a bug, because it shows where the bug is.
  if (!(error instanceof HearsayError) || error.code === 'ERR_INTERNAL') throw error
  const { code, message, maybeApplied, cause, acks } = error
  const traced = new HearsayError(code, message, { maybeApplied, cause, acks })
  // Some engines have no async stack traces, and the application may not be awaiting the call yet.
  throw HAS_CALLER_FRAME.test(traced.stack ?? '') ? traced : error
}
