/**
 * Observes the promise of a call without replacing it. A derived promise would delay the program by a microtask, which can
 * put its next request into another frame, and so change the run of a seed. A second reaction has two side effects, which
 * are undone here: it hides a rejection that the program ignores, and it keeps the engine from finding the callers for the
 * stack of an error.
 */

import { HearsayError } from '../../src/core/errors.ts'

type CallSite = { readonly stack?: string }

/** The callers of the call that the program is making. The engine formats them only if they are read. */
let callSite: CallSite | undefined
/** The promise of a call → one that rejects with it, and stays unhandled until the program uses the former. */
const echoes = new WeakMap<object, Promise<unknown>>()
/** Several calls can fail with the same error. */
const completed = new WeakSet<object>()

/** `await`, `then` and `Promise.all` all read the constructor of a promise. */
const TAPPED: object = Object.create(Promise.prototype, {
  constructor: {
    get(this: object) {
      echoes.get(this)?.catch(() => {})
      echoes.delete(this)
      return Promise
    },
  },
})

/** Runs `call`, which the program has entered through the function `entry`. */
export function atCallSite<T>(entry: (...args: never[]) => unknown, call: () => T): T {
  const outer = callSite
  callSite = {}
  Error.captureStackTrace(callSite, entry)
  try {
    return call()
  } finally {
    callSite = outer
  }
}

/** The listeners run before the program continues. Call it within `atCallSite`. */
export function tapPromise<T>(
  promise: Promise<T>,
  resolved: ((value: T) => void) | undefined,
  rejected: ((error: unknown) => void) | undefined,
): void {
  const site = callSite
  const echo = promise.then(resolved, (error: unknown) => {
    showCallers(error, site)
    rejected?.(error)
    throw error
  })
  echoes.set(promise, echo)
  Object.setPrototypeOf(promise, TAPPED)
}

/** A bug keeps its stack, and so does an error of the program's own function. */
function showCallers(error: unknown, site: CallSite | undefined): void {
  const isOfCall = error instanceof HearsayError && error.code !== 'ERR_INTERNAL'
  if (!isOfCall || site === undefined || completed.has(error)) return
  completed.add(error)
  const frames = site.stack?.split('\n').slice(1) ?? []
  error.stack = [String(error), ...frames].join('\n')
}
