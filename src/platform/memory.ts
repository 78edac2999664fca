/** The memory that this process may use, and the default limits of a node that follow from it. */

import { totalmem } from 'node:os'
import type { ContainerMemory } from '../core/ports.ts'
import type { LimitValues } from './cgroup-limits.ts'

/** Node.js, the code, buffers of links and of the log, and the heap of a busy node, in bytes. */
const PROCESS_BYTES = 128 * 2 ** 20
/** The least memory that counts as available for entries, however small the container is, in bytes. */
const USABLE_BYTES_MIN = 32 * 2 ** 20
/** A store can address only 16 GiB, including dead space, so memory beyond this size does not raise its limits. */
const USABLE_BYTES_MAX = 15 * 2 ** 30
/** Above this share of the available memory, the next allocations may get the process killed. */
const RESIDENT_SHARE_MAX = 0.9
/**
 * The default limit as a fraction of the usable memory. The rest is reserved for transfers, dead space in the store,
 * and buffers that await garbage collection.
 */
const LIMIT_SHARE = 0.7
const CEILING_SHARE = 0.85

export interface MemoryBounds {
  readonly memoryBytesMax: number
  readonly memoryCeilingBytes: number
}

export interface ContainerSize {
  /** The memory that the process can use at full speed: `hardBytes`, or `memory.high` if that is less. */
  readonly availableBytes: number
  /** The process is killed above this: the hard limit of the container, or else the memory of the machine. */
  readonly hardBytes: number
}

/** Node.js also knows limits other than cgroups. Without any it reports 0, `undefined` or a huge number. */
export function reportedLimitBytes(): number {
  return process.constrainedMemory() || Number.POSITIVE_INFINITY
}

export function containerSize(limits: LimitValues, reportedBytes: number = reportedLimitBytes()): ContainerSize {
  const isHard = reportedBytes < limits.highBytes && !limits.softBytes.includes(reportedBytes)
  const hardBytes = Math.min(limits.hardBytes, isHard ? reportedBytes : Number.POSITIVE_INFINITY, totalmem())
  return { availableBytes: Math.min(hardBytes, limits.highBytes), hardBytes }
}

/** The resident size of this process; `undefined` if the system does not reveal it at the moment. */
export function residentBytes(): number | undefined {
  try {
    return process.memoryUsage.rss()
  } catch {
    // On Linux this opens a file in /proc, which fails while the process has no free file descriptor.
    return undefined
  }
}

/** `givenBytes`: the option `memoryBytesMax`; 0 switches both bounds off. */
export function memoryBounds(givenBytes: number | undefined, availableBytes: number): MemoryBounds {
  const usableBytes = Math.min(Math.max(availableBytes - PROCESS_BYTES, USABLE_BYTES_MIN), USABLE_BYTES_MAX)
  return {
    memoryBytesMax: givenBytes ?? Math.floor(LIMIT_SHARE * usableBytes),
    memoryCeilingBytes: givenBytes === 0 ? 0 : Math.floor(CEILING_SHARE * usableBytes),
  }
}

/**
 * If an upgraded node has to raise its default limit, it raises it at least to this value. In a small container the
 * default is cautious.
 */
export function raisedLimitBytesMin(availableBytes: number): number {
  const halfBytes = Math.floor(Math.min(availableBytes, USABLE_BYTES_MAX) / 2)
  return Math.max(halfBytes, memoryBounds(undefined, availableBytes).memoryCeilingBytes)
}

/** The highest limit that a version which ignored `memory.high` may have given the node. */
export function keptLimitBytesMax({ availableBytes, hardBytes }: ContainerSize): number {
  return availableBytes < hardBytes ? raisedLimitBytesMin(hardBytes) : 0
}

export function containerMemory(availableBytes: number): ContainerMemory {
  const safeBytes = raisedLimitBytesMin(availableBytes)
  return {
    availableBytes,
    // The resident size alone would mislead: it includes garbage, and pages of files that the system can drop.
    isOutgrownBy: (entryBytes) =>
      entryBytes > safeBytes && (residentBytes() ?? 0) > RESIDENT_SHARE_MAX * availableBytes,
    neededFor: (entryBytes) => PROCESS_BYTES + entryBytes / LIMIT_SHARE,
  }
}
