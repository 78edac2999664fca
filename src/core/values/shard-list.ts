/**
 * Decodes the shards of one element, and applies their reset contexts. A list of shards is sorted by run and never
 * changes, so a long one can stay decoded, and the list after an addition needs to decode only that shard.
 */

import type { LiveEntry } from '../model/entry.ts'
import { runOf } from '../model/hidden-key.ts'
import { compareKeys } from '../model/key.ts'
import { type CounterShard, type Dot, decodeShard, type ResetContext } from './counter-shard.ts'
import { isLateContext, sumSeenBy } from './late-resets.ts'
import { countSince } from './sums.ts'

export interface RunShard {
  readonly key: string
  readonly run: string
  readonly shard: CounterShard
}

export interface DecodedShards {
  readonly shards: readonly RunShard[]
  /** For each run, the point up to which its count was reset or is included in the latest context. */
  readonly seen: ReadonlyMap<string, Dot>
  /** For each run, the furthest point up to which any reset has cancelled its count. */
  readonly resets: ReadonlyMap<string, Dot>
  /** The shard with the context that applies: the latest one, unless that is late. */
  readonly latest: RunShard | undefined
  /** The rule `late`: the latest context, if it must not cancel a sum. The upkeep then writes one that outranks it. */
  readonly late: ResetContext | undefined
}

/** Which contexts apply. */
interface Verdict extends Pick<DecodedShards, 'latest' | 'late'> {
  /** Whether the latest context is concurrent with a sum. The verdict then depends on which shards exist. */
  readonly isContested: boolean
}

interface Tally extends DecodedShards, Verdict {
  /** For each shard, what its run has added after its point in `seen`. */
  readonly rests: readonly number[]
  /** The number of shards with an addition after that point. */
  readonly addingCount: number
}

/** A list with at most this many shards is decoded on every read. */
export const FEW_SHARDS = 16

interface KeptList {
  readonly shards: readonly RunShard[]
  /** Missing until the next read if a context has changed, because one call may change many. */
  tally?: Tally
}

const keptLists = new WeakMap<readonly LiveEntry[], KeptList>()

export function tallyOf(entries: readonly LiveEntry[]): Tally {
  const kept = keptListOf(entries)
  if (kept === undefined) return tally(entries.map(runShardOf))
  kept.tally ??= tally(kept.shards)
  return kept.tally
}

/** Keeps this list decoded for as long as it exists, and likewise the lists that `withShard` derives from it. */
export function keepDecoded(entries: readonly LiveEntry[]): void {
  keptLists.set(entries, { shards: entries.map(runShardOf) })
}

/** Returns the list in which the shard at `key` is replaced, inserted or, without `entry`, removed. */
export function withShard(
  entries: readonly LiveEntry[],
  key: string,
  entry: LiveEntry | undefined,
): readonly LiveEntry[] {
  const index = indexOfRun(entries, runOf(key))
  const removedCount = entries[index]?.key === key ? 1 : 0
  const added = entry === undefined ? [] : [entry]
  const next = entries.toSpliced(index, removedCount, ...added)
  const kept = keptListOf(entries)
  if (kept !== undefined) keptLists.set(next, splicedList(kept, index, removedCount, added.map(runShardOf)))
  return next
}

export function shardOfRun<Shard extends { readonly key: string }>(
  shards: readonly Shard[],
  run: string,
): Shard | undefined {
  const shard = shards[indexOfRun(shards, run)]
  return shard !== undefined && runOf(shard.key) === run ? shard : undefined
}

/** The index of the first shard of this or a later run. */
function indexOfRun(shards: readonly { readonly key: string }[], run: string): number {
  let low = 0
  let high = shards.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (compareKeys(runOf(shards[middle]?.key ?? ''), run) < 0) low = middle + 1
    else high = middle
  }
  return low
}

function keptListOf(entries: readonly LiveEntry[]): KeptList | undefined {
  return entries.length > FEW_SHARDS ? keptLists.get(entries) : undefined
}

function runShardOf({ key, value }: LiveEntry): RunShard {
  return { key, run: runOf(key), shard: decodeShard(value) }
}

function tally(shards: readonly RunShard[]): Tally {
  const { latest, late, isContested } = judgeContexts(shards)
  const { seen, resets } = latest === undefined ? NO_RESETS : readResets(shards, latest)
  const rests = restsOf(shards, seen)
  return { shards, seen, resets, latest, late, isContested, rests, addingCount: countAdding(shards, seen) }
}

