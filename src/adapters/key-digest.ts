/**
 * Maps any string to a valid key. The keys of adapters are untrusted input, for example from a header or URL, so they
 * may be empty, too long or malformed. Such a key is replaced by its SHA-256 digest. All other keys are unchanged, and
 * different strings never map to the same key.
 */

import { usableProcess } from '../client/calls/runtime-globals.ts'
import type { Store } from '../client/store/store.ts'

/** Precedes a digest. A key that contains this mark is hashed too, so that it cannot impersonate another key. */
export const DIGEST_MARK = '\u0001sha256:'

/**
 * Returns `key` if it would be valid with `extraBytes` added, and otherwise `head` followed by its digest. Browsers
 * have no synchronous hash function, so there the key is returned unchanged, and the store rejects it.
 */
export function fitKey(store: Pick<Store<unknown>, 'counter'>, key: string, head = '', extraBytes = 0): string {
  if (key !== '' && !key.includes(DIGEST_MARK) && isKeyOf(store, key + ' '.repeat(extraBytes))) return key
  // A static import would break browser bundles. Hash UTF-16, because UTF-8 encodes all lone surrogates alike.
  const hash = usableProcess()?.getBuiltinModule?.('node:crypto').createHash('sha256').update(key, 'utf16le')
  return hash === undefined ? key : head + DIGEST_MARK + hash.digest('hex')
}

/** Only the store knows its prefix, which counts towards the length. `counter` validates a key without a request. */
function isKeyOf(store: Pick<Store<unknown>, 'counter'>, key: string): boolean {
  try {
    store.counter(key)
    return true
  } catch {
    return false
  }
}
