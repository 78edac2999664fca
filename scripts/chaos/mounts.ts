/** Mounts file systems until the end of a scope. Needs root on Linux. */

import type { Scope } from '../support/scope.ts'
import { type Need, run } from './chaos-part.ts'

export const MOUNTS: Need = { right: 'mount file systems', attempt: (scope) => mountMemory(scope, 1) }

/** Returns the folder of a small file system in memory. */
export function mountMemory(scope: Scope, megabytes: number): string {
  const folder = scope.folder('mount')
  mount(scope, folder, '-t', 'tmpfs', '-o', `size=${megabytes}m`, 'tmpfs')
  return folder
}

export function mount(scope: Scope, folder: string, ...source: readonly string[]): void {
  run('mount', ...source, folder)
  scope.defer(() => {
    try {
      run('umount', folder)
    } catch {
      // A node that was just killed may still use the folder.
      run('umount', '-l', folder)
    }
  })
}
