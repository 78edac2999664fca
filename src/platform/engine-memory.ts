/** V8's figures for its heap and its buffers. Unlike the resident size, they fall when memory is freed. */

import { getHeapStatistics } from 'node:v8'
import {
  afterFullCollection,
  collectGarbageNow,
  collectYoungGarbage,
  PAUSED_HEAP_BYTES_MAX,
  requestGarbageCollection,
} from './garbage-collector.ts'
import { heapLimitBytes } from './heap-limit.ts'
import { livePageBytes } from './system-pages.ts'

/** Above this share, somebody may act on the figure, so it must not include young garbage, which can be half of a small heap. */
const EXACT_SHARE_MIN = 0.7

export interface EngineMemory {
  /** V8 ends the process when its heap reaches this size. */
  readonly heapLimitBytes: number
  /** The figures include garbage, and the store, whose size is `storeBytes`. */
  usage(storeBytes: number): { readonly heapBytes: number; readonly bufferBytes: number }
  /** Calls `done` after a full garbage collection: before it returns if the heap is small, and otherwise later. */
  collect(done: () => void): void
}

/** The used share of the heap limit, 0 to 1. */
export function heapShare(): number {
  const measure = (): number => Math.min(1, getHeapStatistics().used_heap_size / heapLimitBytes())
  if (measure() > EXACT_SHARE_MIN && !('bun' in process.versions)) collectYoungGarbage()
  return measure()
}

/** Returns `undefined` under Bun, whose heap includes the buffers, and whose heap limit is only a multiple of its size. */
export function engineMemory(): EngineMemory | undefined {
  if ('bun' in process.versions) return undefined
  return {
    heapLimitBytes: heapLimitBytes(),
    usage(storeBytes) {
      const { used_heap_size: heapBytes, external_memory: countedBytes } = getHeapStatistics()
      // V8's figure omits WebAssembly memory. Pages beyond the size of the store may be free already, because their
      // finalizers run only in a later turn.
      const omittedBytes = Math.min(livePageBytes(), storeBytes)
      return { heapBytes, bufferBytes: countedBytes + omittedBytes }
    },
    collect(done) {
      if (getHeapStatistics().used_heap_size > PAUSED_HEAP_BYTES_MAX) {
        afterFullCollection(done)
        requestGarbageCollection()
        return
      }
      collectGarbageNow()
      done()
    },
  }
}
