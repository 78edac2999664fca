/** Builds the current sources before the first test, so that no test runs old code. */

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { ROOT } from './doc-page.ts'

/** All projects but the tests themselves, which run from their sources. `npm run build` checks their types. */
const PROJECTS = ['src', 'src/dashboard', 'src/offline/browser', 'sim', 'scripts']

export async function setup(): Promise<void> {
  const compiler = join(ROOT, 'node_modules/typescript/bin/tsc')
  const { status } = spawnSync(process.execPath, [compiler, '-b', ...PROJECTS], { cwd: ROOT, stdio: 'inherit' })
  if (status !== 0) throw new Error('the sources have type errors: see above')

  // These imports resolve to the compiled scripts, which may have been missing or outdated until now.
  const { areBundlesCurrent, bundleAll } = await import('../../scripts/bundles.ts')
  const { noteCommit } = await import('../../scripts/commit-note.ts')
  if (!areBundlesCurrent(ROOT)) await bundleAll(ROOT)
  noteCommit(ROOT)
}
