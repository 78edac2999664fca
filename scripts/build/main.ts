/** The second step of the build, after the compiler. It bundles the product, unless the bundles are up to date. */

import { join } from 'node:path'
import { unlessCurrent } from './build-state.ts'
import { noteCommit } from './commit-note.ts'

const root = join(import.meta.dirname, '../../..')

await unlessCurrent(root, async () => {
  // Loading the bundler takes longer than the check.
  const { bundlePages } = await import('./page-bundle.ts')
  const { bundleProgram } = await import('./program-bundle.ts')
  const { selectPackedFiles } = await import('./packed-files.ts')
  await bundleProgram(root)
  await bundlePages(root)
  selectPackedFiles(root)
})
noteCommit(root)
