/** Builds the current sources before the first test, so that no test runs old code. */

import { spawnSync } from 'node:child_process'
import type { TestProject } from 'vitest/node'
import { ROOT } from './doc-page.ts'

export function setup(project: TestProject): void {
  // Each project inherits this setup.
  if (!project.isRootProject()) return
  // `.ci/on` has built already, since the compiler does not run on the systems that it imitates.
  if (process.env.TEST_SYSTEM !== undefined) return
  // On Windows npm is a batch file, which only a shell runs.
  const { status } = spawnSync('npm run --silent build', { cwd: ROOT, shell: true, stdio: 'inherit' })
  if (status !== 0) throw new Error('the build failed: see above')
}
