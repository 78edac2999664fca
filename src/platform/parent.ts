/** Tells whether the process that started this one has ended. */

import type { SystemError } from '../core/ports.ts'

const PARENT_PID: number = process.ppid

export function hasParentEnded(): boolean {
  // Other systems give an orphan a new parent. Windows keeps reporting the id of the dead one.
  if (process.platform !== 'win32') return process.ppid !== PARENT_PID
  try {
    process.kill(PARENT_PID, 0)
    return false
  } catch (error) {
    return (error as SystemError).code === 'ESRCH'
  }
}
