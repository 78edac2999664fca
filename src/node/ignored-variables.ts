/**
 * Warns about `HEARSAY_*` variables that would configure `hearsay serve`, but have no effect on `createNode`. Applying
 * them would be wrong, because they may be meant for another node on the same machine. Their values are never logged.
 */

import type { Logger } from '../core/ports.ts'
import { NODE_SETTINGS } from './node-options.ts'
import { envName } from './setting-names.ts'

/** Either of these options replaces both variables. */
const SECRET_OPTIONS: readonly string[] = ['secret', 'secretFile']
const CONSEQUENCES: Readonly<Record<string, string>> = {
  secret: ', so the node has no secret',
  secretFile: ', so the node has no secret',
  dataDir: ', so the node loses its data when it stops',
}

export function warnOfIgnoredVariables(options: Readonly<Record<string, unknown>>, logger: Logger): void {
  for (const option of ['secret', ...Object.keys(NODE_SETTINGS)]) {
    const variable = envName(option)
    const replacements = SECRET_OPTIONS.includes(option) ? SECRET_OPTIONS : [option]
    const isReplaced = replacements.some((name) => options[name] !== undefined)
    if (isReplaced || !process.env[variable]) continue
    const problem = `createNode ignores the variable ${variable}${CONSEQUENCES[option] ?? ''}`
    logger.warn({}, `${problem}. Pass its value as the option ${option}, or run \`hearsay serve\`, which reads it`)
  }
}
