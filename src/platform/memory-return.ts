/**
 * Returns the memory of deleted entries to the system. The store only drops its references to buffers, and V8 frees
 * them in its next full garbage collection. It starts one when the process allocates, so an idle node would keep them
 * indefinitely.
 */

import type { Timers } from '../core/ports.ts'
import { requestGarbageCollection } from './garbage-collector.ts'

const CHECK_INTERVAL_MS = 5_000
/** A drop in usage triggers collections only if it reaches both this size and this fraction of the peak. */
const DROP_BYTES_MIN = 16 * 2 ** 20
const DROP_SHARE_MIN = 1 / 8
/**
 * A collection is requested at these checks, counted from the drop in usage. The store may need a while to empty its
 * chunks.
 */
const REQUESTING_CHECKS: readonly number[] = [0, 1, 6]

/** Requests garbage collections after each large drop of `usedBytes`, until the returned function is called. */
export function returnFreedMemory(
  timers: Timers,
  usedBytes: () => number,
  request: () => void = requestGarbageCollection,
): () => void {
  /** The greatest size since the latest drop. */
  let peakBytes = usedBytes()
  let checksSinceDrop = Number.POSITIVE_INFINITY
  const check = (): void => {
    const bytes = usedBytes()
    const hasDropped = peakBytes - bytes >= Math.max(DROP_BYTES_MIN, DROP_SHARE_MIN * peakBytes)
    peakBytes = hasDropped ? bytes : Math.max(peakBytes, bytes)
    checksSinceDrop = hasDropped ? 0 : checksSinceDrop + 1
    if (REQUESTING_CHECKS.includes(checksSinceDrop)) request()
    cancel = timers.after(CHECK_INTERVAL_MS, check)
  }
  let cancel = timers.after(CHECK_INTERVAL_MS, check)
  return () => cancel()
}
