/** Turns the rights that a program asks for into the claims of a token, and refuses or reports misleading ones. */

import { invalidArgument } from '../../core/errors.ts'
import { wholeMs } from '../calls/durations.ts'
import { warnIfPattern, warnOnce } from '../calls/warnings.ts'
import type { TokenOptions } from './store.ts'

/** Returns JSON, which the node validates. `storePrefix` is that of a sub-store. Throws `ERR_INVALID_ARGUMENT`. */
export function claimsOf({ read = [], write = [], ...rights }: TokenOptions, storePrefix: string): string {
  const seemsLimited = storePrefix !== '' || [read, write].flat().length > 0
  if (rights.admin === true && seemsLimited)
    throw invalidArgument(
      'admin allows everything on all keys: omit admin to limit the token, or issue it without read and write, and not from a sub-store',
    )
  const toPrefixes = (right: string, given: string | readonly string[]): unknown[] => {
    const prefixes = [given].flat().map((prefix) => (typeof prefix === 'string' ? storePrefix + prefix : prefix))
    for (const prefix of prefixes) warnIfPattern('token', prefix)
    // The viewer of a dashboard is meant to read everything.
    const isViewer = right === 'read' && rights.status === true
    if (prefixes.includes('') && !isViewer)
      warnOnce(`a token with an empty prefix in ${right} may ${right} all keys of the cluster`)
    return prefixes
  }
  const ttl = wholeMs(rights.ttl)
  return JSON.stringify({ ...rights, ttl, read: toPrefixes('read', read), write: toPrefixes('write', write) })
}
