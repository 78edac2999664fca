/**
 * Typed feature flags with defaults, as `docs/feature-flags.md` describes them. Copy this file
 * into your project, and list your own flags. Every function accepts an embedded node or a client.
 * `flags-tool.ts` shows how to call them.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { BatchOperation, Mirror, Store } from 'hearsay/client'

export interface Flags {
  newCheckout: boolean
  searchHost: string
  searchPort: number
}

export const DEFAULTS: Flags = { newCheckout: false, searchHost: 'search-1', searchPort: 9200 }

/** `null` stands for a flag that is not stored, so that its default applies. */
export type Changes = { [Name in keyof Flags]?: Flags[Name] | null }

/** Resolves when the flags have arrived, or after `waitMs`. The mirror then keeps trying in the background. */
export async function openFlags(kv: Store, waitMs = 2_000): Promise<Mirror> {
  const flags = kv.sub('flags/').mirror()
  await Promise.race([flags.ready, sleep(waitMs, undefined, { ref: false })])
  return flags
}

/** Returns the default if the flag is missing or has the wrong type. */
export function readFlag<Name extends keyof Flags>(flags: Mirror, name: Name): Flags[Name] {
  const value = flags.get(name)
  const isValid = typeof value === typeof DEFAULTS[name]
  return isValid ? (value as Flags[Name]) : DEFAULTS[name]
}

/** Returns whether the mirror follows a node that is at most `maxStaleness` ms behind the other members. */
export async function isCurrent(kv: Store, flags: Mirror, maxStaleness = 5_000): Promise<boolean> {
  const isNodeCurrent = await kv.has('flags/', { maxStaleness, timeout: 1_000 }).then(
    () => true,
    () => false,
  )
  return isNodeCurrent && flags.ageMs === 0
}

/** Changes flags in one batch. The fixed order lets one of two concurrent changes of the same flags win as a whole. */
export async function changeFlags(kv: Store, changes: Changes): Promise<void> {
  const operations = Object.entries(changes).map(([name, value]): BatchOperation => {
    const key = `flags/${name}`
    return value === null ? { type: 'del', key } : { type: 'put', key, value }
  })
  await kv.batch(operations.sort((a, b) => a.key.localeCompare(b.key)))
}
