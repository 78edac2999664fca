/** Bundles the compiled code, and notes the state of the sources, so that tests can skip this step if nothing has changed. */

import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { bundlePages } from './page-bundle.ts'
import { bundleProgram } from './program-bundle.ts'

const NOTE = 'dist/bundled-sources.txt'
const SOURCE_FOLDERS = ['src', 'sim', 'scripts']
/** The bundles contain packages. The compiler writes the second file anew, and a bundle must replace it each time. */
const OTHER_INPUTS = ['package-lock.json', 'dist/src/client/store/msgpackr.js']
/** Tools with their own packages are no input, and have many files. */
const IGNORED_FOLDER = 'node_modules'

/** `root` is the folder of the repository. */
export async function bundleAll(root: string): Promise<void> {
  rmSync(join(root, NOTE), { force: true })
  const sources = stateOf(root, SOURCE_FOLDERS)
  await bundleProgram(root)
  await bundlePages(root)
  writeFileSync(join(root, NOTE), sources + stateOf(root, OTHER_INPUTS))
}

export function areBundlesCurrent(root: string): boolean {
  if (!existsSync(join(root, NOTE))) return false
  return readFileSync(join(root, NOTE), 'utf8') === stateOf(root, SOURCE_FOLDERS) + stateOf(root, OTHER_INPUTS)
}

/** A hash of the names, sizes and modification times of all files at or below these paths. */
function stateOf(root: string, paths: readonly string[]): string {
  const hash = createHash('sha256')
  const visit = (path: string): void => {
    const stats = statSync(join(root, path))
    if (!stats.isDirectory()) {
      hash.update(`${path} ${stats.size} ${stats.mtimeMs}\n`)
      return
    }
    for (const name of readdirSync(join(root, path))) {
      if (name !== IGNORED_FOLDER) visit(join(path, name))
    }
  }
  for (const path of paths) visit(path)
  return hash.digest('hex')
}
