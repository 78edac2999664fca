/** The platform-independent interface through which `hearsay elect` controls a command and its descendants. */

import { HearsayError } from '../../core/errors.ts'

export interface RunningCommand {
  /** Resolves with the exit code of the command. Rejects with `ERR_USAGE` if it cannot be started. */
  ended(): Promise<number>
  /** Sends a terminating signal to all processes of the command. */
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
