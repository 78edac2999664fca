/** Interprets the answer of `statfs`. */

import type { StatsFs } from 'node:fs'
import type { DiskUsage } from '../core/ports.ts'

/** The values of `type` on Linux. */
const TYPES = {
  btrfs: 0x9123683e,
  ceph: 0x00c36400,
  exfat: 0x2011bab0,
  ext4: 0xef53,
  nfs: 0x6969,
  ramfs: 0x858458f6,
  tmpfs: 0x01021994,
  xfs: 0x58465342,
  zfs: 0x2fc12fc1,
} as const

const IN_MEMORY: readonly number[] = [TYPES.ramfs, TYPES.tmpfs]
/** All of the above count their blocks in `bsize`. The exceptions cannot be listed, since any layer above virtiofs is one. */
const COUNTING_IN_BSIZE: readonly number[] = Object.values(TYPES)
/** Assuming too small a block only costs checkpoints, whereas too large a one lets the log fill the disk. */
const ASSUMED_BLOCK_BYTES_MAX = 4096

type Stats = Pick<StatsFs, 'type' | 'blocks' | 'bfree' | 'bavail' | 'bsize'> & { readonly frsize?: number }

export function usageOf(stats: Stats, platform: NodeJS.Platform = process.platform): DiskUsage {
  const { type, blocks, bfree, bavail } = stats
  const blockBytes = blockBytesOf(stats, platform)
  return {
    usedBytes: (blocks - bfree) * blockBytes,
    freeBytes: bavail * blockBytes,
    isMemory: IN_MEMORY.includes(type),
  }
}

/**
 * Blocks count in `frsize`, which older runtimes do not report. `bsize` may be only the preferred size of a transfer,
 * which is 256 times as large on virtiofs. On Windows, it is the size of a cluster.
 */
function blockBytesOf({ type, bsize, frsize }: Stats, platform: NodeJS.Platform): number {
  if (frsize) return frsize
  const countsInBsize = platform === 'win32' || COUNTING_IN_BSIZE.includes(type)
  return countsInBsize ? bsize : Math.min(bsize, ASSUMED_BLOCK_BYTES_MAX)
}
