/** V8 sizes its heap by the real memory, so a process in an imitated container needs flags for the heap that it would have there. */

import { defaultSemiSpaceMiB } from '../../src/platform/heap-limit.ts'

const OLD_GENERATION_MIB_MIN = 256
/** Holds for containers below 15 GiB. */
const OLD_GENERATION_MIB_MAX = 2_048

export function heapFlagsFor(containerBytes: number): string[] {
  const halfMiB = Math.floor(containerBytes / 2 / 2 ** 20)
  const oldMiB = Math.min(Math.max(halfMiB, OLD_GENERATION_MIB_MIN), OLD_GENERATION_MIB_MAX)
  return [`--max-old-space-size=${oldMiB}`, `--max-semi-space-size=${defaultSemiSpaceMiB(containerBytes)}`]
}

/** `NODE_OPTIONS` for a process that finds this much memory. Nothing enforces the size. */
export function imitatedContainer(bytes: number): string {
  return [`--import=data:text/javascript,process.constrainedMemory=()=>${bytes}`, ...heapFlagsFor(bytes)].join(' ')
}
