/**
 * Warns about a data folder that the next build or installation will delete. A relative `dataDir` ends up in one when a
 * generated server changes its working directory, as that of Next.js does. This is only a warning, because a volume may
 * be mounted there.
 */

import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { Logger } from '../core/ports.ts'
import { unlessDenied } from '../platform/permissions.ts'

const TOOL_FOLDERS: ReadonlySet<string> = new Set([
  '.netlify',
  '.next',
  '.nitro',
  '.nuxt',
  '.open-next',
  '.output',
  '.svelte-kit',
  '.vercel',
  'node_modules',
])
/** These names indicate a build output only beside a package.json: `/build` may well contain a whole project. */
const COMMON_FOLDERS: ReadonlySet<string> = new Set(['build', 'dist', 'out'])
/** Next.js writes this file into its output, whose name is configurable. */
const NEXT_MARKER = 'BUILD_ID'

/** `dataDir` must exist. Symbolic links are followed, since a build deletes only the link. */
export function warnIfInBuildOutput(dataDir: string, logger: Logger): void {
  for (let folder = realpathSync(dataDir); folder !== dirname(folder); folder = dirname(folder)) {
    const isOutput = unlessDenied(() => isBuildOutput(folder))
    if (isOutput === undefined) return
    if (!isOutput) continue
    const problem = `The data folder is inside ${basename(folder)}, which the next build or installation deletes with all data`
    const advice = 'Stop the node, move the folder out of the project, and set dataDir to its absolute path'
    logger.warn({ dataDir }, `${problem}. ${advice}`)
    return
  }
}

function isBuildOutput(folder: string): boolean {
  const name = basename(folder)
  if (TOOL_FOLDERS.has(name) || existsSync(join(folder, NEXT_MARKER))) return true
  return COMMON_FOLDERS.has(name) && existsSync(join(dirname(folder), 'package.json'))
}
