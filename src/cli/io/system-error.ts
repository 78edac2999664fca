/** Turns errors of `node:fs` into messages for users, without the name of the failed system call. */

import { isFull } from '../../core/ports.ts'

/** Returns a reason such as `ENOENT: no such file or directory`. */
export function reasonOf(error: Error): string {
  const { code, syscall, message } = error as NodeJS.ErrnoException
  if (isFull(error) && code !== 'ENOSPC') return 'EDQUOT: the disk quota is exceeded'
  const at = syscall === undefined ? -1 : message.lastIndexOf(`, ${syscall}`)
  return at < 0 ? message : message.slice(0, at)
}

export function isSystemError(error: unknown): error is NodeJS.ErrnoException {
  return error instanceof Error && 'syscall' in error
}

/** Returns a message that names the path. */
export function systemWords(error: NodeJS.ErrnoException): string {
  const { code, path, syscall } = error
  if (path === undefined) return error.message
  return code === 'ENOENT' ? `there is nothing at ${path}` : `cannot ${syscall} ${path}: ${reasonOf(error)}`
}

/** Returns a message about a file that cannot be read. Once the file is open, the error itself no longer names it. */
export function readWords(path: string, error: NodeJS.ErrnoException): string {
  return error.code === 'ENOENT' ? `there is nothing at ${path}` : `cannot read ${path}: ${reasonOf(error)}`
}
