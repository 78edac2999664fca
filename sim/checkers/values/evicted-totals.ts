/** Part of I30: the totals of a merged value in a cache. An eviction is a delete that no client has asked for. */

import { shownKeyOf } from '../../../src/core/model/hidden-key.ts'
import type { Scene } from '../../oracle/checker.ts'
import { suffixSumsByRun } from '../../oracle/value-ledger.ts'
import { versionKey } from '../../oracle/wiped-writes.ts'

/**
 * The totals that an element may have if its value was evicted; none if it was not. A missing element counts as 0.
 * Changes with a later timestamp than the last eviction must remain, since it cannot have seen them.
 */
export function totalsAfterEviction(scene: Scene, key: string, element: string): ReadonlySet<number> {
  const evictedAt = latestEvictionOf(scene, key)
  if (evictedAt === undefined) return new Set()
  const additions = scene.valueLedger.countedAdditions(key, element, () => true)
  const earlier = additions.filter(({ version }) => version.time < evictedAt)
  const laterSum = additions.reduce((sum, one) => sum + (earlier.includes(one) ? 0 : one.number), 0)
  const content = scene.valueLedger.contentOf(key, element, () => true)
  const bases = [content?.number ?? 0]
  if (content !== undefined && content.plain.time < evictedAt) bases.push(0)
  return new Set([...suffixSumsByRun(earlier)].flatMap((sum) => bases.map((base) => base + sum + laterSum)))
}

/** The timestamp of the last write to a cached value that no client requested. */
function latestEvictionOf({ plan, ledger, valueLedger }: Scene, key: string): number | undefined {
  if (!plan.memory?.evictPrefixes.some((prefix) => key.startsWith(prefix))) return undefined
  const requested = new Set(valueLedger.allOf(key).flatMap(({ writes }) => Array.from(writes.values(), versionKey)))
  const writes = [...ledger.writes.values()].flat().filter((write) => shownKeyOf(write.key) === key)
  const times = writes.filter((write) => !requested.has(versionKey(write))).map(({ time }) => time)
  return times.length === 0 ? undefined : Math.max(...times)
}
