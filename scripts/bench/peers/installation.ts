/** Finds the servers and clients of the peers, which are installed outside of the repository. */

import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { delimiter, join } from 'node:path'
import { OutsideProject } from '../../support/outside-project.ts'
import type { Scope } from '../../support/scope.ts'
import { Subprocess } from '../../support/subprocess.ts'
import { type Requirements, WAIT_MS } from './store.ts'

export type Installation =
  { readonly kind: 'complete'; readonly versions: string } | { readonly kind: 'incomplete'; readonly advice: string }

export function inspect(home: string, { program, versionMin, advice, packages }: Requirements): Installation {
  const { stdout } = spawnSync(program, ['--version'], { encoding: 'utf8', env: environmentOf(home) })
  const [version = '0'] = /\d+\.\d+\.\d+/.exec(stdout ?? '') ?? []
  const isRecent = version.localeCompare(versionMin, 'en', { numeric: true }) >= 0
  const hasClient = Object.entries(packages).every(([name, pinned]) => installedVersionOf(home, name) === pinned)
  const specifiers = Object.entries(packages).map(([name, pinned]) => `${name}@${pinned}`)
  if (isRecent && hasClient) return { kind: 'complete', versions: [`${program} ${version}`, ...specifiers].join(', ') }

  const steps: string[] = []
  if (!isRecent) steps.push(`It needs ${program} ${versionMin} or later: ${advice(home)}.`)
  if (!hasClient) steps.push(`Run \`npm install --prefix ${home} --ignore-scripts -E ${specifiers.join(' ')}\`.`)
  return { kind: 'incomplete', advice: steps.join(' ') }
}

/** The caller declares the types that it uses, so that the type check passes without the package. */
export function loadPackage<Exports>(home: string, name: string): Exports {
  return createRequire(join(home, 'package.json'))(name)
}

/** Resolves when the server has logged `ready`. */
export async function startServer(
  scope: Scope,
  home: string,
  [program = '', ...args]: readonly string[],
  ready: RegExp,
): Promise<Subprocess> {
  const server = scope.keep(new Subprocess(program, args, { env: environmentOf(home), mergesOutput: true }))
  const late = setTimeout(() => server.kill(), WAIT_MS)
  await server.until(ready).finally(() => clearTimeout(late))
  return server
}

export function flagsOf(settings: Readonly<Record<string, unknown>>): string[] {
  return Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)])
}

function installedVersionOf(home: string, name: string): string | undefined {
  return existsSync(join(home, 'node_modules', name)) ? new OutsideProject(home).versionOf(name) : undefined
}

/** Other variables could change the settings of a server. */
function environmentOf(home: string): NodeJS.ProcessEnv {
  return { PATH: [join(home, 'bin'), process.env.PATH].join(delimiter) }
}
