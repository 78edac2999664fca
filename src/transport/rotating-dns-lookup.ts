/**
 * Round-robin lookup for names that resolve to several machines, as the names of seeds often do. Each call resolves the
 * name again and rotates its addresses by one more position. If an address does not respond, Node.js tries the next
 * one.
 */

import { type LookupAddress, type LookupAllOptions, lookup } from 'node:dns'
import type { LookupFunction } from 'node:net'

type LookUpAll = (
  name: string,
  options: LookupAllOptions,
  done: (error: NodeJS.ErrnoException | null, addresses: LookupAddress[]) => void,
) => void

/** The number of names whose rotation is remembered. Beyond that, all names start again at their first address. */
const NAMES_MAX = 1_000

/** Use this as the `lookup` option of a connection. */
export function rotatingDnsLookup(lookUpAll: LookUpAll = lookup): LookupFunction {
  const rotations = new Map<string, number>()
  return (name, options, done) => {
    lookUpAll(name, { ...options, all: true }, (error, addresses) => {
      const rotation = rotations.get(name) ?? 0
      if (rotations.size >= NAMES_MAX) rotations.clear()
      if (addresses?.length > 1) rotations.set(name, rotation + 1)
      const at = addresses?.length > 1 ? rotation % addresses.length : 0
      const [first, ...others] = [...(addresses?.slice(at) ?? []), ...(addresses?.slice(0, at) ?? [])]
      if (error !== null || first === undefined) done(error, '')
      else if (options.all) done(null, [first, ...others])
      else done(null, first.address, first.family)
    })
  }
}
