/** Two ways to make V8 collect its garbage, neither of which needs a flag on the command line. */

import { clearTimeout, setTimeout } from 'node:timers'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { allocateUncountedPages } from './system-pages.ts'

/** A larger heap is only collected incrementally, because the pause would be too long. */
export const PAUSED_HEAP_BYTES_MAX: number = 128 * 2 ** 20
/** Before version 15, V8 starts an incremental collection once buffers have grown by 64 MiB since the last one. */
const BALLAST_BYTES = 65 * 2 ** 20
/** The incremental collection of a small heap takes a fraction of this time. */
const REQUEST_TIMEOUT_MS = 500

type Collector = (options?: { readonly type: 'minor' }) => void

let collector: Collector | undefined
/** Runs from a request until the next full collection. */
let requestTimer: NodeJS.Timeout | undefined
const sentinels = new FinalizationRegistry<() => void>((done) => done())

/**
 * Calls `done` in a turn after the next full collection. A minor collection would finalize a new object too, but V8
 * allocates symbols in the old generation.
 */
export function afterFullCollection(done: () => void): void {
  sentinels.register(Symbol('sentinel'), done)
}

/**
 * Starts an incremental collection. V8 has no interface for that, so if it ignores the ballast, a small heap is collected in
 * a pause instead, and a large one is left to V8.
 */
export function requestGarbageCollection(): void {
  if (requestTimer === undefined) {
    afterFullCollection(endRequest)
    requestTimer = setTimeout(collectOverdueGarbage, REQUEST_TIMEOUT_MS).unref()
  }
  dropBallast()
}

/** Pauses the process until all unused buffers are free. Falls back to the ballast if the runtime does not support that. */
export function collectGarbageNow(): void {
  collect()
  // A background thread frees the buffers, and the next collection waits for it.
  collectYoungGarbage()
}

/** Pauses the process for a minor collection, whose duration does not grow with the heap. */
export function collectYoungGarbage(): void {
  collect({ type: 'minor' })
}

function collect(...options: Parameters<Collector>): void {
  collector ??= exposedCollector() ?? exposeCollector() ?? dropBallast
  collector(...options)
}

function endRequest(): void {
  clearTimeout(requestTimer)
  requestTimer = undefined
}

function collectOverdueGarbage(): void {
  endRequest()
  if (getHeapStatistics().used_heap_size <= PAUSED_HEAP_BYTES_MAX) collectGarbageNow()
}

/** The pages of the ballast are never touched, so it takes no memory. */
function dropBallast(): void {
  try {
    allocateUncountedPages(BALLAST_BYTES)
  } catch (error) {
    // A failed allocation serves the purpose too, because V8 collects all garbage before it throws.
    if (!(error instanceof RangeError)) throw error
  }
}

function exposedCollector(): Collector | undefined {
  return runInNewContext('globalThis.gc')
}

function exposeCollector(): Collector | undefined {
  if ('bun' in process.versions) return undefined
  setFlagsFromString('--expose-gc')
  const exposed = exposedCollector()
  setFlagsFromString('--no-expose-gc')
  return exposed
}
