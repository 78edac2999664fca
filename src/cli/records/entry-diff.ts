/**
 * Compares two ordered scans key by key, with one page of each in memory. Scans include tombstones, so a delete on one
 * node and an older value on the other show as such. Missing keys, tombstones and expired values count as equal,
 * because each node collects them at its own time.
 */

import { compareEntries, type Entry, isExpired } from '../../core/model/entry.ts'
import { compareKeys } from '../../core/model/key.ts'
import type { NodeClock } from './node-clock.ts'

/** The entry on one node, or `undefined` if it has not even a tombstone for the key. */
export type Side = Entry | undefined

export interface Difference {
  readonly kind: 'only-a' | 'only-b' | 'newer-a' | 'newer-b'
  readonly a: Side
  readonly b: Side
  /** Each node has changes of a merged value that the other lacks. `kind` tells which has the latest of them. */
  readonly isConcurrent?: boolean
}

/** Yields every key that has a value in one of the scans, with the difference if there is one. */
export async function* differences(
  pagesA: AsyncIterable<readonly Entry[]>,
  pagesB: AsyncIterable<readonly Entry[]>,
  clock: NodeClock = Date.now,
): AsyncIterableIterator<{ readonly key: string; readonly difference: Difference | undefined }> {
  const [a, b] = [entriesOf(pagesA), entriesOf(pagesB)]
  let [headA, headB] = await Promise.all([a.next(), b.next()])
  while (!headA.done || !headB.done) {
    const order = headA.done ? 1 : headB.done ? -1 : compareKeys(headA.value.key, headB.value.key)
    const entryA = order <= 0 ? headA.value : undefined
    const entryB = order >= 0 ? headB.value : undefined
    const nowMs = clock()
    if (!isGone(entryA, nowMs) || !isGone(entryB, nowMs))
      yield { key: (entryA ?? entryB)?.key ?? '', difference: compareSides(entryA, entryB, nowMs) }
    ;[headA, headB] = await Promise.all([order <= 0 ? a.next() : headA, order >= 0 ? b.next() : headB])
  }
}

async function* entriesOf(pages: AsyncIterable<readonly Entry[]>): AsyncGenerator<Entry, undefined> {
  for await (const page of pages) for (const entry of page) yield entry
}

/** `nowMs` is the Unix time according to the nodes. */
export function compareSides(a: Side, b: Side, nowMs: number): Difference | undefined {
  if (isGone(a, nowMs) && isGone(b, nowMs)) return undefined
  if (a === undefined) return { kind: 'only-b', a, b }
  if (b === undefined) return { kind: 'only-a', a, b }
  // Scans contain no values. Entries of one version therefore differ only if one is a tombstone.
  const order = compareEntries(a, b)
  if (order === 0) return undefined
  return { kind: order > 0 ? 'newer-a' : 'newer-b', a, b }
}

function isGone(side: Side, nowMs: number): boolean {
  return side === undefined || side.kind === 'tombstone' || isExpired(side, nowMs)
}
