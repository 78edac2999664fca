/** Removes elements and resets counts. Each of these writes cancels what its node has seen, and nothing else. */

import { type Counter, type ElementEntries, latestSumOf, readCounter, resetOf } from './counter.ts'
import { type Dot, type Position, positionAt, type ResetContext } from './counter-shard.ts'
import { sumSeenBy } from './late-resets.ts'
import type { RunShard } from './shard-list.ts'
import type { Transaction } from './transaction.ts'

/** The rule `observed`. Returns whether the element existed. */
export function removeElement(value: Transaction, element: string): boolean {
  const entries = value.element(element)
  if (entries.entry !== undefined) value.remove(entries.entry.key)
  return resetCounts(value, element, entries)
}

/** Removes the elements, by default all, and resets their counts. The caller handles the plain entry. */
export function removeEachElement(value: Transaction, elements: Iterable<string> = value.allElements()): void {
  for (const element of elements) {
    if (element === '') resetCounts(value, element, value.element(element))
    else removeElement(value, element)
  }
}

/**
 * The rule `trace`: the version of a value is that of its latest entry, but a removal is garbage collected after a few
 * seconds. To keep the version from going backwards then, the run writes an empty shard, which replaces all previous
 * empty shards. A value without elements keeps none.
 */
export function leaveEmptyShard(value: Transaction): void {
  const { exists } = value
  const counter = readCounter(value.element(''))
  for (const one of counter.shards) {
    const isRewritten = exists && one.run === value.run
    if (isEmpty(one) && !isRewritten) value.remove(one.key)
  }
  if (exists) value.putShard('', counter)
}

/** Resets the counts of an element. Returns whether the element existed. */
export function resetCounts(value: Transaction, element: string, entries: ElementEntries): boolean {
  if (entries.shards.length === 0) return entries.entry !== undefined
  const counter = readCounter(entries)
  const { shards, seen } = counter
  if (shards.every(isEmpty)) for (const { key } of shards) value.remove(key)
  else resetUpTo(value, element, counter, [...shards.map(({ run, shard }) => [run, shard] as const), ...seen])
  return counter.isThere
}

type RunDots = readonly (readonly [run: string, dot: Dot])[]

/** The rule `reset`: writes a context that cancels the sum, and the count of each run up to the given point. */
export function resetUpTo(value: Transaction, element: string, counter: Counter, dots: RunDots): void {
  const former = value.ownShard(element, counter).shard.context
  const positions = resetPositions(dots, former)
  // A reset must win over the resets that it has seen, even if the clock was set back.
  const time = Math.max(value.now, ((counter.late ?? counter.latest?.shard.context)?.time ?? 0) + 1)
  const follows = Math.max(latestSumOf(counter), sumSeenBy(former))
  const context = { time, run: value.run, compactedAt: 0, sum: 0, isThere: false, follows, seen: positions }
  value.putShard(element, counter, { context })
}

/** The rule `late`: writes a copy of a compaction that also cancels the count of each run up to the given point. */
export function resetBesideSum(
  value: Transaction,
  element: string,
  counter: Counter,
  compaction: ResetContext,
  dots: RunDots,
): void {
  const seen = new Map(compaction.seen)
  for (const [run, reset] of resetPositions(dots, value.ownShard(element, counter).shard.context)) {
    const position = seen.get(run) ?? reset
    seen.set(run, positionAt(position, position.isGone, reset))
  }
  const compactedAt = Math.max(value.now, compaction.compactedAt + 1)
  value.putShard(element, counter, { context: { ...compaction, compactedAt, seen } })
}

/** The rule `carry`: a new context overwrites the `former` one of its run, which a marker may hide. */
function resetPositions(dots: RunDots, former: ResetContext | undefined): ReadonlyMap<string, Position> {
  const positions = new Map<string, Position>()
  const carried = (former && resetOf(former))?.seen ?? []
  for (const [run, dot] of [...dots, ...carried])
    if ((positions.get(run)?.at ?? -1) < dot.at) positions.set(run, positionAt(dot))
  return positions
}

/** Whether a shard has neither additions nor a reset context. */
export function isEmpty({ shard }: RunShard): boolean {
  return shard.at === 0 && shard.context === undefined
}
