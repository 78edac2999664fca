/** Ends elements and counts. Each of these writes takes away what its node has seen, and nothing else. */

import { type Counter, type ElementEntries, type RunShard, readCounter, resetOf } from './counter.ts'
import type { Dot, Position } from './counter-shard.ts'
import type { Transaction } from './transaction.ts'

/** The rule `observed`. Returns whether the element was there. */
export function removeElement(value: Transaction, element: string): boolean {
  const entries = value.element(element)
  if (entries.entry !== undefined) value.remove(entries.entry.key)
  return resetCounts(value, element, entries)
}

/** Ends the hidden entries that readers find. The plain entry is the caller's. */
export function removeEachElement(value: Transaction): void {
  for (const element of value.allElements()) {
    if (element === '') resetCounts(value, element, value.element(element))
    else removeElement(value, element)
  }
}

/**
 * The rule `trace`: the version of a value is that of its latest entry, and a removal is collected after some seconds. So
 * that readers find no earlier version then, the run writes an empty shard of the whole value, in place of all former ones.
 * A value without elements has none.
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

/** Ends the counts in these entries of an element. Returns whether readers found the element. */
export function resetCounts(value: Transaction, element: string, entries: ElementEntries): boolean {
  if (entries.shards.length === 0) return entries.entry !== undefined
  const counter = readCounter(entries)
  const { shards, seen } = counter
  if (shards.every(isEmpty)) for (const { key } of shards) value.remove(key)
  else resetUpTo(value, element, counter, [...shards.map(({ run, shard }) => [run, shard] as const), ...seen])
  return counter.isThere
}

/** The rule `reset`: writes a new context, which says up to where the counts of these runs are over. */
export function resetUpTo(
  value: Transaction,
  element: string,
  counter: Counter,
  dots: readonly (readonly [run: string, dot: Dot])[],
): void {
  const positions = new Map<string, Position>()
  // The rule `carry`: the new context replaces the run's former one, which the counter lacks if a marker hides it.
  const former = value.ownShard(element, counter).shard.context
  const carried = (former && resetOf(former))?.seen ?? []
  for (const [run, { at, count }] of [...dots, ...carried])
    if ((positions.get(run)?.at ?? -1) < at) positions.set(run, { at, count, isGone: false })
  // A reset wins over those that it has seen, also if the clock was set back.
  const time = Math.max(value.now, (counter.latest?.shard.context?.time ?? 0) + 1)
  const context = { time, run: value.run, compactedAt: 0, sum: 0, isThere: false, seen: positions }
  value.putShard(element, counter, { context })
}

/** Whether a shard counts nothing, and ends no count. */
export function isEmpty({ shard }: RunShard): boolean {
  return shard.at === 0 && shard.context === undefined
}
