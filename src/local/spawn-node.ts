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
import { LAUNCH_VARIABLE, type LaunchSettings, type NodeOrder } from './launch-settings.ts'
import type { Place } from './place.ts'

/** The user has set these for other nodes and clients, or for a terminal. A name may follow a byte order mark. */
const FOREIGN_VARIABLE = /(^|\s)HEARSAY_|^FORCE_COLOR$/i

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
  const env = { ...inherited, ...(secret && { HEARSAY_SECRET: secret }), [LAUNCH_VARIABLE]: JSON.stringify(settings) }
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
 * Requests a clean shutdown of such a child. On Windows, where SIGTERM kills immediately, the request is sent over IPC.
 */
export function askToStop(child: ChildProcess): void {
  if (process.platform === 'win32' && child.connected) child.send({ kind: 'stop' } satisfies NodeOrder)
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
