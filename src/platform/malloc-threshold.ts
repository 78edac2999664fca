/**
 * Makes glibc return freed buffers to the system. By default, `malloc` keeps the memory of a burst of requests, about 40 MiB,
 * which the store and its transfers cannot use. A small container cannot spare that much. The setting costs CPU time, and
 * glibc reads it only when a process starts.
 */

import { Container } from './container.ts'

/** Buffers of this size get pages of their own. It is below the size of slabs, and of reads from a socket. */
export const MALLOC_ENV = { MALLOC_MMAP_THRESHOLD_: '8192' } as const
/** Prevents a loop, because glibc removes its own variables from a process that has gained capabilities. */
const RESTARTED = 'RESTARTED_BY_HEARSAY'
const SMALL_CONTAINER_BYTES = 2 ** 30
const DESCRIPTOR_PATH = /\/(?:dev|proc\/\w+)\/fd\//

/** Replaces this process with a new start of its command, under the same process id. Call it before any input is read. */
export function restartIfContainerIsSmall(): void {
  const { env, execPath, execArgv, argv, argv0, versions } = process
  const isNodeOnLinux = process.platform === 'linux' && !('bun' in versions) && !('deno' in versions)
  const isDecided = env.MALLOC_MMAP_THRESHOLD_ !== undefined || env[RESTARTED] !== undefined
  if (!isNodeOnLinux || isDecided || needsInheritedDescriptors()) return
  if (new Container().initialSize.availableBytes >= SMALL_CONTAINER_BYTES) return
  try {
    process.execve?.(execPath, [argv0, ...execArgv, ...argv.slice(1)], { ...env, ...MALLOC_ENV, [RESTARTED]: '1' })
  } catch {
    // The permission model forbids this by default, and the node works without it.
  }
}

/** Only the standard streams survive, so a channel to the parent or a secret in `/dev/fd/3` would be lost. */
function needsInheritedDescriptors(): boolean {
  const words = [...process.execArgv, ...process.argv, ...Object.values(process.env)]
  return process.channel !== undefined || words.some((word) => DESCRIPTOR_PATH.test(word ?? ''))
}
