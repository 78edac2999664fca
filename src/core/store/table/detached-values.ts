/**
 * A *borrowed* value is a view, which retains a whole chunk of the store of up to 32 MiB, or the frame in which it arrived.
 * Code that keeps one beyond the current turn, or while it changes many entries, must detach it first. The ordinary ways to
 * read an entry do that.
 */

import { type Entry, withValue } from '../../model/entry.ts'
import { LASTING_SLAB_BYTES, ValueSlab } from './value-slab.ts'

const slab = new ValueSlab()

/** Returns a copy, unless the value has a buffer of its own or shares a small slab. */
export function detachedValue(value: Uint8Array): Uint8Array {
  return value.buffer.byteLength > Math.max(value.length, LASTING_SLAB_BYTES) ? slab.copy(value) : value
}

export function detachedEntry(entry: Entry): Entry {
  if (entry.kind === 'tombstone') return entry
  const value = detachedValue(entry.value)
  if (value === entry.value) return entry
  return withValue(entry, value)
}
