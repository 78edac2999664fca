/**
 * Keeps the async context (`AsyncLocalStorage`) of a caller for a function of the application that runs later. Queues,
 * sockets and timers are shared by all callers, so without this the function would see the context of another request.
 *
 * A function that runs before its call returns, or after an `await` of that call, has the right context already. So plain
 * reads and writes never come here.
 */

import { usableProcess } from './runtime-globals.ts'

/** Edge runtimes have this global, but no usable `process`. */
interface EdgeGlobals {
  readonly AsyncLocalStorage?: { snapshot?(): <Result>(call: () => Result) => Result }
}

/** Returns a function that runs `call` in the current context. Browsers have no contexts, and get `call` itself. */
export function inCallerContext<Args extends unknown[], Result>(
  call: (...args: Args) => Result,
): (...args: Args) => Result {
  const { AsyncLocalStorage } = globalThis as EdgeGlobals
  if (AsyncLocalStorage?.snapshot !== undefined) {
    const run = AsyncLocalStorage.snapshot()
    return (...args) => run(() => call(...args))
  }
  // An import would keep the client out of bundles for browsers.
  const hooks = usableProcess()?.getBuiltinModule?.('async_hooks')
  if (hooks === undefined) return call
  const resource = new hooks.AsyncResource('hearsay')
  return (...args) => resource.runInAsyncScope(call, undefined, ...args)
}
