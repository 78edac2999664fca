/** V8's figures for its heap and its buffers. Unlike the resident size, they fall when memory is freed. */

import { getHeapStatistics } from 'node:v8'
import { collectGarbageNow, PAUSED_HEAP_BYTES_MAX, requestGarbageCollection } from './garbage-collector.ts'

/** From Node.js 26 on, V8's figure omits WebAssembly memory. A store consists of such memory up to this size. */
const OMITTED_STORE_BYTES_MAX = Number.parseInt(process.versions.node, 10) >= 26 ? 2 ** 30 : 0

export interface EngineMemory {
  /** V8 ends the process when its heap reaches this size. */
  readonly heapLimitBytes: number
  /** The figures include garbage, and the store, whose size is `storeBytes`. */
  usage(storeBytes: number): { readonly heapBytes: number; readonly bufferBytes: number }
  /** Calls `done` after a full garbage collection: before it returns if the heap is small, and otherwise later. */
  collect(done: () => void): void
}

export function engineMemory(): EngineMemory {
  const collections = new FinalizationRegistry<() => void>((done) => done())
  return {
    heapLimitBytes: getHeapStatistics().heap_size_limit,
    usage(storeBytes) {
      const { used_heap_size: heapBytes, external_memory: countedBytes } = getHeapStatistics()
      const omittedBytes = storeBytes < OMITTED_STORE_BYTES_MAX ? storeBytes : 0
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
