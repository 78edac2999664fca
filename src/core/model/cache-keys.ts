/** The cache consists of the keys under the prefixes in the option `evictPrefixes`. */

import type { Entry } from './entry.ts'
import { shownKeyOf } from './hidden-key.ts'
import { RESERVED_PREFIX } from './key.ts'

/** Older and newer versions of Symfony's cache mark the keys of their tag sets in these ways. */
const TAG_MARKS: readonly string[] = ['\0tags\0', '\u0001tags\u0001']

/** Whether a stored key, which may be the hidden key of a merged value, belongs to the cache. The cluster's own keys never do. */
export function isCacheKey(evictPrefixes: readonly string[], storedKey: string): boolean {
  if (evictPrefixes.length === 0) return false
  const key = shownKeyOf(storedKey)
  if (key === '' || key.startsWith(RESERVED_PREFIX)) return false
  return evictPrefixes.some((prefix) => key.startsWith(prefix)) && !TAG_MARKS.some((mark) => key.includes(mark))
}

/** Whether this entry may be evicted. The rule `agreed`: entries written by agreed calls are not part of the cache. */
export function isEvictable(evictPrefixes: readonly string[], entry: Pick<Entry, 'key' | 'isAgreed'>): boolean {
  return entry.isAgreed !== true && isCacheKey(evictPrefixes, entry.key)
}
