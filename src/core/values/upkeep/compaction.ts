/**
 * Keeps a counter small, without changing its total. The shards of ended runs are compacted into one context, the compacted
 * shards go, and at last the shards of a deleted counter go too. Any node may do so, and two compactions at once agree, since
 * a compaction takes in only what every member has.
 */

import { type Counter, type RunShard, readCounter, restOf } from '../counter.ts'
import { type Dot, encodeShard, type Position, type ResetContext } from '../counter-shard.ts'
import type { Transaction } from '../transaction.ts'
import { type Horizon, STAMP_SLACK } from './horizon.ts'

/** Makes a counter smaller, unless it is small or a member may lack something. `endedMax`: shards of ended runs that it may have. */
export function compact(value: Transaction, element: string, horizon: Horizon, endedMax: number): void {
  const counter = readCounter(value.element(element))
  const { shards, latest, isThere } = counter
  // The rule `backlog`: only a deleted counter stops waiting. Two sides that compact a living one would lose a sum.
  const earlyFloor = isThere ? 0 : (horizon.early?.floor ?? 0)
  if (horizon.isHeld && earlyFloor === 0) return
  const stable = Math.max(horizon.isHeld ? 0 : horizon.stable, earlyFloor)
  const ended = shards.filter(({ run }) => horizon.hasEnded(run))
  const context = latest?.shard.context
  // The rule `contained`: a shard goes only when every member has the context with its count.
  if (context !== undefined && isStable(context, stable)) {
    const own = isThere ? [] : shards.filter(({ run }) => run === value.run)
    if (removeContained(value, counter, [...ended, ...own], stable)) return
  }
  const mustJoin = !isThere && shards.some((one) => one !== latest && hasSeenMore(one, counter))
  if (!mustJoin && ended.filter((one) => !isContained(one, counter)).length <= endedMax) return
  // A reset that is under way must have seen all that this compaction takes in.
  if (shards.some(({ shard }) => shard.context !== undefined && !isStable(shard.context, stable))) return
  value.putShard(element, counter, { context: compactedContext(counter, ended, value.now) })
}

/** Whether `compact` may have work now or later, as long as neither the counter nor the present runs change. */
export function mayCompact(counter: Counter, presentRuns: ReadonlySet<string>, endedMax: number): boolean {
  const { shards, latest, isThere } = counter
  if (!isThere && latest !== undefined) return true
  const ended = shards.filter(({ run }) => !presentRuns.has(run))
  const isRemovable = (one: RunShard): boolean => isContained(one, counter) && !hasSeenMore(one, counter)
  if (latest !== undefined && ended.some((one) => one !== latest && isRemovable(one))) return true
  return ended.filter((one) => !isContained(one, counter)).length > endedMax
}

/** Removes those of the `removable` shards that the latest context makes needless. Returns whether there were any. */
function removeContained(
  value: Transaction,
  counter: Counter,
  removable: readonly RunShard[],
  stable: number,
): boolean {
  const { shards, latest, isThere } = counter
  const needless = removable.filter((one) => one !== latest && isContained(one, counter) && !hasSeenMore(one, counter))
  for (const { key } of needless) value.make({ kind: 'delete', key })
  const isLast = !isThere && latest !== undefined && shards.length === 1 && removable.includes(latest)
  if (isLast) endLast(value, latest, stable)
  return isLast || needless.length > 0
}

/** Whether the latest context has all of this count. */
function isContained({ run, shard }: RunShard, { latest }: Counter): boolean {
  return shard.at === 0 || (latest?.shard.context?.seen.get(run)?.at ?? -1) >= shard.at
}

/** Whether a shard has a context that has seen more than the latest one. */
function hasSeenMore({ shard }: RunShard, { shards, latest }: Counter): boolean {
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
  let sum = former?.sum ?? 0
  let isThere = former?.isThere ?? false
  const positions = new Map<string, Position>()
  const keep = (run: string, { at, count }: Dot, isGone: boolean): void => {
    positions.set(run, { at, count, isGone, reset: resets.get(run) })
  }
  // A shard that has gone may still be on its way to some nodes. At the next compaction it is not.
  for (const [run, position] of former?.seen ?? [])
    if (!position.isGone && !shards.some((one) => one.run === run)) keep(run, position, true)
  for (const one of shards) {
    const { run, shard } = one
    const position = seen.get(run)
    if (ended.includes(one)) {
      sum += restOf(shard, position)
      isThere ||= shard.at > (position?.at ?? 0)
      keep(run, { at: Math.max(shard.at, shard.since), count: shard.count }, false)
    } else if (position !== undefined) keep(run, position, false)
  }
  // The rule `yield`: it keeps the time of the reset that it has seen, so it loses to every other one.
  return { time: former?.time ?? 0, run: former?.run ?? '', compactedAt: now, sum, isThere, seen: positions }
}

/** The last shard of a deleted counter goes when every member knows that the others have gone. */
function endLast(value: Transaction, { key, shard }: RunShard, stable: number): void {
  const { aloneAt } = shard
  if (aloneAt === undefined) value.make({ kind: 'putUntil', key, value: encodeShard({ ...shard, aloneAt: value.now }) })
  else if (aloneAt + STAMP_SLACK <= stable) value.make({ kind: 'delete', key })
}
