/** Records the calls that an adapter makes, so that tests can detect unnecessary ones. */

import type { ByteStore } from '../../src/client/store/byte-store.ts'
import { storePartsOf } from '../../src/client/store/store-parts.ts'

/** Lists the reads and writes that a store and its sub-stores make from now on, except the circuit breaker's probes. */
export function recordCalls(store: object): readonly string[] {
  const bytes = storePartsOf(store).bytes as ByteStore
  const calls: string[] = []
  for (const name of ['read', 'readMany', 'write'] as const) {
    const original = bytes[name]
    Reflect.set(bytes, name, (...args: unknown[]) => {
      if (!String(args[0]).endsWith('probe')) calls.push(name)
      return Reflect.apply(original, bytes, args)
    })
  }
  return calls
}
