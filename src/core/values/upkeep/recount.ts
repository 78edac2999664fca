/**
 * The rule `recount`: a run that has not seen a delete marker may continue counting, or compact. Its new shard still
 * includes the deleted count, so the receiving node writes a reset that cancels that part.
 */

import type { Entry } from '../../model/entry.ts'
import { elementOf, shardPrefixOf } from '../../model/hidden-key.ts'
import { lettersOf } from '../../model/origin.ts'
import type { Store } from '../../store/store.ts'
import { type Counter, readCounter } from '../counter.ts'
import type { Dot } from '../counter-shard.ts'
import { areLateMarkers } from '../late-resets.ts'
import { isDeleted } from '../markers.ts'
import { resetBesideSum, resetUpTo } from '../removals.ts'
import type { ArrivedShard } from '../rows/arrived-shards.ts'
import type { RunShard } from '../shard-list.ts'
import type { Transaction } from '../transaction.ts'

/** Returns whether the rule `late` has kept a sum. */
export function resetDeletedCount(value: Transaction, { key, former }: ArrivedShard, store: Store): boolean {
  const element = elementOf(key)
  const counter = readCounter(value.element(element))
  const arrived = counter.shards.find((one) => one.key === key)
  if (arrived === undefined) return false
  const { run, shard } = arrived
  const deleted = deletedCounter(value, element, (one) => (one === key ? former : store.stored(one)))
  // Consider the run's own hidden shard, and the resets in other hidden shards, which may cover more than the delete
  // saw.
  const dots = [deleted.shards.find((one) => one.key === key)?.shard, deleted.seen.get(run)]
  const isStillCounted = (dot: Dot | undefined): dot is Dot =>
    dot !== undefined && dot.at >= shard.since && dot.at > (counter.resets.get(run)?.at ?? 0)
  const counted = dots.filter(isStillCounted).map((dot) => [run, dot] as const)
  const resets = [...counted, ...counter.resets]
  const { latest } = counter
  if (latest?.shard.context !== undefined && areLateMarkers(value.stored.markers, latest.shard.context, latest.run)) {
    if (counted.length !== 0) resetBesideSum(value, element, counter, latest.shard.context, resets)
    return true
  }
  // A restart repeats recounts, so a compaction that has already lost to a reset needs no further one.
  const hasCompacted = isCompaction(arrived) && isCompaction(latest)
  if (counted.length > 0 || hasCompacted) resetUpTo(value, element, counter, resets)
  return false
}

function isCompaction(one: RunShard | undefined): boolean {
  return (one?.shard.context?.compactedAt ?? 0) > 0
}

/** The shards of an element that delete markers hide. */
function deletedCounter(value: Transaction, element: string, entryOf: (key: string) => Entry | undefined): Counter {
  const { markers } = value.stored
  const runs = new Set(Array.from(markers.deleted.keys(), lettersOf))
  const held = Array.from(runs, (run) => entryOf(shardPrefixOf(value.key, element) + run))
  const shards = held.filter((one) => one?.kind === 'live').filter((one) => isDeleted(markers, one))
  return readCounter({ entry: undefined, shards })
}
