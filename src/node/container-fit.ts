/** Fits a node into the memory of its process: sizes its queues, and starts the tasks that watch and return memory. */

import type { Logger } from '../core/ports.ts'
import type { Host } from '../host/host.ts'
import { HOST_DEFAULTS, type QueueLimits } from '../host/host-options.ts'
import { limitBufferGarbage } from '../platform/buffer-garbage.ts'
import { systemTimers } from '../platform/clock.ts'
import { watchHeap } from '../platform/heap-watch.ts'
import { availableMemoryBytes, residentBytes } from '../platform/memory.ts'
import { returnFreedMemory } from '../platform/memory-return.ts'
import { warnIfLimitDoesNotFit } from './limit-warning.ts'

/** The bounds of queues and garbage are multiples of this unit. `docs/memory.md` adds them up. */
export function queueUnitBytes(availableBytes: number): number {
  return Math.min(64 * 2 ** 20, Math.max(8 * 2 ** 20, Math.floor(availableBytes / 128)))
}

export function queueLimits(availableBytes: number): QueueLimits {
  const unitBytes = queueUnitBytes(availableBytes)
  return {
    logQueueBytesMax: Math.min(2 * unitBytes, HOST_DEFAULTS.logQueueBytesMax),
    scanSnapshotBytesMax: unitBytes,
    backupQueueBytesMax: unitBytes / 2,
    heldMessageBytesMax: unitBytes / 2,
  }
}

/** Runs until the returned function is called. Start it before the host, because replay and joining produce garbage. */
export function superviseMemory(host: Host, logger: Logger): () => void {
  const availableBytes = availableMemoryBytes()
  const ends = [
    watchHeap(systemTimers, logger),
    returnFreedMemory(systemTimers, () => host.memory.usedBytes + host.memory.transferBytes),
    limitBufferGarbage(systemTimers, { availableBytes, garbageBytesMax: queueUnitBytes(availableBytes) }),
    warnIfLimitDoesNotFit(systemTimers, logger, { availableBytes, residentBytes, report: () => host.memory }),
  ]
  return () => {
    for (const end of ends) end()
  }
}
