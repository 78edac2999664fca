/**
 * Bounds the memory of buffers that are no longer used: frames, log records, and chunks that the store has released. V8
 * lets 64 MiB of them accumulate before it collects them, however small the container is.
 */

import { getHeapStatistics } from 'node:v8'
import type { Timers } from '../core/ports.ts'
import { residentBytes } from './memory.ts'
import { requestGarbageCollection } from './memory-return.ts'

const CHECK_INTERVAL_MS = 100
/** The interval while buffers grow quickly. */
const BUSY_INTERVAL_MS = 10
const BUSY_GROWTH_BYTES = 2 ** 20
/** A process that uses less than this share of the available memory has room for V8's own schedule. */
const CROWDED_SHARE = 1 / 2
/** The cost of a collection grows with the heap, so an application with a large heap gets fewer of them. */
const HEAP_SHARE = 1 / 4

interface GarbageLimits {
  readonly availableBytes: number
  /** The growth of buffers that triggers a collection. */
  readonly garbageBytesMax: number
}

export interface Engine {
  /** `bufferBytes` includes the buffers that await collection. */
  usage(): { readonly bufferBytes: number; readonly heapBytes: number }
  residentBytes(): number | undefined
  collect(): void
}

const V8: Engine = {
  usage() {
    const { external_memory: bufferBytes, used_heap_size: heapBytes } = getHeapStatistics()
    return { bufferBytes, heapBytes }
  },
  residentBytes,
  collect: requestGarbageCollection,
}

/** Requests a garbage collection whenever buffers have grown too much, until the returned function is called. */
export function limitBufferGarbage(timers: Timers, limits: GarbageLimits, engine: Engine = V8): () => void {
  let previousBytes = engine.usage().bufferBytes
  /** The least size of all buffers since the latest request. Anything above it may be garbage. */
  let baselineBytes = previousBytes
  const isCrowded = (): boolean =>
    (engine.residentBytes() ?? limits.availableBytes) > CROWDED_SHARE * limits.availableBytes
  const check = (): void => {
    const { bufferBytes, heapBytes } = engine.usage()
    baselineBytes = Math.min(baselineBytes, bufferBytes)
    const hasGrown = bufferBytes - baselineBytes > Math.max(limits.garbageBytesMax, HEAP_SHARE * heapBytes)
    if (hasGrown) {
      if (isCrowded()) engine.collect()
      baselineBytes = engine.usage().bufferBytes
    }
    const isBusy = Math.abs(bufferBytes - previousBytes) > BUSY_GROWTH_BYTES
    previousBytes = bufferBytes
    cancel = timers.after(isBusy ? BUSY_INTERVAL_MS : CHECK_INTERVAL_MS, check)
  }
  let cancel = timers.after(CHECK_INTERVAL_MS, check)
  return () => cancel()
}
