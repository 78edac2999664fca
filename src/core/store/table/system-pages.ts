/**
 * Allocates large buffers directly from the operating system, to which they return when they are collected.
 *
 * An ordinary buffer comes from `malloc`, which puts it into any gap that a burst of requests has left. The next burst then
 * needs new memory, and the process grows with each one. WebAssembly memory is the only plain `ArrayBuffer` that avoids this.
 */

const PAGE_BYTES = 64 * 1024

declare const WebAssembly:
  | { readonly Memory: new (pages: { initial: number; maximum: number }) => { readonly buffer: ArrayBuffer } }
  | undefined

/** A failed allocation costs several garbage collections, so it is never attempted again. */
let isDisabled = false

/** Each WebAssembly memory reserves about 10 GiB of addresses, which a process under `ulimit -v` needs for its data. */
export function disablePages(): void {
  isDisabled = true
}

/** Returns a zeroed buffer of at least this size. It is an ordinary one under `--jitless` or `ulimit -v`. */
export function allocatePages(bytes: number): ArrayBuffer {
  if (isDisabled || typeof WebAssembly === 'undefined') return new ArrayBuffer(bytes)
  const pages = Math.ceil(bytes / PAGE_BYTES)
  try {
    return new WebAssembly.Memory({ initial: pages, maximum: pages }).buffer
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    isDisabled = true
    return new ArrayBuffer(bytes)
  }
}
