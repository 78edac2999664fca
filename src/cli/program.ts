#!/usr/bin/env node
/**
 * The entry point of `hearsay`: passes streams and signals to a command, and exits with its code. The first signal asks
 * the verb to shut down cleanly. A second signal ends the program immediately, as does the first if no verb listens for
 * it.
 */

import { isatty } from 'node:tty'
import { muteWarnings } from '../client/calls/warnings.ts'
import { isolateLaunchedNode } from '../local/launch-settings.ts'
import { runCommand } from './command/run-command.ts'
import { EXIT, EXIT_BY_SIGNAL, type StopSignal } from './io/exit-codes.ts'
import { type Io, readEnvironment } from './io/io.ts'
import { Output } from './io/output.ts'
import { loadVerbsFor } from './verbs.ts'

/**
 * SIGHUP means that the terminal has closed. Without a terminal we ignore it, as `nohup` intends, because Node.js
 * resets the signal disposition that `nohup` has set. On Windows it cannot be ignored: the system kills the process a
 * few seconds later.
 */
const endsAtHangUp = process.platform === 'win32' || [0, 1, 2].some((fd) => isatty(fd))
/** How long a verb may take to kill its child program after the second signal. */
const LAST_MS = 5_000
const listeners = new Map<(signal: StopSignal) => void, 'once' | 'twice'>()
let signals = 0
/** The first signal to a verb that runs another program. */
let passedOn: StopSignal | undefined

function stop(signal: StopSignal): void {
  if (signal === 'SIGHUP' && !endsAtHangUp) return
  signals++
  const hearing = [...listeners].filter(([, hears]) => signals === 1 || hears === 'twice')
  if (signals > 2 || hearing.length === 0) process.exit(EXIT_BY_SIGNAL[signal])
  if (signals === 2) setTimeout(() => process.exit(EXIT_BY_SIGNAL[signal]), LAST_MS)
  if (hearing.some(([, hears]) => hears === 'twice')) passedOn ??= signal
  for (const [listener] of hearing) listener(signal)
}

function onStop(listener: (signal: StopSignal) => void, hears: 'once' | 'twice' = 'once'): () => void {
  listeners.set(listener, hears)
  return () => void listeners.delete(listener)
}

/**
 * Terminates the process by a signal, so that its parent does not see a failure. This has no effect if the process is
 * PID 1 of a container.
 */
function endBy(signal: StopSignal): void {
  if (process.platform === 'win32') return
  process.removeAllListeners(signal)
  process.kill(process.pid, signal)
}

function fatal(error: unknown): never {
  const stack = error instanceof Error ? error.stack : String(error)
  process.stderr.write(
    `${stack}\nhearsay: ERR_INTERNAL: this is a bug in hearsay; please report it with the lines above\n`,
  )
  process.exit(EXIT.bug)
}

const argv = process.argv.slice(2)
if (argv[0] === 'serve') (await import('../platform/malloc-threshold.ts')).restartIfContainerIsSmall()

muteWarnings()
process.on('uncaughtException', fatal)
process.on('unhandledRejection', fatal)
for (const signal of Object.keys(EXIT_BY_SIGNAL) as StopSignal[]) process.on(signal, stop)
// Ctrl-Break, which service managers also send, would otherwise end the process immediately.
if (process.platform === 'win32') process.on('SIGBREAK', () => stop('SIGINT'))

const { stdin, stdout, stderr, env } = process
isolateLaunchedNode(env)
const io: Io = {
  env: readEnvironment(env),
  stdin,
  stdout: new Output(stdout, stdout.isTTY === true),
  stderr: new Output(stderr, stderr.isTTY === true),
  terminal: stdin.isTTY && stdout.isTTY && env.TERM !== 'dumb' ? { input: stdin, output: stdout } : undefined,
  onStop,
}
// Open handles, such as a terminal or a connection that closes slowly, must not keep the process alive.
const code = await runCommand(await loadVerbsFor(argv, io.env), argv, io)
if (passedOn !== undefined && code === EXIT_BY_SIGNAL[passedOn]) endBy(passedOn)
process.exit(code)
