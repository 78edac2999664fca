/**
 * Limits the number of shards of a counter without changing its total. The counts of ended runs are summed into one
 * context, and their shards are then deleted. A deleted counter eventually loses all its shards. Any node may compact.
 * Concurrent compactions agree, because they include only counts that every member has.
 */

import { type Counter, readCounter } from '../counter.ts'
import { type Dot, encodeShard, type Position, positionAt, type ResetContext } from '../counter-shard.ts'
import { type RunShard, restOf } from '../shard-list.ts'
import { elementSum } from '../sums.ts'
import type { Transaction } from '../transaction.ts'
import { type Horizon, STAMP_SLACK } from './horizon.ts'

/**
 * Performs the next step of a compaction, if one is needed and every member has the data that it depends on. Up to
 * `endedMax` shards of ended runs are left uncompacted.
 */
export function compact(value: Transaction, element: string, horizon: Horizon, endedMax: number): void {
  const counter = readCounter(value.element(element))
  const { shards, latest, isThere } = counter
  // The rule `backlog`: only a deleted counter stops waiting for members. If both sides of a partition compacted a live
  // counter, one of the sums would be lost.
  const earlyFloor = isThere ? 0 : (horizon.early?.floor ?? 0)
  if (horizon.isHeld && earlyFloor === 0) return
  const stable = Math.max(horizon.isHeld ? 0 : horizon.stable, earlyFloor)
  const ended = shards.filter(horizon.hasEnded)
  const context = latest?.shard.context
  // The rule `owner`: only its own run may write `aloneAt` into a shard, so a running one takes over the reset.
  const deleting = deletingShardOf(counter)
  const mustAdopt = deleting !== undefined && ended.includes(deleting) && aloneSince(deleting) === undefined
  // The rule `contained`: a shard is deleted only once every member has the context that includes its count.
  if (context !== undefined && isStable(context, stable)) {
    const own = isThere || mustAdopt ? [] : shards.filter(({ run }) => run === value.run)
    const hasRemoved = removeContained(value, counter, [...ended, ...own], stable)
    if (hasRemoved && !mustAdopt) return
  }
  const mustJoin = !isThere && shards.some((one) => one !== latest && hasSeenMore(one, counter))
  if (!mustJoin && !mustAdopt && ended.filter((one) => !isContained(one, counter)).length <= endedMax) return
  // Wait for contexts that are still in flight: a reset must have seen everything that this compaction includes.
  if (shards.some(({ shard }) => shard.context !== undefined && !isStable(shard.context, stable))) return
  value.putShard(element, counter, { context: compactedContext(counter, ended, value.now) })
}

/** Whether `compact` may have work now or later, assuming that the counter and the current runs stay the same. */
export function mayCompact(counter: Counter, currentRuns: ReadonlySet<string>, endedMax: number): boolean {
  const { shards, latest, isThere } = counter
  if (!isThere && latest !== undefined) return true
  const ended = shards.filter(({ run }) => !currentRuns.has(run))
  const isRemovable = (one: RunShard): boolean => isContained(one, counter) && !hasSeenMore(one, counter)
  if (latest !== undefined && ended.some((one) => one !== latest && isRemovable(one))) return true
  return ended.filter((one) => !isContained(one, counter)).length > endedMax
}

/** Deletes the `removable` shards that the latest context makes redundant. Returns whether there were any. */
function removeContained(
  value: Transaction,
  counter: Counter,
  removable: readonly RunShard[],
  stable: number,
): boolean {
  const { shards, latest } = counter
  const needless = removable.filter((one) => one !== latest && isContained(one, counter) && !hasSeenMore(one, counter))
  for (const one of needless) removeShard(value, one)
  const hasRemoved = needless.length > 0
  const last = shards.length === needless.length + 1 ? deletingShardOf(counter) : undefined
  if (last === undefined || !removable.includes(last)) return hasRemoved
  removeLastShard(value, last, hasRemoved ? undefined : aloneSince(last), stable)
  return true
}

/** The shard with the latest reset, if the counter is deleted. */
function deletingShardOf({ latest, isThere }: Counter): RunShard | undefined {
  return isThere ? undefined : latest
}

/** Removes the last shard of a deleted counter, once every member knows that it has been the last since `aloneAt`. */
function removeLastShard(value: Transaction, last: RunShard, aloneAt: number | undefined, stable: number): void {
  if (aloneAt === undefined) {
    if (last.run === value.run) value.put(last.key, encodeShard({ ...last.shard, aloneAt: value.now }))
  } else if (aloneAt + STAMP_SLACK <= stable) removeShard(value, last)
}

/** A shard keeps its `aloneAt` if the counter is used again, but that time says nothing about a later context. */
function aloneSince({ shard: { aloneAt, context } }: RunShard): number | undefined {
  if (aloneAt === undefined || context === undefined) return undefined
  return aloneAt > Math.max(context.time, context.compactedAt) ? aloneAt : undefined
}

/** The rule `owner`: another run may have a later version of its shard, which a delete would replace. */
function removeShard(value: Transaction, { key, run }: RunShard): void {
  value.make({ kind: run === value.run ? 'delete' : 'removeVersion', key })
}

/** Whether the latest context covers the whole count of this shard. */
function isContained({ run, shard }: RunShard, { latest }: Counter): boolean {
  return shard.at === 0 || (latest?.shard.context?.seen.get(run)?.at ?? -1) >= shard.at
}

/** Whether a shard has a context that has seen more than the latest one. */
function hasSeenMore({ shard }: RunShard, { shards, latest }: Counter): boolean {
  if (shard.context === undefined) return false
  const seenOf = (context: ResetContext | undefined, run: string): number => context?.seen.get(run)?.at ?? 0
  return shards.some(({ run }) => seenOf(shard.context, run) > seenOf(latest?.shard.context, run))
}

function isStable({ time, compactedAt }: ResetContext, stable: number): boolean {
  return Math.max(time, compactedAt) + STAMP_SLACK <= stable
}

/** A context that contains the counts of all ended runs. */
function compactedContext(
  { shards, seen, resets, latest }: Counter,
  ended: readonly RunShard[],
  now: number,
): ResetContext {
  const former = latest?.shard.context
  const terms = [former?.sum ?? 0]
  let isThere = former?.isThere ?? false
  const positions = new Map<string, Position>()
  const keep = (run: string, dot: Dot, isGone: boolean): void => {
    positions.set(run, positionAt(dot, isGone, resets.get(run)))
  }
  const runs = new Set(shards.map(({ run }) => run))
  const endedShards = new Set(ended)
  // Some nodes may still receive a deleted shard, so keep its position until the next compaction.
  for (const [run, position] of former?.seen ?? []) if (!position.isGone && !runs.has(run)) keep(run, position, true)
  for (const one of shards) {
    const { run, shard } = one
    const position = seen.get(run)
    if (endedShards.has(one)) {
      terms.push(restOf(one, position))
      isThere ||= shard.at > (position?.at ?? 0)
      keep(run, { ...shard, at: Math.max(shard.at, shard.since) }, false)
    } else if (position !== undefined) keep(run, position, false)
  }
  const sum = elementSum(shards[0]?.key ?? '', terms)
  // The rule `yield`: a compaction keeps the time of the reset that it builds on, so any later reset wins over it.
  return { time: former?.time ?? 0, run: former?.run ?? '', compactedAt: now, sum, isThere, seen: positions }
}
