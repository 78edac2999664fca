/** Starts programs in separate processes, as users do. Each is killed at the end of its test. */

import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Subprocess, type SubprocessOptions, type Transcript } from '../../scripts/support/subprocess.ts'
import { atEnd } from './cleanup.ts'

/** The bundled CLI, as shipped in the package. */
export const PROGRAM: string = join(import.meta.dirname, '../../dist/src/program/main.js')

export function spawnProgram(program: string, args: readonly string[], options: SubprocessOptions = {}): Subprocess {
  const started = new Subprocess(program, args, options)
  atEnd(() => killAndWait(started))
  return started
}

/**
 * Windows cannot remove the folders of a program before it has ended. This does not wait for the end of the output, which
 * a child of the program may keep open.
 */
async function killAndWait({ child }: Subprocess): Promise<void> {
  const isKilled = child.pid !== undefined && child.kill('SIGKILL')
  if (isKilled) await once(child, 'exit')
}

export function spawnHearsay(argv: readonly string[], env: Record<string, string> = {}): Subprocess {
  return spawnProgram(process.execPath, [PROGRAM, ...argv], { env: { PATH: process.env.PATH, ...env } })
}

/** Runs a shell command on its own terminal. Its test must be declared with `itNeeds('terminal')`. */
export function spawnOnTerminal(command: string, env: Record<string, string>, cwd?: string): Subprocess {
  return spawnProgram('script', ['-qfec', command, '/dev/null'], {
    cwd,
    env: { PATH: process.env.PATH, TERM: 'xterm', ...env },
    stdio: ['pipe', 'pipe', 'inherit'],
  })
}

/** Returns the address in the first line of `serve`. */
export async function urlOf(output: Pick<Transcript, 'until'>): Promise<string> {
  return (await output.until(/wss?:\/\/[\w.]+:\d+/))[0]
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    // A zombie has ended, too. In a container there may be no parent that collects it.
    return !(existsSync('/proc/self/stat') && /\) [ZX] /.test(readFileSync(`/proc/${pid}/stat`, 'utf8')))
  } catch {
    return false
  }
}
