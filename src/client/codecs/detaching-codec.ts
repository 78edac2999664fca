/**
 * Many binary formats return views of their input. Their codecs get a copy of a borrowed value, or the application would
 * retain a whole chunk of the store, or a whole frame, with each value that it keeps.
 */

import { detachedValue } from '../../core/store/table/detached-values.ts'
import { bytes, type Codec, json, pooled, string } from './codec.ts'

/** The `decode` functions whose results never refer to borrowed bytes. */
const safeDecoders = new WeakSet<object>([json, pooled(json), string, bytes].map(({ decode }) => decode))

export function detaching<V>(codec: Codec<V>): Codec<V> {
  if (safeDecoders.has(codec.decode)) return codec
  const decode = (stored: Uint8Array): V => codec.decode(detachedValue(stored))
  safeDecoders.add(decode)
  return { ...codec, decode }
}
