/** What the quick and the slow tests of `package` share. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { spawnProgram } from './support/programs.ts'

export const ROOT = join(import.meta.dirname, '..')
export const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8')

export async function runIn(
  cwd: string,
  program: string,
  ...words: string[]
): Promise<{ code: unknown; stdout: string; stderr: string }> {
  const { ended, stdout, stderr } = spawnProgram(program, words, { cwd })
  return { code: (await ended).code, stdout: stdout.text, stderr: stderr.text }
}
