/** Part of I30: the totals of a merged value in a cache. An eviction is a delete that no client has asked for. */

import type { Entry, Version } from '../../../src/core/model/entry.ts'
import { shownKeyOf } from '../../../src/core/model/hidden-key.ts'
import type { Scene } from '../../oracle/checker.ts'
import { isSeen, type MadeOperation, suffixSumsByRun } from '../../oracle/value-ledger.ts'
import { versionKey } from '../../oracle/wiped-writes.ts'
import { continuedShards } from './deleted-counts.ts'

/**
 * The totals that an element may have if its value was evicted; none if it was not. A missing element counts as 0.
 * Changes with a later timestamp than the last eviction must remain, since it cannot have seen them. `outlived` is the
 * version of a content that may have survived a newer removal.
 */
export function totalsAfterEviction(
  scene: Scene,
  key: string,
  element: string,
  outlived?: Version,
): ReadonlySet<number> {
  const evictions = evictionsOf(scene, key)
  if (evictions.length === 0) return new Set()
  const evictedAt = Math.max(...evictions.map(({ time }) => time))
  const counted = scene.valueLedger.countedAdditions(key, element, () => true)
  const mayCount = (one: MadeOperation): boolean => counted.includes(one) || mayReturn(scene, one, evictions)
  const additions = scene.valueLedger.of(key, element).filter((one) => one.how === 'add' && mayCount(one))
  const earlier = additions.filter(({ version }) => version.time < evictedAt)
  const laterSum = additions.reduce((sum, one) => sum + (earlier.includes(one) ? 0 : one.number), 0)
  const content = scene.valueLedger.contentOf(key, element, () => true, outlived)
  const bases = [content?.number ?? 0]
  if (content !== undefined && content.plain.time < evictedAt) bases.push(0)
  return new Set([...suffixSumsByRun(earlier)].flatMap((sum) => bases.map((base) => base + sum + laterSum)))
}

/**
 * The price of the rule `whole`: an eviction also removes resets and hidden shards. So a reset addition counts again if
 * its run has continued that count in a shard that the evicting node had not seen.
 */
function mayReturn({ ledger, valueLedger }: Scene, addition: MadeOperation, evictions: readonly Entry[]): boolean {
  const resets = valueLedger
    .resetsOf(addition.key, addition.element)
    .filter(({ seen }) => isSeen(seen, addition.version))
  return resets.some((reset) => {
    const later = evictions.filter(({ time }) => time > reset.version.time)
    const isMissed = (shard: Entry): boolean => later.some((eviction) => ledger.isRemovedWithout(eviction, shard))
    return continuedShards(ledger, reset, addition).some(isMissed)
  })
}

/** The writes to a cached value that no client requested. */
function evictionsOf({ plan, ledger, valueLedger }: Scene, key: string): readonly Entry[] {
  if (!plan.memory?.evictPrefixes.some((prefix) => key.startsWith(prefix))) return []
  const requested = new Set(valueLedger.allOf(key).flatMap(({ writes }) => Array.from(writes.values(), versionKey)))
  const writes = [...ledger.writes.values()].flat().filter((write) => shownKeyOf(write.key) === key)
  return writes.filter((write) => !requested.has(versionKey(write)))
}
