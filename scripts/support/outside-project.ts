/** A project outside of the repository, with hearsay and other packages installed as a user has them. Needs a POSIX shell. */

import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { Scope } from './scope.ts'
import { Subprocess } from './subprocess.ts'

const ROOT = join(import.meta.dirname, '../../..')
const COMMAND_MS_MAX = 900_000
const WITHOUT_TELEMETRY = {
  DO_NOT_TRACK: '1',
  NEXT_TELEMETRY_DISABLED: '1',
  NUXT_TELEMETRY_DISABLED: '1',
  NO_UPDATE_NOTIFIER: '1',
  PM2_DISABLE_VERSION_CHECK: 'true',
  PM2_DISCRETE_MODE: 'true',
  PM2_NO_INTERACTION: 'true',
}

export type Variables = Readonly<Record<string, string>>

export class OutsideProject {
  readonly path: string

  constructor(path: string) {
    this.path = path
  }

  /** Bundlers treat a linked package differently from an installed one, so hearsay comes from its tarball. */
  async install(dependencies: Readonly<Record<string, string>>): Promise<void> {
    mkdirSync(this.path, { recursive: true })
    writeFileSync(join(this.path, 'package.json'), JSON.stringify({ private: true, type: 'module', dependencies }))
    await this.run('.', 'npm pack --ignore-scripts --silent "$ROOT"', { ROOT })
    await this.run('.', 'npm install --ignore-scripts --legacy-peer-deps --no-audit --no-fund ./hearsay-*.tgz')
  }

  /** Replaces a folder of the project with a copy of `source`. */
  copy(source: string, folder: string): void {
    rmSync(join(this.path, folder), { recursive: true, force: true })
    cpSync(source, join(this.path, folder), { recursive: true })
  }

  versionOf(name: string): string {
    return JSON.parse(readFileSync(join(this.path, 'node_modules', name, 'package.json'), 'utf8')).version
  }

  /** The command replaces its shell, so that it receives signals itself. */
  start(folder: string, command: string, variables: Variables = {}): Subprocess {
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('HEARSAY_'))
    const PATH = [join(this.path, 'node_modules/.bin'), process.env.PATH].join(delimiter)
    return new Subprocess('sh', ['-c', `exec ${command}`], {
      cwd: join(this.path, folder),
      env: { ...Object.fromEntries(inherited), ...WITHOUT_TELEMETRY, NO_COLOR: '1', PATH, ...variables },
      detached: true,
      mergesOutput: true,
      timeout: COMMAND_MS_MAX,
      killSignal: 'SIGKILL',
    })
  }

  /** Resolves with the output of the command, and rejects if it fails. */
  async run(folder: string, command: string, variables?: Variables): Promise<string> {
    await using scope = new Scope()
    const program = scope.keep(this.start(folder, command, variables))
    const { code } = await program.ended
    if (code !== 0) throw new Error(`${command} ended (${program.end}):\n${program.stdout.text}`)
    return program.stdout.text
  }
}
