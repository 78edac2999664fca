/**
 * Notices the real operations that code in a scope starts: I/O, and timers that it has set through a copy of the real
 * function. Only Node.js reports them.
 */

import { type AsyncHook, createHook } from 'node:async_hooks'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { clearTimeout } from 'node:timers'
import { currentScope } from './scope.ts'

/** A `fetch` over an open connection creates no resource, so only this channel shows it. */
const FETCH = 'undici:request:create'

/** The type of a resource → what the program uses. */
export const REAL_IO: Readonly<Record<string, string>> = {
  [FETCH]: 'the network',
  FSREQCALLBACK: 'files',
  FSREQPROMISE: 'files',
  GETADDRINFOREQWRAP: 'the network',
  HTTPCLIENTREQUEST: 'the network',
  PIPECONNECTWRAP: 'the network',
  TCPCONNECTWRAP: 'the network',
  TCPSERVERWRAP: 'the network',
  PROCESSWRAP: 'a child process',
  WORKER: 'a worker thread',
}

const TIMEOUT_MS_MAX = 2 ** 31 - 1
const RESOLVER = /^function ?\(\) \{\s*\[native code\]/

let hook: AsyncHook | undefined
let holders = 0

/** Reports each operation to its scope, until the returned function is called. Runs may overlap. */
export function watchRealOperations(): () => void {
  if ('Bun' in globalThis || 'Deno' in globalThis) return () => {}
  hook ??= createHook({
    trackPromises: false,
    init: (_id, type, _trigger, resource) => currentScope()?.startedReal(type, resource),
  })
  if (holders++ === 0) hook.enable()
  const fetched = (): void => currentScope()?.startedReal(FETCH, {})
  subscribe(FETCH, fetched)
  return () => {
    unsubscribe(FETCH, fetched)
    if (--holders === 0) hook?.disable()
  }
}

/** The fields of a `Timeout` of Node.js. If a release renames them, such a sleep stays real, and the run warns of it. */
interface RealTimeout {
  _idleTimeout?: number
  readonly _onTimeout: ((...args: unknown[]) => void) | null
  readonly _timerArgs?: unknown[]
  readonly _repeat?: number | null
}

/** A real timer that no longer fires by itself. */
export interface StoppedSleep {
  readonly ms: number
  /** Does nothing if the program has cleared the timer. */
  wake(): void
  release(): void
}

/**
 * Modules copy timer functions when they load, as in `const sleep = promisify(setTimeout)`, so no replacement reaches them.
 * Test runners do the same in order to stay real. But their timeouts run code, while a sleep only resolves a promise. So
 * this stops a timer that is being created if its callback is the `resolve` of a promise.
 */
export function stopIfSleep(resource: object): StoppedSleep | undefined {
  const timer = resource as RealTimeout
  const handle = resource as NodeJS.Timeout
  const { _onTimeout: callback, _idleTimeout: ms } = timer
  const isResolver = callback?.name === '' && RESOLVER.test(Function.prototype.toString.call(callback))
  if (!isResolver || ms === undefined || timer._repeat !== null) return undefined
  timer._idleTimeout = TIMEOUT_MS_MAX
  handle.unref()
  return { ms, wake: () => timer._onTimeout?.(...(timer._timerArgs ?? [])), release: () => clearTimeout(handle) }
}
