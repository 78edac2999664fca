/** The memory that this process may use, and the default limits of a node that follow from it. */

import { totalmem } from 'node:os'

/** Node.js, the code, buffers of links and of the log, and the heap of a busy node, bytes. */
const PROCESS_BYTES = 128 * 2 ** 20
/** The least memory that counts as available for entries, however small the container is, bytes. */
const USABLE_BYTES_MIN = 32 * 2 ** 20
/** The rest is room for transfers, for dead space in the store, and for buffers that the engine has not freed yet. */
const LIMIT_SHARE = 0.7
const CEILING_SHARE = 0.85

export interface MemoryBounds {
  readonly memoryBytesMax: number
  readonly memoryCeilingBytes: number
}

/** The limit of the container, or else the memory of the machine, bytes. */
export function availableMemoryBytes(): number {
  // Without a container limit, Node.js reports 0, `undefined` or a huge number, depending on its version.
  return Math.min(process.constrainedMemory() || Number.POSITIVE_INFINITY, totalmem())
}

/** `givenBytes`: the option `memoryBytesMax`; 0 switches both bounds off. */
export function memoryBounds(givenBytes: number | undefined, availableBytes: number): MemoryBounds {
  const usableBytes = Math.max(availableBytes - PROCESS_BYTES, USABLE_BYTES_MIN)
  return {
    memoryBytesMax: givenBytes ?? Math.floor(LIMIT_SHARE * usableBytes),
    memoryCeilingBytes: givenBytes === 0 ? 0 : Math.floor(CEILING_SHARE * usableBytes),
  }
}