function splicedList(former: KeptList, index: number, removedCount: number, added: readonly RunShard[]): KeptList {
  const removed = former.shards.slice(index, index + removedCount)
  const shards = former.shards.toSpliced(index, removedCount, ...added)
  const affectsOthers = [...removed, ...added].some(({ shard }) => shard.context !== undefined)
  if (affectsOthers || former.tally === undefined) return { shards }
  const { seen, resets, latest, late, isContested } = former.tally
  if (isContested && removed.length !== added.length) return { shards }
  const rests = former.tally.rests.toSpliced(index, removedCount, ...restsOf(added, seen))
  const addingCount = former.tally.addingCount - countAdding(removed, seen) + countAdding(added, seen)
  return { shards, tally: { shards, seen, resets, latest, late, isContested, rests, addingCount } }
}

function restsOf(shards: readonly RunShard[], seen: Tally['seen']): readonly number[] {
  return shards.map((one) => restOf(one, seen.get(one.run)))
}

function countAdding(shards: readonly RunShard[], seen: Tally['seen']): number {
  let count = 0
  for (const { run, shard } of shards) if (shard.at > (seen.get(run)?.at ?? 0)) count++
  return count
}

const NO_RESETS: Pick<Tally, 'seen' | 'resets'> = { seen: new Map(), resets: new Map() }

/** The rule `sticky`: a count that any reset has seen stays cancelled, even if the latest reset has seen less. */
function readResets(shards: readonly RunShard[], latest: RunShard): typeof NO_RESETS {
  const seen = new Map<string, Dot>(latest.shard.context?.seen)
  const resets = new Map<string, Dot>()
  for (const { shard } of shards)
    for (const [run, position] of shard.context?.seen ?? []) {
      const reset = shard.context?.compactedAt === 0 ? position : position.reset
      if (reset === undefined) continue
      if ((resets.get(run)?.at ?? -1) < reset.at) resets.set(run, reset)
      if ((seen.get(run)?.at ?? -1) < reset.at) seen.set(run, reset)
    }
  return { seen, resets }
}

/** What the run has added after the point `seen`. */
export function restOf({ shard }: RunShard, seen: Dot | undefined): number {
  const { since, at, count } = shard
  // The run has begun a new count since that reset.
  if (seen === undefined || seen.at < since) return count
  // The rule `lost`: the reset may have seen additions that were later lost with a disk.
  return seen.at >= at ? 0 : countSince(seen, shard)
}

/** The rules `yield` and `late`: the latest context applies, unless it would cancel a sum that it has not seen. */
function judgeContexts(shards: readonly RunShard[]): Verdict {
  const latest = latestContext(shards)
  const context = latest?.shard.context
  const summing = context && latestSum(shards)
  const sum = summing?.shard.context
  if (context === undefined || sum === undefined || sumSeenBy(context) >= sum.compactedAt)
    return { latest, late: undefined, isContested: false }
  const hasShard = (run: string): boolean => shardOfRun(shards, run) !== undefined
  if (!isLateContext(context, sum, hasShard)) return { latest, late: undefined, isContested: true }
  const cancelsSum = ({ shard: { context: other } }: RunShard): boolean =>
    other !== undefined && compareContexts(sum, other) < 0 && !isLateContext(other, sum, hasShard)
  return { latest: shards.some(cancelsSum) ? latest : summing, late: context, isContested: true }
}

/** The shard with the sum that was compacted last. */
function latestSum(shards: readonly RunShard[]): RunShard | undefined {
  let latest: RunShard | undefined
  for (const one of shards) {
    const { context } = one.shard
    if (context?.isThere === true && context.compactedAt >= sumSeenBy(latest?.shard.context)) latest = one
  }
  return latest
}

function latestContext(shards: readonly RunShard[]): RunShard | undefined {
  let latest: RunShard | undefined
  for (const one of shards) {
    const { context } = one.shard
    if (context === undefined) continue
    const former = latest?.shard.context
    if (former === undefined || (compareContexts(former, context) || byText(latest?.run ?? '', one.run)) < 0)
      latest = one
  }
  return latest
}

/** The later reset wins. Among compactions that build on the same reset, the latest wins. */
function compareContexts(a: ResetContext, b: ResetContext): number {
  return a.time - b.time || byText(a.run, b.run) || a.compactedAt - b.compactedAt
}

function byText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}
