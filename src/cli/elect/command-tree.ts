/**
 * Runs a command on Windows, and stops it together with its descendants. Windows has no process groups and no signal
 * that asks a program to stop, and `child.kill` ends only one process, so `taskkill` kills the whole tree. It can find
 * the tree only while the root process is alive, so descendants that outlive the root cannot be stopped.
 */

import { type ChildProcess, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { convertProcessSignalToExitCode } from 'node:util'
import { cannotRun, type RunningCommand } from './running-command.ts'
import { spawnOnWindows } from './windows-spawn.ts'

/** The console itself delivers Ctrl-C and its close event to all attached processes. */
const CONSOLE_SIGNALS: readonly NodeJS.Signals[] = ['SIGINT', 'SIGHUP']
/** How long the command may take to exit after such a signal. */
const CONSOLE_GRACE_MS = 5_000
const TASKKILL_TIMEOUT_MS = 10_000
/** The exit code of `taskkill` for a process that has ended already. */
const NO_SUCH_PROCESS = 128

export class CommandTree implements RunningCommand {
  readonly #program: string
  readonly #child: ChildProcess
  readonly #onKillFailed: (reason: string) => void
  #graceTimer: NodeJS.Timeout | undefined
  /** The signal for which the tree was killed. */
  #killedBy: NodeJS.Signals | undefined

  /**
   * `onKillFailed` is called if only the root process could be killed. Throws `ERR_USAGE` if the command cannot run.
   */
  constructor(command: readonly string[], env: NodeJS.ProcessEnv, onKillFailed: (reason: string) => void) {
    const [program = '', ...words] = command
    this.#program = program
    this.#onKillFailed = onKillFailed
    try {
      this.#child = spawnOnWindows(program, words, { stdio: 'inherit', env })
    } catch (error) {
      throw cannotRun(program, error as Error)
    }
  }

  async ended(): Promise<number> {
    const killAtExit = (): void => this.kill('SIGKILL')
    process.once('exit', killAtExit)
    try {
      const code = await new Promise<number | null>((resolve, reject) => {
        this.#child.on('error', (error) => reject(cannotRun(this.#program, error)))
        this.#child.once('close', resolve)
      })
      if (this.#killedBy !== undefined) return convertProcessSignalToExitCode(this.#killedBy)
      return code ?? convertProcessSignalToExitCode(this.#child.signalCode ?? 'SIGTERM')
    } finally {
      clearTimeout(this.#graceTimer)
      process.off('exit', killAtExit)
    }
  }

  kill(signal: NodeJS.Signals): void {
    if (CONSOLE_SIGNALS.includes(signal))
      this.#graceTimer ??= setTimeout(() => this.#killTree(signal), CONSOLE_GRACE_MS)
    else this.#killTree(signal)
  }

  /** Blocks until `taskkill` has ended, so that the lease is not released while a process of the tree runs. */
  #killTree(signal: NodeJS.Signals): void {
    const { pid, exitCode, signalCode } = this.#child
    // The pid of an ended process may belong to another program.
    const hasEnded = exitCode !== null || signalCode !== null
    if (pid === undefined || hasEnded || this.#killedBy !== undefined) return
    this.#killedBy = signal
    const options = { encoding: 'utf8', timeout: TASKKILL_TIMEOUT_MS, windowsHide: true } as const
    const { status, error, stdout, stderr } = spawnSync(taskkillPath(), ['/PID', String(pid), '/T', '/F'], options)
    if (status === 0) return
    this.#child.kill('SIGKILL')
    if (status !== NO_SUCH_PROCESS) this.#onKillFailed(error?.message ?? (stderr || stdout).trim())
  }
}

/** The PATH of a service may not include the system folder. */
function taskkillPath(): string {
  const { SystemRoot } = process.env
  return SystemRoot === undefined ? 'taskkill' : join(SystemRoot, 'System32', 'taskkill.exe')
}
