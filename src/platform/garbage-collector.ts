/** Two ways to make V8 collect its garbage, neither of which needs a flag on the command line. */

import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { allocatePages } from '../core/store/table/system-pages.ts'

/** V8 starts an incremental collection once buffers have grown by 64 MiB since the last one. */
const BALLAST_BYTES = 65 * 2 ** 20

type Collector = (options?: { readonly type: 'minor' }) => void

let collector: Collector | undefined

/** Starts an incremental collection by dropping a large buffer. Its pages are never touched, so it takes no memory. */
export function requestGarbageCollection(): void {
  try {
    allocatePages(BALLAST_BYTES)
  } catch (error) {
    // A failed allocation serves the purpose too, because V8 collects all garbage before it throws.
    if (!(error instanceof RangeError)) throw error
  }
}

/**
 * Pauses the process until all unused buffers are free. Falls back to an incremental collection if the runtime does not
 * support that.
 */
export function collectGarbageNow(): void {
  collector ??= exposedCollector() ?? exposeCollector() ?? requestGarbageCollection
  collector()
  // A background thread frees the buffers, and the next collection waits for it.
  collector({ type: 'minor' })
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
