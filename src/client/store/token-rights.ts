/** Turns the rights that a program asks for into the claims of a token, and warns if they are wider than they look. */

import { warnIfPattern, warnOnce } from '../calls/warnings.ts'
import type { TokenOptions } from './store.ts'

/** Returns JSON, which the node validates. `storePrefix` is that of a sub-store. */
export function claimsOf({ read = [], write = [], ...rights }: TokenOptions, storePrefix: string): string {
  const toPrefixes = (right: string, given: string | readonly string[]): unknown[] => {
    const prefixes = [given].flat().map((prefix) => (typeof prefix === 'string' ? storePrefix + prefix : prefix))
    for (const prefix of prefixes) warnIfPattern('token', prefix)
    // The viewer of a dashboard is meant to read everything.
    const isViewer = right === 'read' && rights.status === true
    if (prefixes.includes('') && !isViewer)
      warnOnce(`a token with an empty prefix in ${right} may ${right} all keys of the cluster`)
    return prefixes
  }
  const claims = { ...rights, read: toPrefixes('read', read), write: toPrefixes('write', write) }
  const seemsLimited = storePrefix !== '' || claims.read.length + claims.write.length > 0
  if (rights.admin && seemsLimited)
    warnOnce('a token with admin may do everything with all keys: omit admin to limit it by read, write or a sub-store')
  return JSON.stringify(claims)
}
