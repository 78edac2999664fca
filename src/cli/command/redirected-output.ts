/**
 * Standard output that the shell has redirected to a file. The shell creates that file with the user's umask, which
 * usually lets everybody read it, so a verb restricts it before it prints credentials or all data.
 */

import { fchmodSync, fstatSync, type Stats } from 'node:fs'
import { MODE_PRIVATE } from '../io/atomic-file.ts'
import { isSystemError, reasonOf } from '../io/system-error.ts'
import type { VerbIo } from './verb-io.ts'

/** Opening one of these by its name would replace a redirected file, even one that the shell appends to. */
export const STDOUT_PATHS: readonly string[] = ['/dev/stdout', '/dev/fd/1', '/proc/self/fd/1']

const MODE_OF_SHELL = 0o666
const READABLE_BY_ALL = 0o004

/**
 * Makes a new file private, and leaves the mode of an existing one. For `credentials`, an emptied file that everybody can
 * read becomes private too. One with other content causes a warning, because other users may need that content.
 */
export function restrictStdout(io: VerbIo, content: 'data' | 'credentials'): void {
  const { fd } = io.stdout.stream as { fd?: number }
  if (fd === undefined || process.platform === 'win32') return
  const file = fstatSync(fd)
  if (!file.isFile()) return
  const isExposed = content === 'credentials' && (file.mode & READABLE_BY_ALL) !== 0
  if (file.size > 0) {
    if (isExposed) io.warn('every user can read the output file; restrict it with chmod o-r')
    return
  }
  if (!isExposed && !isNew(file)) return
  try {
    fchmodSync(fd, MODE_PRIVATE)
  } catch (error) {
    if (!isSystemError(error)) throw error
    io.warn(`other users may be able to read the output file, because its mode cannot be changed: ${reasonOf(error)}`)
  }
}

/** Whether nobody has chosen the mode of this empty file, and the shell has not just truncated it. */
function isNew({ mode, birthtimeMs, mtimeMs }: Stats): boolean {
  // Only setting the umask returns it.
  const umask = process.umask(0o077)
  process.umask(umask)
  // Some file systems have no time of creation.
  const wasWritten = birthtimeMs > 0 && mtimeMs > birthtimeMs
  return (mode & 0o777) === (MODE_OF_SHELL & ~umask) && !wasWritten
}
