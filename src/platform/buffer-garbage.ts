/**
 * Bounds the memory of buffers that are no longer used: frames, log records, and chunks that the store has released. V8
 * lets 64 MiB of them accumulate however small the container is, and `malloc` never returns that memory to the system.
 */

import { getHeapStatistics } from 'node:v8'
import { collectGarbageNow, PAUSED_HEAP_BYTES_MAX, requestGarbageCollection } from './garbage-collector.ts'
import { allocatedPageBytes } from './system-pages.ts'

/** The cost of a collection grows with the heap, so an application with a large heap gets fewer of them. */
const HEAP_SHARE = 1 / 4
/** V8 starts a collection by itself once buffers have grown by this much. */
const ENGINE_GARBAGE_BYTES = 64 * 2 ** 20

interface Usage {
  /** Includes the buffers that await collection. */
  readonly bufferBytes: number
  /** All pages that were ever allocated for chunks. `bufferBytes` omits them. */
  readonly pageBytes: number
  readonly heapBytes: number
}

export interface Engine {
  usage(): Usage
  requestCollection(): void
  collectNow(): void
}

const V8: Engine = {
  usage() {
    const { external_memory: bufferBytes, used_heap_size: heapBytes } = getHeapStatistics()
    return { bufferBytes, pageBytes: allocatedPageBytes(), heapBytes }
  },
  requestCollection: requestGarbageCollection,
  collectNow: collectGarbageNow,
}

export class BufferGarbage {
  readonly #engine: Engine
  /** The smallest sizes since the latest collection. Anything above them may be garbage. */
  #baseline: Usage

  constructor(engine: Engine = V8) {
    this.#engine = engine
    this.#baseline = engine.usage()
  }

  /**
   * Collects if buffers have grown by more than `bytesMax`. `isUrgent`: memory is so short that the process can neither
   * keep allocating during an incremental collection, nor let its heap double.
   */
  limitTo(bytesMax: number, isUrgent: boolean): void {
    if (bytesMax >= ENGINE_GARBAGE_BYTES && !isUrgent) return
    const { bufferBytes, pageBytes, heapBytes } = this.#engine.usage()
    this.#baseline = {
      bufferBytes: Math.min(this.#baseline.bufferBytes, bufferBytes),
      pageBytes: this.#baseline.pageBytes,
      heapBytes: Math.min(this.#baseline.heapBytes, heapBytes),
    }
    const allowedBytes = Math.max(bytesMax, HEAP_SHARE * heapBytes)
    const grownBytes = Math.max(bufferBytes - this.#baseline.bufferBytes, pageBytes - this.#baseline.pageBytes)
    const haveBuffersGrown = grownBytes > allowedBytes
    const hasHeapGrown = isUrgent && heapBytes - this.#baseline.heapBytes > bytesMax + allowedBytes
    if (haveBuffersGrown || hasHeapGrown) this.#collect(isUrgent, heapBytes)
  }

  /** Collects even if buffers have not grown, because a chunk that the store releases is part of the baseline. */
  freeReleasedChunks(): void {
    const { heapBytes } = this.#engine.usage()
    if (heapBytes <= PAUSED_HEAP_BYTES_MAX) this.#collect(true, heapBytes)
    else this.limitTo(0, true)
  }

  #collect(isUrgent: boolean, heapBytes: number): void {
    if (isUrgent && heapBytes <= PAUSED_HEAP_BYTES_MAX) this.#engine.collectNow()
    else this.#engine.requestCollection()
    this.#baseline = this.#engine.usage()
  }
}
