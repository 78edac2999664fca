/**
 * Random numbers for ids that must be unique, such as the name of a client, from the Web Crypto API. Clients in Node.js
 * use `systemRng` instead, and simulations pass their own generator.
 */

import { invalidArgument } from '../core/errors.ts'
import type { Rng } from '../core/model/rng.ts'

/** Throws `ERR_INVALID_ARGUMENT` if `crypto.getRandomValues` is a stub that fills nothing. */
export const universalRng: Rng = () => {
  const [high = 0, low = 0] = crypto.getRandomValues(new Uint32Array(2))
  // Clients would share a name, and a node would acknowledge their writes as retries without storing them.
  if (high === 0 && low === 0)
    throw invalidArgument('crypto.getRandomValues returns only zeros, but hearsay needs unique ids; remove its stub')
  return (high * 2 ** 21 + (low >>> 11)) / 2 ** 53
}
