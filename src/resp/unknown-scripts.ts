/**
 * Logs the scripts that the port refuses. Libraries often hide that error, or mistake it for a lock that is taken, so
 * the log may be the only sign that an application does not work.
 */

import type { RespShared } from './resp-shared.ts'

/** This many different scripts get a warning of their own. Further ones share a rate-limited warning. */
const SCRIPTS_MAX = 10
/** Enough of a script to search for it in the source of a library. */
const SHOWN_BYTES_MAX = 200
const WARNING =
  'A Redis client sent an unknown Lua script, which was refused. Its library may hide the error and fail silently. ' +
  'Use a library and version that docs/redis.md lists, or connect this library to a Redis server'

export function warnOfUnknownScript(shared: RespShared, remote: string, text: Buffer): void {
  const { unknownScripts, options } = shared
  const sha1 = options.sha1Of(text)
  if (unknownScripts.has(sha1)) return
  const script = text.toString('utf8', 0, SHOWN_BYTES_MAX).replace(/\s+/g, ' ').trim()
  const fields = { remote, sha1, script }
  if (unknownScripts.size >= SCRIPTS_MAX) {
    shared.warnings.warn(WARNING, fields, WARNING)
    return
  }
  unknownScripts.add(sha1)
  shared.logger.warn(fields, WARNING)
}
