/** Programs of an application, which the tests of this folder run with several runtimes. */

import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Subprocess } from '../../scripts/support/subprocess.ts'
import { scratchFolder } from '../support/cleanup.ts'
import { spawnProgram } from '../support/programs.ts'

export const ROOT: string = join(import.meta.dirname, '../..')

/** The source of an `await import(…)` of a bundle, as the package ships it. */
export function importOf(bundle: 'hearsay' | 'client' | 'local'): string {
  const url = pathToFileURL(join(ROOT, `dist/src/library/${bundle}.js`))
  return `await import(${JSON.stringify(url)})`
}

/** Writes `app.mjs` into a new folder, and returns that folder. */
export function applicationFolder(source: string): string {
  const folder = scratchFolder()
  writeFileSync(join(folder, 'app.mjs'), source)
  return folder
}

/** Like `applicationFolder`, for Deno, which looks for the dependencies of hearsay only in the application's project. */
export function projectFolder(source: string): string {
  const folder = applicationFolder(source)
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ dependencies: { pino: '*' } }))
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'))
  return folder
}

/** Runs a program under `bun`, `deno` or this `node`. Only Deno gets the `permissions`. */
export function startUnder(
  runtime: string,
  permissions: readonly string[],
  args: readonly string[],
  cwd: string,
  variables: Readonly<Record<string, string>> = {},
): Subprocess {
  const env = { ...process.env, DO_NOT_TRACK: '1', DENO_NO_UPDATE_CHECK: '1', NO_COLOR: '1', ...variables }
  const options = { cwd, env, mergesOutput: true }
  if (runtime === 'node') return spawnProgram(process.execPath, args, options)
  const command = runtime === 'deno' ? ['deno', 'run', '--no-prompt', ...permissions] : ['bun']
  return spawnProgram(join(ROOT, '.ci/with'), [runtime, ...command, ...args], options)
}
