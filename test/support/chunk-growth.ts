/** Measures the memory that synchronous work keeps alive while a store allocates chunks. */

import { expect, onTestFinished } from 'vitest'
import { largeChunkListeners } from '../../src/core/store/table/chunks.ts'
import { collectGarbageNow } from '../../src/platform/garbage-collector.ts'

function bufferBytes(): number {
  collectGarbageNow()
  return process.memoryUsage().external
}

/** The most that buffers have grown during the work, measured whenever a store is about to allocate a chunk. */
export function growthDuring(work: () => void): number {
  const formerBytes = bufferBytes()
  const sizes: number[] = []
  const measure = (): void => void sizes.push(bufferBytes())
  largeChunkListeners.add(measure)
  onTestFinished(() => void largeChunkListeners.delete(measure))
  work()
  expect(sizes.length).toBeGreaterThan(2)
  return Math.max(...sizes) - formerBytes
}
