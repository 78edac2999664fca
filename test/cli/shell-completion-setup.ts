/** What the quick and the slow tests of `shell-completion` share. */

import { join } from 'node:path'
import { PROGRAM, spawnProgram } from '../support/programs.ts'
import { run } from './command.ts'

export const ROOT = join(import.meta.dirname, '../..')

export async function inBash(
  script: string,
  input: string,
): Promise<{ code: number | null; stdout: string; stderr: string }> {
  const env = {
    PATH: process.env.PATH,
    NODE: process.execPath,
    PROGRAM,
    SCRIPT: (await run(['completion', 'bash'])).stdout,
  }
  const bash = spawnProgram('bash', ['--norc', '-c', script], { cwd: ROOT, env })
  bash.child.stdin?.end(input)
  const { code } = await bash.ended
  return { code, stdout: bash.stdout.text, stderr: bash.stderr.text }
}
