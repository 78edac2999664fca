/** Interprets the answer of `statfs`. */

import type { StatsFs } from 'node:fs'
import type { DiskUsage } from '../core/ports.ts'

/** The values of `type` on Linux for ramfs and tmpfs. */
const IN_MEMORY: readonly number[] = [0x858458f6, 0x01021994]

type Stats = Pick<StatsFs, 'type' | 'blocks' | 'bfree' | 'bavail' | 'frsize'>

/** Blocks count in `frsize`. `bsize` is only the preferred size of a transfer, which is 256 times as large on virtiofs. */
export function usageOf({ type, blocks, bfree, bavail, frsize }: Stats): DiskUsage {
  return { usedBytes: (blocks - bfree) * frsize, freeBytes: bavail * frsize, isMemory: IN_MEMORY.includes(type) }
}
