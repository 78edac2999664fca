/**
 * Derives the snapshot of the public surface from the build. The snapshot depends on the code alone: not on comments,
 * help texts, the version number, the machine or the version of Node.js.
 */

import { loadVerbs } from '../../src/cli/verbs.ts'
import { createNode } from '../../src/index.ts'
import { metricLines } from './metric-lines.ts'
import { packageEntries, readManifest } from './package-entries.ts'
import { readPublicTypes } from './public-types.ts'
import { routeLines } from './route-lines.ts'
import { sortedLines } from './sorted-lines.ts'
import {
  errorLines,
  exportLines,
  optionLines,
  packageLines,
  redisLines,
  variableLines,
  verbLines,
} from './table-lines.ts'

/** The folder of the committed snapshot, relative to the repository. */
export const SNAPSHOT_FOLDER = 'test/surface/snapshot'

const QUIET = { listen: '127.0.0.1:0', logLevel: 'silent' } as const

/** Returns the text of each file by its name. `root` is the folder of this repository, after a build. */
export async function takeSnapshot(root: string): Promise<ReadonlyMap<string, string>> {
  const manifest = readManifest(root)
  const types = readPublicTypes(root, packageEntries(manifest))
  const verbs = await loadVerbs()
  await using node = await createNode({ ...QUIET, name: 'a' })
  await using _peer = await createNode({ ...QUIET, name: 'b', seeds: [node.url] })
  const files = {
    'errors.txt': sortedLines(errorLines()),
    'exports.txt': sortedLines(exportLines(types.exports)),
    'metrics.txt': sortedLines(await metricLines(node)),
    'options.txt': sortedLines(optionLines()),
    'package.txt': sortedLines(packageLines(manifest)),
    'redis.txt': sortedLines(redisLines()),
    'routes.txt': sortedLines(await routeLines(node)),
    'types.txt': types.text,
    'variables.txt': sortedLines(variableLines(root, verbs)),
    'verbs.txt': sortedLines(verbs.flatMap(verbLines)),
  }
  return new Map(Object.entries(files).map(([name, text]) => [name, `${text}\n`]))
}
