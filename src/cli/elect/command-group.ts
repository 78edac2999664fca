/**
 * A command with all processes that it starts. They form a group, so signals reach each of them once, also behind a shell
 * or `npm start`. The command has ended when the whole group has. Windows has `command-tree.ts` instead.
 */

import { type ChildProcess, spawn } from 'node:child_process'
import type { Readable } from 'node:stream'
import { isatty } from 'node:tty'
import { until } from '../io/poll.ts'
import { isInForeground } from '../terminal/foreground.ts'
import { cannotRun, exitCodeOf, type RunningCommand } from './running-command.ts'

/** Time that further processes have to end after the first one, ms. Then they are killed. */
const LEFTOVER_MS = 10_000
/** In a container, nobody may collect the killed processes. Then the group seems to last. */
const COLLECTED_MS = 1_000
/** To many programs they mean: read the settings again. To Node.js they mean to end, or to open a debugger. */
const RELOADS: readonly NodeJS.Signals[] = [
  'SIGUSR1',
  'SIGUSR2',
  'SIGWINCH',
  'SIGCONT',
  // In a terminal it means that the terminal has closed.
  ...([0, 1, 2].some((fd) => isatty(fd)) ? [] : (['SIGHUP'] as const)),
]

/** Passes signals that do not stop a program to the present command, if there is one. Returns a function that ends this. */
export function passSignals(present: () => CommandGroup | undefined): () => void {
  const passOn = (signal: NodeJS.Signals): void => void present()?.signal(signal)
  const pause = (): void => {
    present()?.signal('SIGSTOP')
    process.kill(process.pid, 'SIGSTOP')
  }
  for (const signal of RELOADS) process.on(signal, passOn)
  process.on('SIGTSTP', pause)
  return () => {
    for (const signal of RELOADS) process.off(signal, passOn)
    process.off('SIGTSTP', pause)
  }
}

export class CommandGroup implements RunningCommand {
  readonly #program: string
  readonly #child: ChildProcess
  readonly #onLeftovers: () => void
  /** The id of the group; `undefined` until the command exists. */
  #id: number | undefined
  /** A signal from before that time. */
  #early: NodeJS.Signals | undefined
  #hasEnded = false
  /** The latest signal that has told all of them to end. */
  #told: NodeJS.Signals | undefined

  /**
   * `hasTerminal`: the standard input is a terminal. `onLeftovers`: the command has ended by itself, and further
   * processes must stop.
   */
  constructor(command: readonly string[], env: NodeJS.ProcessEnv, hasTerminal: boolean, onLeftovers: () => void) {
    const [program = '', ...words] = command
    this.#program = program
    this.#onLeftovers = onLeftovers
    if (hasTerminal && isInForeground() === true)
      this.#child = startInForeground(command, env, (id) => {
        this.#id = id
        if (this.#early !== undefined) this.signal(this.#early)
      })
    else {
      this.#child = spawn(program, words, { stdio: 'inherit', env, detached: true })
      this.#id = this.#child.pid
    }
  }

  async ended(): Promise<number> {
    const quit = (): void => this.kill('SIGQUIT')
    const killAtExit = (): void => this.kill('SIGKILL')
    // A second signal to stop ends this process at once.
    process.once('exit', killAtExit)
    // Node.js would end at once, and the command would go on without its lease.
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
    this.#told = signal
    this.signal(signal)
  }

  /** Signal 0 does nothing. Returns whether a process of the group was there. */
  signal(signal: NodeJS.Signals | 0): boolean {
    if (this.#hasEnded) return false
    if (this.#id === undefined) {
      this.#early = signal || this.#early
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
        else resolve(code ?? exitCodeOf(signal))
      })
    })
  }

  async #endLeftovers(): Promise<void> {
    // To many programs a second signal means to end at once.
    if (!this.signal(this.#told === undefined ? 'SIGTERM' : 0)) return
    if (this.#told === undefined) this.#onLeftovers()
    await until(LEFTOVER_MS, () => !this.signal(0) || this.#told === 'SIGKILL')
    if (this.signal('SIGKILL')) await until(COLLECTED_MS, () => !this.signal(0))
  }
}

/** The exit code of a shell that finds no such command. */
const NO_COMMAND = 127

/**
 * The leader of the group tells its pid, outlives signals for the command, and ends as the command does. Ctrl-Z has no
 * effect, since the lease would run out.
 */
const LEADER = `trap "" TSTP; trap : HUP INT QUIT TERM USR1 USR2
command -v "$1" >/dev/null || exit ${NO_COMMAND}
echo $$ >&3; (exec "$@" 3>&-); exit $?`
const SHELL = `set -m; sh -c '${LEADER}' sh "$@"; exit $?`

/**
 * Starts a command as a process group that the terminal listens to. So the command can ask for passwords. Node.js can make
 * a group only without a terminal, and a shell with job control makes this one. `onGroup` gets its id as soon as the
 * command exists.
 */
function startInForeground(
  command: readonly string[],
  env: NodeJS.ProcessEnv,
  onGroup: (id: number) => void,
): ChildProcess {
  const shell = spawn('sh', ['-c', SHELL, 'sh', ...command], { stdio: ['inherit', 'inherit', 'inherit', 'pipe'], env })
  const told = shell.stdio[3] as Readable | null
  told?.once('data', (id) => onGroup(Number(id)))
  return shell
}
