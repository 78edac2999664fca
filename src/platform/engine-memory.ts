/** V8's figures for its heap and its buffers. Unlike the resident size, they fall when memory is freed. */

import { getHeapStatistics } from 'node:v8'
import { collectGarbageNow, PAUSED_HEAP_BYTES_MAX, requestGarbageCollection } from './garbage-collector.ts'
import { livePageBytes } from './system-pages.ts'

/** From Node.js 26 on, V8's figure omits WebAssembly memory. Deno does too, and reports such a version. */
const OMITS_PAGES = Number.parseInt(process.versions.node, 10) >= 26

export interface EngineMemory {
  /** V8 ends the process when its heap reaches this size. */
  readonly heapLimitBytes: number
  /** The figures include garbage, and the store, whose size is `storeBytes`. */
  usage(storeBytes: number): { readonly heapBytes: number; readonly bufferBytes: number }
  /** Calls `done` after a full garbage collection: before it returns if the heap is small, and otherwise later. */
  collect(done: () => void): void
}

export function heapLimitBytes(): number {
  return getHeapStatistics().heap_size_limit
}

/** The used share of the heap limit, 0 to 1. */
export function heapShare(): number {
  const { used_heap_size: usedBytes, heap_size_limit: limitBytes } = getHeapStatistics()
  return usedBytes / limitBytes
}

/** Returns `undefined` under Bun, whose heap includes the buffers, and whose heap limit is only a multiple of its size. */
export function engineMemory(): EngineMemory | undefined {
  if ('bun' in process.versions) return undefined
  const collections = new FinalizationRegistry<() => void>((done) => done())
  return {
    heapLimitBytes: heapLimitBytes(),
    usage(storeBytes) {
      const { used_heap_size: heapBytes, external_memory: countedBytes } = getHeapStatistics()
      // Pages beyond the size of the store may be free already, because their finalizers run only in a later turn.
      const omittedBytes = OMITS_PAGES ? Math.min(livePageBytes(), storeBytes) : 0
      return { heapBytes, bufferBytes: countedBytes + omittedBytes }
    },
    collect(done) {
      if (getHeapStatistics().used_heap_size > PAUSED_HEAP_BYTES_MAX) {
        collections.register({}, done)
        requestGarbageCollection()
        return
      }
      collectGarbageNow()
      done()
    },
  }
}
