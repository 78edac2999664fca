/** Finds out whether `ulimit -v` or systemd's `LimitAS=` restricts the virtual memory of this process. */

import { existsSync, readFileSync } from 'node:fs'

const LIMITS_PATH = '/proc/self/limits'

/** Only Linux reports the limit. */
export function isAddressSpaceLimited(): boolean {
  const isReadable = process.permission?.has('fs.read', LIMITS_PATH) !== false && existsSync(LIMITS_PATH)
  return isReadable && /^Max address space +\d/m.test(readFileSync(LIMITS_PATH, 'utf8'))
}
