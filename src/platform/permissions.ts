/** Deno and `node --permission` throw for each path that the user has not granted, even in `existsSync`. */

import { existsSync } from 'node:fs'

/** Returns the result of `use`, or `undefined` if the runtime denies it a permission. */
export function unlessDenied<T>(use: () => T): T | undefined {
  try {
    return use()
  } catch (error) {
    const { name, code } = error as NodeJS.ErrnoException
    if (name === 'NotCapable' || code === 'ERR_ACCESS_DENIED') return undefined
    throw error
  }
}

let isProcKnownForbidden: boolean | undefined

/** Deno opens `/proc` only to programs with `--allow-all`. This asks once, because on a terminal Deno asks the user. */
export function isProcForbidden(): boolean {
  isProcKnownForbidden ??= isForbidden('/proc/self/fd') || isForbidden('/proc/sys/kernel/random/boot_id')
  return isProcKnownForbidden
}

function isForbidden(path: string): boolean {
  return unlessDenied(() => existsSync(path)) === undefined
}
