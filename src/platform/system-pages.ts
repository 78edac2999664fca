/**
 * Allocates large buffers directly from the operating system, to which they return when they are collected.
 *
 * An ordinary buffer comes from `malloc`, which puts it into any gap that a burst of requests has left. The next burst then
 * needs new memory, and the process grows with each one. WebAssembly memory is the only plain `ArrayBuffer` that avoids this.
 *
 * Each WebAssembly memory reserves 8 to 10 GiB of addresses, and some arm64 kernels offer only 512 GiB. The application
 * needs such memories too, if only for `fetch`, so the store uses them only while there is room for many more.
 */

import type { AllocateChunk } from '../core/ports.ts'

const PAGE_BYTES = 64 * 1024
/** `malloc` itself returns buffers of this size to the system, so they need not use up addresses. */
const RETURNED_BY_MALLOC_BYTES = 32 * 2 ** 20
/** A probe checks that there are addresses for this many memories. Half of them may be used before the next probe. */
const PROBED_MEMORIES = 64

declare const WebAssembly: {
  readonly Memory: new (pages: { initial: number; maximum: number }) => { readonly buffer: ArrayBuffer }
}

/** A failed allocation costs several garbage collections, so it is never attempted again. */
let isDisabled = typeof WebAssembly === 'undefined'
let allocationsUntilProbe = 0
let allocatedBytes = 0
let liveBytes = 0
const collectedPages = new FinalizationRegistry<number>((bytes) => {
  liveBytes -= bytes
})

/**
 * Called before any store of the process allocates a large chunk. Compaction can replace many chunks within one step, and
 * only a garbage collection frees the old ones. A listener must not touch a store.
 */
export const largeChunkListeners: Set<() => void> = new Set()

export const allocateSystemChunk: AllocateChunk = (bytes) => {
  for (const listener of largeChunkListeners) listener()
  return bytes < RETURNED_BY_MALLOC_BYTES ? allocatePages(bytes) : new ArrayBuffer(bytes)
}

/** A process under `ulimit -v` needs its addresses for its data, and must not run out of them even during a probe. */
export function disablePages(): void {
  isDisabled = true
}

/** The size of all buffers that `allocatePages` has returned, including those that are free again. */
export function allocatedPageBytes(): number {
  return allocatedBytes
}

/** The size of the chunks that are WebAssembly memory. It falls only in the turn after their collection. */
export function livePageBytes(): number {
  return liveBytes
}

/** Returns a zeroed buffer of at least this size. It is an ordinary one under `--jitless`, or if addresses are scarce. */
function allocatePages(bytes: number): ArrayBuffer {
  allocatedBytes += bytes
  const pages = pagesIfAvailable(bytes)
  if (pages === undefined) return new ArrayBuffer(bytes)
  liveBytes += pages.byteLength
  collectedPages.register(pages, pages.byteLength)
  return pages
}

/** For a buffer that is never written, and so takes no memory. */
export function allocateUncountedPages(bytes: number): ArrayBuffer {
  return pagesIfAvailable(bytes) ?? new ArrayBuffer(bytes)
}

function pagesIfAvailable(bytes: number): ArrayBuffer | undefined {
  if (isDisabled) return undefined
  if (allocationsUntilProbe === 0) probeAddresses()
  allocationsUntilProbe--
  // After a failed probe, this allocation makes V8 collect the memories of the probe.
  return newMemory(Math.ceil(bytes / PAGE_BYTES))
}

/** No system call reveals the size of the address space. Empty memories cost only addresses, until they are collected. */
function probeAddresses(): void {
  const memories: unknown[] = []
  while (!isDisabled && memories.length < PROBED_MEMORIES) memories.push(newMemory(0))
  allocationsUntilProbe = PROBED_MEMORIES / 2
}

/** A failure disables pages. */
function newMemory(pages: number): ArrayBuffer | undefined {
  try {
    return new WebAssembly.Memory({ initial: pages, maximum: pages }).buffer
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    disablePages()
    return undefined
  }
}
