/**
 * Runs a command in its own process group, so that a signal reaches each of its processes exactly once, even if they
 * were started by a shell or `npm start`. The command has ended when the whole group has. Windows uses
 * `command-tree.ts` instead.
 */

import { type ChildProcess, spawn } from 'node:child_process'
import type { Readable } from 'node:stream'
import { isatty } from 'node:tty'
import { convertProcessSignalToExitCode } from 'node:util'
import { until } from '../../platform/poll.ts'
import { isInForeground } from '../terminal/foreground.ts'
import { cannotRun, type RunningCommand } from './running-command.ts'
import { hasOnlyZombies } from './zombies.ts'

/** How long the remaining processes may take to exit after the main one, before they are killed. */
const LEFTOVER_MS = 10_000
/** How long to wait for killed processes to exit. */
const KILL_WAIT_MS = 1_000
/**
 * The signals that are forwarded. Many programs reload their settings on some of them, whereas Node.js would exit or
 * open a debugger.
 */
const FORWARDED_SIGNALS: readonly NodeJS.Signals[] = [
  'SIGUSR1',
  'SIGUSR2',
  'SIGWINCH',
  'SIGCONT',
  // In a terminal it means that the terminal has closed.
  ...([0, 1, 2].some((fd) => isatty(fd)) ? [] : (['SIGHUP'] as const)),
]

/**
 * Forwards non-terminating signals to the current command, if there is one. Returns a function that stops forwarding.
 */
export function passSignals(current: () => CommandGroup | undefined): () => void {
  const passOn = (signal: NodeJS.Signals): void => void current()?.signal(signal)
  const pause = (): void => {
    current()?.signal('SIGSTOP')
    process.kill(process.pid, 'SIGSTOP')
  }
  for (const signal of FORWARDED_SIGNALS) process.on(signal, passOn)
  process.on('SIGTSTP', pause)
  return () => {
    for (const signal of FORWARDED_SIGNALS) process.off(signal, passOn)
    process.off('SIGTSTP', pause)
  }
}

export class CommandGroup implements RunningCommand {
  readonly #program: string
  readonly #child: ChildProcess
  readonly #onLeftovers: () => void
  /** The id of the group; `undefined` until the command exists. */
  #id: number | undefined
  /** A signal that arrived before the id was known. */
  #pendingSignal: NodeJS.Signals | undefined
  #hasEnded = false
  /** The last terminating signal that was sent to the group. */
  #stopSignal: NodeJS.Signals | undefined

  /**
   * `hasTerminal` is whether standard input is a terminal. `onLeftovers` is called if the command exits by itself, but
   * leaves processes that must be stopped.
   */
  constructor(command: readonly string[], env: NodeJS.ProcessEnv, hasTerminal: boolean, onLeftovers: () => void) {
    const [program = '', ...words] = command
    this.#program = program
    this.#onLeftovers = onLeftovers
    if (hasTerminal && isInForeground() === true)
      this.#child = startInForeground(command, env, (id) => {
        this.#id = id
        if (this.#pendingSignal !== undefined) this.signal(this.#pendingSignal)
      })
    else {
      this.#child = spawn(program, words, { stdio: 'inherit', env, detached: true })
      this.#id = this.#child.pid
    }
  }

  async ended(): Promise<number> {
    const quit = (): void => this.kill('SIGQUIT')
    const killAtExit = (): void => this.kill('SIGKILL')
    // Repeated stop signals make this process exit without waiting for the command.
    process.once('exit', killAtExit)
    // By default Node.js would exit immediately, and the command would keep running without its lease.
    process.on('SIGQUIT', quit)
    try {
      const code = await this.#exit()
      await this.#endLeftovers()
      return code
    } finally {
      this.#hasEnded = true
      process.off('exit', killAtExit)
      process.off('SIGQUIT', quit)
    }
  }

  kill(signal: NodeJS.Signals): void {
    this.#stopSignal = signal
    this.signal(signal)
  }

  /** Signals the group, and returns whether it has any process. Signal 0 only checks that. */
  signal(signal: NodeJS.Signals | 0): boolean {
    if (this.#hasEnded) return false
    if (this.#id === undefined) {
      this.#pendingSignal = signal || this.#pendingSignal
      return false
    }
    try {
      return process.kill(-this.#id, signal)
    } catch {
      return false
    }
  }

  #exit(): Promise<number> {
    return new Promise((resolve, reject) => {
      const refuse = (error: NodeJS.ErrnoException): void => reject(cannotRun(this.#program, error))
      this.#child.once('error', refuse)
      this.#child.once('close', (code, signal) => {
        if (code === NO_COMMAND && this.#id === undefined) refuse(Object.assign(new Error(), { code: 'ENOENT' }))
        else resolve(code ?? convertProcessSignalToExitCode(signal ?? 'SIGTERM'))
      })
    })
  }

  async #endLeftovers(): Promise<void> {
    if (await this.#haveAllExited()) return
    // Do not repeat a signal, because many programs skip their clean shutdown on the second one.
    if (this.#stopSignal === undefined) {
      this.signal('SIGTERM')
      this.#onLeftovers()
    }
    await until(LEFTOVER_MS, () => this.#stopSignal === 'SIGKILL' || this.#haveAllExited())
    if (this.signal('SIGKILL')) await until(KILL_WAIT_MS, () => this.#haveAllExited())
  }

  async #haveAllExited(): Promise<boolean> {
    if (this.#id === undefined || !this.signal(0)) return true
    return hasOnlyZombies(this.#id)
  }
}

/** The exit code of a shell that finds no such command. */
const NO_COMMAND = 127

/**
 * The script of the group leader. It reports its pid, survives the signals meant for the command, and exits with the
 * command's code. Ctrl-Z is ignored, because the lease would expire.
 */
const LEADER = `trap "" TSTP; trap : HUP INT QUIT TERM USR1 USR2
command -v "$1" >/dev/null || exit ${NO_COMMAND}
echo $$ >&3; (exec "$@" 3>&-); exit $?`
const SHELL = `set -m; sh -c '${LEADER}' sh "$@"; exit $?`

/**
 * Starts a command as the foreground process group of the terminal, so that it can prompt for passwords. Node.js can
 * only create a group that is detached from the terminal, so a shell with job control creates this one. `onGroup`
 * receives the group id as soon as it is known.
 */
function startInForeground(
  command: readonly string[],
  env: NodeJS.ProcessEnv,
  onGroup: (id: number) => void,
): ChildProcess {
  const shell = spawn('sh', ['-c', SHELL, 'sh', ...command], { stdio: ['inherit', 'inherit', 'inherit', 'pipe'], env })
  const pidPipe = shell.stdio[3] as Readable | null
  pidPipe?.once('data', (id) => onGroup(Number(id)))
  return shell
}
