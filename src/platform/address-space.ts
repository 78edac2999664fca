/** Finds out whether `ulimit -v` or systemd's `LimitAS=` restricts the virtual memory of this process. */

import { readIfVisible } from './cgroup-limits.ts'

/** Only Linux reports the limit. */
export function isAddressSpaceLimited(): boolean {
  return /^Max address space +\d/m.test(readIfVisible('/proc/self/limits'))
}
