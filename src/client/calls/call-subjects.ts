/** The key or prefix that a trace shows for a call. The arguments are not validated yet. */

import type { Subject } from './call-tracing.ts'

export function subjectOfKey(storePrefix: string, key: unknown): Subject {
  return typeof key === 'string' ? { key: storePrefix + key } : {}
}

/** `given` is a prefix, or options that select a range. */
export function subjectOfRange(storePrefix: string, given: unknown): Subject {
  const { key, prefix } = typeof given === 'string' ? { prefix: given } : Object(given)
  if (key !== undefined) return subjectOfKey(storePrefix, key)
  return { prefix: typeof prefix === 'string' ? storePrefix + prefix : storePrefix }
}

export function subjectOfKeys(storePrefix: string, items: unknown): Subject {
  const keys: unknown[] = Array.isArray(items) ? items : []
  const [first = '', ...others] = keys.filter((key) => typeof key === 'string')
  return { prefix: storePrefix + others.reduce(commonPrefix, first) }
}

function commonPrefix(one: string, other: string): string {
  let length = 0
  for (const character of one) {
    if (!other.startsWith(character, length)) break
    length += character.length
  }
  return one.slice(0, length)
}
