/** Records the state of the sources from which the bundles were made, so that an unchanged clone is not bundled again. */

import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, statSync, unlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const STATE_FILE = 'dist/bundled-sources.txt'
const SOURCES = [
  'package.json',
  'package-lock.json',
  'tsconfig.json',
  'src',
  'sim',
  'scripts/build',
  'scripts/examples',
  'scripts/node-version',
]
/** A bundle replaces this output of the compiler, and must do so again whenever the compiler has rewritten it. */
const REPLACED_OUTPUT = ['dist/src/client/store/msgpackr.js']

/** Calls `bundle` unless it has already succeeded with these sources. `root` is the folder of the repository. */
export async function unlessCurrent(root: string, bundle: () => Promise<void>): Promise<void> {
  const file = join(root, STATE_FILE)
  const sources = stateOf(root, SOURCES)
  const isCurrent = existsSync(file) && readFileSync(file, 'utf8') === sources + stateOf(root, REPLACED_OUTPUT)
  if (isCurrent) return
  if (existsSync(file)) unlinkSync(file)
  await bundle()
  writeFileSync(file, sources + stateOf(root, REPLACED_OUTPUT))
}

/** A hash of the names, sizes and modification times of all files at or below these paths. */
function stateOf(root: string, paths: readonly string[]): string {
  const hash = createHash('sha256')
  const visit = (path: string): void => {
    const stats = statSync(join(root, path), { throwIfNoEntry: false })
    if (stats?.isDirectory()) for (const name of readdirSync(join(root, path))) visit(join(path, name))
    else hash.update(`${path} ${stats?.size} ${stats?.mtimeMs}\n`)
  }
  for (const path of paths) visit(path)
  return hash.digest('hex')
}
