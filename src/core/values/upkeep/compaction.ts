/**
 * Limits the number of shards of a counter without changing its total. The counts of ended runs are summed into one
 * context, and their shards are then deleted. A deleted counter eventually loses all its shards. Any node may compact.
 * Concurrent compactions agree, because they include only counts that every member has.
 */

import { type Counter, latestSumOf, readCounter } from '../counter.ts'
import { type Dot, type Position, positionAt, type ResetContext } from '../counter-shard.ts'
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
  const { shards, latest, late, isThere } = counter
  // The rule `backlog`: only a deleted counter stops waiting for members. If both sides of a partition compacted a live
  // counter, one of the sums would be lost.
  const earlyFloor = isThere ? 0 : (horizon.early?.floor ?? 0)
  if (horizon.isHeld && earlyFloor === 0) return
  const stable = Math.max(horizon.isHeld ? 0 : horizon.stable, earlyFloor)
  const ended = shards.filter((one) => horizon.hasEnded(one) && !horizon.isAwaited(one, earlyFloor > 0))
  const context = latest?.shard.context
  const isContextStable = context !== undefined && late === undefined && isStable(context, stable)
  // The rule `contained`: a shard is deleted only once every member has the context that includes its count.
  if (latest !== undefined && isContextStable) {
    const own = isThere ? [] : shards.filter(({ run }) => run === value.run)
    const needless = [...ended, ...own].filter((one) => isNeedless(one, counter))
    for (const one of needless) removeShard(value, one)
    if (needless.length > 0) return
    // The rule `last`: like a marker, a reset stays until every member has the removals of what it has cancelled.
    const isDue = isLastShard(counter) && horizon.aloneSince(latest) + STAMP_SLACK <= stable
    // A run under a hold may return with its reset, which would then win over the compactions of a new count.
    const mayReturn = latest.run !== value.run && !ended.includes(latest)
    if (isDue && !mayReturn) removeShard(value, latest)
  }
  const hasConcurrentReset = !isThere && shards.some((one) => one !== latest && hasSeenMore(one, counter))
  const mustJoin = late !== undefined || hasConcurrentReset
  if (!mustJoin && ended.filter((one) => !isContained(one, counter)).length <= endedMax) return
  // Wait for contexts that are still in flight: a reset must have seen everything that this compaction includes.
  if (shards.some(({ shard }) => shard.context !== undefined && !isStable(shard.context, stable))) return
  value.putShard(element, counter, { context: compactedContext(counter, ended, value.now) })
}

/** Whether `compact` may have work now or later, assuming that the counter and the current runs stay the same. */
export function mayCompact(counter: Counter, currentRuns: ReadonlySet<string>, endedMax: number): boolean {
  const { shards, latest, late, isThere } = counter
  if (late !== undefined || (!isThere && latest !== undefined)) return true
  const ended = shards.filter(({ run }) => !currentRuns.has(run))
  if (latest !== undefined && ended.some((one) => isNeedless(one, counter))) return true
  return ended.filter((one) => !isContained(one, counter)).length > endedMax
}

/** Whether the counter is deleted, and only the shard with its reset remains. */
export function isLastShard({ shards, latest, isThere }: Counter): boolean {
  return !isThere && latest !== undefined && shards.length === 1
}

/** Whether the latest context makes this other shard redundant. */
function isNeedless(one: RunShard, counter: Counter): boolean {
  return one !== counter.latest && isContained(one, counter) && !hasSeenMore(one, counter)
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
function compactedContext(counter: Counter, ended: readonly RunShard[], now: number): ResetContext {
  const { shards, seen, resets, latest, late } = counter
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
      // A shard without additions must not move the position, or a concurrent reset would seem to lack a count.
      const dot = shard.at === 0 ? position : undefined
      keep(run, dot ?? { ...shard, at: Math.max(shard.at, shard.since) }, false)
    } else if (position !== undefined) keep(run, position, false)
  }
  const sum = elementSum(shards[0]?.key ?? '', terms)
  // The rule `yield`: a compaction keeps the time of the reset that it builds on, so any later reset wins over it.
  const { time = 0, run = '' } = late ?? former ?? {}
  const context = { time, run, compactedAt: now, sum, isThere, seen: positions }
  if (former?.isThere === true) return { ...context, follows: former.compactedAt, followsRun: latest?.run }
  // Without a sum, the context acts as a reset.
  return { ...context, follows: isThere ? 0 : latestSumOf(counter) }
}
