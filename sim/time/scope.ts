/**
 * Says whose code is running: that of a workload, of one of its processes, or of neither. The scope follows promises and
 * callbacks, so other code in the same thread, such as a test runner or a second simulation, never sees it.
 */

import { AsyncLocalStorage } from 'node:async_hooks'
import type { Rng } from '../../src/core/model/rng.ts'

/** The time and the random numbers of a workload, or of one run of a process. */
export interface Scope {
  /** Once the run is over, code that it has left behind belongs to the outside. */
  readonly isOver: boolean
  readonly random: Rng
  /** Timer id → timer, for those whose id the program has read. */
  readonly timerIds: Map<number, Disposable>
  /** Simulated ms since the start of the run. */
  elapsedMs(): number
  /** Returns a function that cancels the call. `isAwaited` says whether the end of the run waits for it. */
  setTimer(ms: number, call: () => void, isAwaited: () => boolean): () => void
  /** Ends the run with an error that no code of the program can catch. */
  fail(error: unknown): void
  /** The program has started a real operation. */
  startedReal(type: string, resource: object): void
}

const storage = new AsyncLocalStorage<Scope | undefined>()

export function currentScope(): Scope | undefined {
  const scope = storage.getStore()
  return scope?.isOver === false ? scope : undefined
}

/** Without a scope, `call` gets real time. */
export function inScope<Result>(scope: Scope | undefined, call: () => Result): Result {
  return storage.run(scope, call)
}
