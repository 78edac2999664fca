/** Measures the memory that synchronous work keeps alive while a store allocates chunks. */

import { expect, onTestFinished } from 'vitest'
import { collectGarbageNow } from '../../src/platform/garbage-collector.ts'
import { largeChunkListeners } from '../../src/platform/system-pages.ts'

function bufferBytes(): number {
  collectGarbageNow()
  return process.memoryUsage().external
}

/** The most that buffers have grown during the work, measured at each call of `allocateSystemChunk`. */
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
