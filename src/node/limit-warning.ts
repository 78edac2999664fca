/**
 * Warns when the memory limit cannot protect the process. The default limit assumes that the node has its container to
 * itself, but an application that embeds the node may use much of it, at the start or later.
 */

import type { Logger, Timers } from '../core/ports.ts'
import type { MemoryReport } from '../core/protocol/report.ts'
import { size } from '../diagnosis/words.ts'

const CHECK_INTERVAL_MS = 1_000
/** The resident memory that one more byte of entries needs, with dead space and buffers. */
const GROWTH_FACTOR = 1.25

interface ProcessMemory {
  availableBytes(): number
  residentBytes(): number | undefined
  report(): Pick<MemoryReport, 'usedBytes' | 'transferBytes' | 'ownLimitBytes'>
}

/** Checks now and then every second, until the returned function is called. Warns once about each limit and container size. */
export function warnIfLimitDoesNotFit(timers: Timers, logger: Pick<Logger, 'warn'>, memory: ProcessMemory): () => void {
  let warned: { readonly ownLimitBytes: number; readonly availableBytes: number } | undefined
  // The memory of deleted entries stays resident for a while, and must not be mistaken for the application's.
  let peakUsedBytes = 0
  let cancel = (): void => {}
  const check = (): void => {
    cancel = timers.after(CHECK_INTERVAL_MS, check)
    const { usedBytes, transferBytes, ownLimitBytes } = memory.report()
    peakUsedBytes = Math.max(peakUsedBytes, usedBytes + transferBytes)
    const availableBytes = memory.availableBytes()
    const hasWarned = warned?.availableBytes === availableBytes && warned.ownLimitBytes === ownLimitBytes
    if (ownLimitBytes === undefined || hasWarned) return
    const residentBytes = memory.residentBytes() ?? 0
    const neededBytes = residentBytes + GROWTH_FACTOR * Math.max(0, ownLimitBytes - peakUsedBytes)
    if (neededBytes <= availableBytes) return
    warned = { ownLimitBytes, availableBytes }
    const problem =
      ownLimitBytes > availableBytes
        ? 'exceeds the memory of the container or machine'
        : 'does not fit beside the memory that this process already uses'
    logger.warn(
      { memoryLimit: size(ownLimitBytes), resident: size(residentBytes), available: size(availableBytes) },
      `The memory limit ${problem}, so it cannot protect the process. Lower memoryBytesMax`,
    )
  }
  check()
  return () => cancel()
}
