/** `npm run surface`: rewrites the snapshot of the public surface, which `test/surface` compares with the build. */

import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import yargs from 'yargs'
import { hideBin } from 'yargs/helpers'
import { say } from '../support/part.ts'
import { SNAPSHOT_FOLDER, takeSnapshot } from './snapshot.ts'

yargs(hideBin(process.argv))
  .scriptName('surface')
  .usage(`$0\n\nRewrites ${SNAPSHOT_FOLDER} from the build.`)
  .strict()
  .parseSync()

const root = join(import.meta.dirname, '../../..')
const folder = join(root, SNAPSHOT_FOLDER)
const snapshot = await takeSnapshot(root)
rmSync(folder, { recursive: true, force: true })
mkdirSync(folder, { recursive: true })
for (const [name, text] of snapshot) writeFileSync(join(folder, name), text)
say(`review the changes with: git diff ${SNAPSHOT_FOLDER}`)
