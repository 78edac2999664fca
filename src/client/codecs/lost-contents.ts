/** Warns about a promise, Map or Set inside a JSON value, which `JSON.stringify` turns into `{}`. */

import { warnOnce } from '../calls/warnings.ts'

/** After this many values, only a sample is searched, so that a busy process pays nothing measurable. */
const SEARCHES_FREE = 10_000
const SEARCH_EVERY = 101
const OBJECTS_MAX = 1_000

let encoded = 0

export function warnOfLostContents(value: unknown, text: string): void {
  encoded++
  if (encoded > SEARCHES_FREE && encoded % SEARCH_EVERY !== 0) return
  if (typeof value !== 'object' || !text.includes('{}')) return
  const objects = [value]
  for (const object of objects) {
    if (object === null || 'toJSON' in object) continue
    const { [Symbol.toStringTag]: tag } = object as { readonly [Symbol.toStringTag]?: string }
    if (tag === 'Promise') warnOnce('a value contains a promise, which JSON stores as {}: await it first')
    if (tag === 'Map' || tag === 'Set')
      warnOnce(`a value contains a ${tag}, which JSON stores as {}: convert it, or use the codec msgpack`)
    for (const name of Object.keys(object).slice(0, OBJECTS_MAX - objects.length)) {
      // A getter must not run a second time.
      const inner = Object.getOwnPropertyDescriptor(object, name)?.value
      if (typeof inner === 'object') objects.push(inner)
    }
  }
}
