/** The second step of `npm run build`, after the compiler. */

import { fileURLToPath } from 'node:url'
import { bundleAll } from './bundles.ts'
import { noteCommit } from './commit-note.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
await bundleAll(root)
noteCommit(root)
