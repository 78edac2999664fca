/** The memory limit and the eviction of the node, in the terms of `maxmemory` and `maxmemory-policy`. */

import { MEMORY_BYTES_LIMIT } from '../../wire/encoding/limits.ts'
import { RespError } from '../resp-error.ts'
import type { RespShared } from '../resp-shared.ts'

const UNITS: ReadonlyMap<string, number> = new Map([
  ['', 1],
  ['b', 1],
  ['k', 1_000],
  ['kb', 1_024],
  ['m', 1e6],
  ['mb', 1_024 ** 2],
  ['g', 1e9],
  ['gb', 1_024 ** 3],
])

/** Parses a value of `maxmemory`, with the units of Redis. */
export function toMemoryBytes(text: string): number {
  const [, digits = '', unit = ''] = /^(\d{1,15})([a-z]*)$/i.exec(text) ?? []
  const factor = UNITS.get(unit.toLowerCase())
  if (digits === '' || factor === undefined)
    throw new RespError('ERR CONFIG SET failed: maxmemory must be a number of bytes, such as 500mb')
  return Math.min(Number(digits) * factor, MEMORY_BYTES_LIMIT)
}

/** Which keys of the port the node may evict. `lrm` stands for least recently modified: reads do not protect a key. */
export function evictionPolicy({ api, options }: RespShared): 'noeviction' | 'allkeys-lrm' | 'prefixes-lrm' {
  const { evictPrefixes } = api.memory
  if (evictPrefixes.some((prefix) => options.prefix.startsWith(prefix))) return 'allkeys-lrm'
  return evictPrefixes.some((prefix) => prefix.startsWith(options.prefix)) ? 'prefixes-lrm' : 'noeviction'
}

/**
 * The policy shown in `INFO`. Symfony requires `volatile-*` as a guarantee that its tags are never evicted, and nodes
 * honour that guarantee.
 */
export function reportedPolicy(shared: RespShared): 'noeviction' | 'volatile-lrm' {
  return evictionPolicy(shared) === 'noeviction' ? 'noeviction' : 'volatile-lrm'
}
