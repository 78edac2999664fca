/**
 * The rule `late`: a compaction waits only for members, so the reset or delete marker of any other node may lack counts
 * whose shards are already gone. A sum cannot be split again, so such a reset leaves all of it in place. The decision
 * depends only on the entries, and is therefore the same on every node.
 */

import { lettersOf } from '../model/origin.ts'
import type { Position, ResetContext } from './counter-shard.ts'
import type { Markers } from './markers.ts'

/** HLC of the latest compaction with a sum that this context contains or cancels; 0 if there was none. */
export function sumSeenBy(context: ResetContext | undefined): number {
  return (context?.isThere === true ? context.compactedAt : context?.follows) ?? 0
}

/** Whether `context` would cancel counts in the sum of `compaction` that its author has not seen, and no shard stores. */
export function isLateContext(
  context: ResetContext,
  compaction: ResetContext,
  hasShard: (run: string) => boolean,
): boolean {
  if (context.follows === undefined || compaction.follows === undefined) return false
  if (sumSeenBy(context) >= compaction.compactedAt) return false
  // A compaction drops old positions. A member has always received the previous one before the next is written.
  if (sumSeenBy(context) < compaction.follows) return true
  return summedCounts(compaction).some(([run, { at }]) => at > (context.seen.get(run)?.at ?? 0) && !hasShard(run))
}

/** Whether the sum of a compaction, which the run `author` has written, includes counts that no delete marker has seen. */
export function areLateMarkers({ deleted, end }: Markers, compaction: ResetContext, author: string): boolean {
  const { isThere, compactedAt, follows, followsRun = '' } = compaction
  if (!isThere || follows === undefined) return false
  const seen = new Map<string, number>()
  for (const [origin, time] of deleted) seen.set(lettersOf(origin), Math.max(time, seen.get(lettersOf(origin)) ?? 0))
  const hasSeen = (run: string, time: number, otherwise = 0): boolean =>
    time <= Math.max(seen.get(run) ?? otherwise, end.at)
  if (hasSeen(author, compactedAt)) return false
  if (!hasSeen(followsRun, follows)) return true
  // A marker omits the runs whose shards the previous compaction has replaced.
  return summedCounts(compaction).some(([run, { at }]) => !hasSeen(run, at, follows))
}

/** The positions of a compaction that have contributed to its sum. */
function summedCounts({ seen }: ResetContext): readonly (readonly [run: string, position: Position])[] {
  return [...seen].filter(([, { at, count, reset }]) => at > (reset?.at ?? 0) && (count !== 0 || Boolean(reset?.count)))
}
