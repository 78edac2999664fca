/**
 * Finds a data folder that the next build or installation will delete. A relative `dataDir` ends up in one when a
 * generated server changes its working directory, as that of Next.js does, so it is refused. An absolute one causes only
 * a warning, because a volume may be mounted there.
 */

import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, isAbsolute, join, resolve } from 'node:path'
import { invalidArgument } from '../core/errors.ts'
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

/** Throws `ERR_INVALID_ARGUMENT`. */
export function refuseIfRelativeInBuildOutput(dataDir: string): void {
  const problem = isAbsolute(dataDir) ? undefined : problemOf(dataDir)
  if (problem === undefined) return
  throw invalidArgument(
    `${problem}. Set dataDir to an absolute path outside the project, and move existing data there. To stay in this place, set it to ${resolve(dataDir)}`,
  )
}

export function warnIfInBuildOutput(dataDir: string, logger: Logger): void {
  const problem = problemOf(dataDir)
  if (problem === undefined) return
  logger.warn(
    { dataDir },
    `${problem}. Stop the node, move the folder out of the project, and set dataDir to its new path`,
  )
}

function problemOf(dataDir: string): string | undefined {
  const output = unlessDenied(() => buildOutputAround(realPathOf(resolve(dataDir))))
  if (output === undefined) return undefined
  return `The data folder is inside ${basename(output)}, which the next build or installation deletes with all data`
}

/** Follows symbolic links, since a build deletes only the link. The last parts of the path need not exist. */
function realPathOf(path: string): string {
  const parent = dirname(path)
  if (existsSync(path)) return realpathSync(path)
  return parent === path ? path : join(realPathOf(parent), basename(path))
}

function buildOutputAround(folder: string): string | undefined {
  if (folder === dirname(folder)) return undefined
  return isBuildOutput(folder) ? folder : buildOutputAround(dirname(folder))
}

function isBuildOutput(folder: string): boolean {
  const name = basename(folder)
  if (TOOL_FOLDERS.has(name) || existsSync(join(folder, NEXT_MARKER))) return true
  return COMMON_FOLDERS.has(name) && existsSync(join(dirname(folder), 'package.json'))
}
