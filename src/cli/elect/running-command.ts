/** A command with all processes that it starts, as `hearsay elect` sees it on every system. */

import { constants } from 'node:os'
import { HearsayError } from '../../core/errors.ts'

export interface RunningCommand {
  /** Resolves with the exit code of the command. `ERR_USAGE`: it cannot run. */
  ended(): Promise<number>
  /** Tells all processes of the command to end. */
  kill(signal: NodeJS.Signals): void
}

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'this machine has no such command',
  EACCES: 'the file is not executable',
  EFTYPE: 'the file is not executable',
}

export function cannotRun(program: string, { code = '', message }: NodeJS.ErrnoException): HearsayError {
  return new HearsayError('ERR_USAGE', `cannot run ${program}: ${REASONS[code] ?? message}`)
}

/** The exit code that a shell reports for a process that a signal has ended. */
export function exitCodeOf(signal: NodeJS.Signals | null): number {
  return 128 + constants.signals[signal ?? 'SIGTERM']
}
