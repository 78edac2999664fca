/**
 * Compares the reset contexts that two nodes have for one counter. Only the latest context counts, so a compaction that
 * loses to a context whose author had not seen its counts takes them with it.
 */

import { type LiveEntry, type Version, valueVersionOf } from '../model/entry.ts'
import type { Position, ResetContext } from './counter-shard.ts'
import { compareContexts, tallyOf } from './shard-list.ts'

/** The latest context of a counter on one node. */
export interface HeldContext {
  readonly context: ResetContext
  /** The version of the shard that stores it. */
  readonly version: Version
}

/** A count in the sum of a compaction. */
export interface SummedCount {
  readonly run: string
  /** HLC of its latest addition. */
  readonly at: number
}

/** Two contexts of which the winner would cancel counts that it has not seen. */
export interface Rivalry {
  readonly winner: HeldContext
  readonly loser: HeldContext
  readonly unseen: readonly SummedCount[]
}

export function latestContextOf(shards: readonly LiveEntry[]): HeldContext | undefined {
  const { latest } = tallyOf(shards)
  const entry = latest && shards.find(({ key }) => key === latest.key)
  const context = latest?.shard.context
  return entry && context && { context, version: valueVersionOf(entry) }
}

/** Returns `undefined` if the winner of the two cancels nothing that it has not seen. */
export function rivalryOf(one: HeldContext, other: HeldContext): Rivalry | undefined {
  const [loser, winner] = compareContexts(one.context, other.context) < 0 ? [one, other] : [other, one]
  if (loser.context.compactedAt === 0) return undefined
  // A compaction drops the positions of deleted shards, although its sum includes them.
  const mayBeDropped = ({ isGone }: Position): boolean => isGone && winner.context.compactedAt > 0
  const unseen: SummedCount[] = []
  for (const [run, position] of loser.context.seen) {
    const isSeen = (winner.context.seen.get(run)?.at ?? 0) >= position.at
    if (isSummed(position) && !isSeen && !mayBeDropped(position)) unseen.push({ run, at: position.at })
  }
  return unseen.length === 0 ? undefined : { winner, loser, unseen }
}

/** Whether the count at this position of a compaction is part of its sum. */
export function isSummed({ at, count, reset }: Position): boolean {
  return count !== 0 && at > (reset?.at ?? 0)
}

/** A node that covers this version has had the compaction. Later additions of its run rewrite the shard, but not the context. */
export function firstVersionOf({ context, version }: HeldContext): Version {
  return { origin: version.origin, time: Math.min(version.time, context.compactedAt + 1) }
}
