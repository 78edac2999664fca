/**
 * Typed feature flags with defaults, a history and a rollback, as `docs/feature-flags.md` describes them. Copy this file
 * into your project, and list your own flags. Every function accepts an embedded node or a client.
 * `flags-tool.ts` shows how to call them.
 */

import { randomUUID } from 'node:crypto'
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

export interface HistoryRecord {
  id: string
  author: string
  at: string
  before: Changes
  after: Changes
}

const HISTORY_TTL_MS = 90 * 24 * 60 * 60 * 1_000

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

/**
 * Changes flags and records the change, in one batch. Returns the id of the record. `ERR_VERSION_CHANGED`: someone
 * else has just changed one of the flags, and nothing was written.
 */
export async function changeFlags(kv: Store, author: string, after: Changes): Promise<string> {
  const before: Record<string, unknown> = {}
  const operations: BatchOperation[] = []
  for (const name of Object.keys(after).sort() as (keyof Flags)[]) {
    const key = `flags/${name}`
    const value = after[name]
    const entry = await kv.getEntry(key)
    const ifVersion = entry?.version ?? null
    before[name] = entry?.value ?? null
    operations.push(value === null ? { type: 'del', key, ifVersion } : { type: 'put', key, value, ifVersion })
  }
  const id = randomUUID()
  const record = { id, author, at: new Date().toISOString(), before, after }
  await kv.batch([...operations, { type: 'put', key: `flag-history/${id}`, value: record, ttl: HISTORY_TTL_MS }])
  return id
}

/** Returns the records, oldest first. Their versions give the same order on every node, whatever its clock shows. */
export async function readHistory(kv: Store): Promise<HistoryRecord[]> {
  const entries = await kv.sub<HistoryRecord>('flag-history/').scan().toArray()
  entries.sort((a, b) => a.version.time - b.version.time)
  return entries.map(({ value }) => value)
}

/** Restores the values that a change replaced. That is a new change, with a record of its own. */
export async function rollBack(kv: Store, author: string, id: string): Promise<string> {
  const record = await kv.sub<HistoryRecord>('flag-history/').get(id)
  if (record === undefined) throw new Error(`the history has no change ${id}`)
  return changeFlags(kv, author, record.before)
}
