/**
 * Helpers for running `hearsay` as a child process that exits with its parent, even if the parent is killed. The
 * child's `stdio` must include an `ipc` channel.
 */

import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { invalidArgument } from '../core/errors.ts'
import { flagName } from '../node/setting-names.ts'
import { ownPackage } from '../platform/program-version.ts'
import { FOREIGN_VARIABLE, LAUNCH_VARIABLE, type LaunchSettings, type NodeOrder } from './launch-settings.ts'
import type { Place } from './place.ts'

/** The file of the `hearsay` command. */
export function commandPath(): string {
  const manifest = ownPackage()?.url
  if (manifest !== undefined) return fileURLToPath(new URL('dist/src/program/main.js', manifest))
  throw invalidArgument('hearsay/local cannot find the hearsay command in a bundle: mark the package as external')
}

/** Runs `hearsay serve`, which appends to the log file of its place. */
export function spawnNode({ options, logFile }: Place, settings: LaunchSettings): ChildProcess {
  const { secret, ...flags } = options
  const words = Object.entries(flags).flatMap(([name, value]) =>
    [value ?? []].flat().map((item) => `--${flagName(name)}=${item}`),
  )
  const inherited = Object.fromEntries(Object.entries(process.env).filter(([name]) => !FOREIGN_VARIABLE.test(name)))
  const env = { ...inherited, [LAUNCH_VARIABLE]: JSON.stringify({ ...settings, secret }) }
  const log = openSync(logFile, 'a')
  try {
    return spawn(process.execPath, [commandPath(), 'serve', ...words], {
      stdio: ['ignore', 'pipe', log, 'ipc'],
      env,
      // In its own process group, a node does not receive Ctrl-C from the terminal, so its owner decides when it stops.
      // Windows would also kill an attached node as soon as its owner exits.
      detached: true,
      windowsHide: true,
    })
  } finally {
    closeSync(log)
  }
}

/**
 * Requests a clean shutdown of such a child. The request is sent over IPC on Windows, where SIGTERM kills immediately,
 * and under Deno, whose `kill` also closes that channel, so that the child would take itself for an orphan.
 */
export function askToStop(child: ChildProcess): void {
  const isSignalUnsafe = process.platform === 'win32' || process.versions.deno !== undefined
  if (isSignalUnsafe && child.connected) child.send({ kind: 'stop' } satisfies NodeOrder)
  else child.kill('SIGTERM')
}

/** Describes the end of a process, after all its output has arrived. Also resolves if the program cannot start. */
export function whenEnded(child: ChildProcess): Promise<string> {
  return new Promise((resolve) => {
    child.on('error', ({ message }) => {
      // If there is a pid, the process did start, and the error only means that a signal or message arrived after its
      // exit.
      if (child.pid === undefined) resolve(message)
    })
    child.once('close', (code, signal) => resolve(signal ?? `exit code ${code}`))
  })
}
