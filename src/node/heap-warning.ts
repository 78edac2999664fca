/**
 * Warns before the heap of the process is full. V8 ends a process that reaches its heap limit, and its message does not
 * say what to do.
 */

import type { Logger, Timers } from '../core/ports.ts'
import { HEAP_SHARE_HIGH } from '../diagnosis/memory.ts'
import { heapShare } from '../platform/engine-memory.ts'
import { heapLimitBytes } from '../platform/heap-limit.ts'

const CHECK_INTERVAL_MS = 10_000
/** The warning is repeated only after heap usage has dropped below this fraction. */
const HEAP_SHARE_RELIEVED = 0.7

/** Checks the heap every ten seconds until the returned function is called. */
export function watchHeap(timers: Timers, logger: Logger, share: () => number = heapShare): () => void {
  let isWarned = false
  let cancel = (): void => undefined
  const check = (): void => {
    const used = share()
    if (used > HEAP_SHARE_HIGH && !isWarned) {
      const text =
        'The heap of this process is nearly full, and the process will crash if it fills up. Raise the limit: NODE_OPTIONS=--max-old-space-size=MIB'
      logger.warn({ usedPercent: Math.round(used * 100), limitMiB: Math.round(heapLimitBytes() / 2 ** 20) }, text)
    }
    isWarned = used > HEAP_SHARE_HIGH || (isWarned && used > HEAP_SHARE_RELIEVED)
    cancel = timers.after(CHECK_INTERVAL_MS, check)
  }
  cancel = timers.after(CHECK_INTERVAL_MS, check)
  return () => cancel()
}
