/**
 * Decides which updates a compaction merges, and which writer does it. The functions are pure, so all writers agree.
 */

/** A compaction by size merges at least this many updates. */
const INPUTS_MIN = 32
/** The inputs of a compaction by size must total at least this many times the largest of them. */
const GROWTH_MIN = 4
/** These limits on its inputs make an overdue compaction fit into one batch. */
const OVERDUE_INPUT_BYTES_MAX = 4_096
const OVERDUE_INPUTS_MAX = 256
/** Garbage up to this size never justifies rewriting the document. */
const GARBAGE_BYTES_MIN: number = 64 * 1024
/** Each writer gets this long to compact before the next one tries, plus the upload time at the rate below. */
const STAGGER_MS = 2_000
const UPLOAD_BYTES_PER_MS = 20

interface Sized {
  readonly firstKey: string
  readonly bytes: number
}

export function largestFirst<T extends Sized>(updates: readonly T[]): T[] {
  return updates.toSorted((a, b) => b.bytes - a.bytes || (a.firstKey < b.firstKey ? -1 : 1))
}

/**
 * The rule `tiers`. Returns the inputs of the compaction that is due, largest first, or none. An update is included
 * only if the inputs total four times its size, so a pasted picture is not rewritten repeatedly while people type.
 */
export function selectBySize<T extends Sized>(updates: readonly T[]): T[] {
  const sorted = largestFirst(updates)
  let restBytes = sorted.reduce((sum, { bytes }) => sum + bytes, 0)
  let leftOut = 0
  for (const { bytes } of sorted) {
    if (bytes * GROWTH_MIN <= restBytes) break
    restBytes -= bytes
    leftOut++
  }
  return sorted.length - leftOut >= INPUTS_MIN ? sorted.slice(leftOut) : []
}

/** The rule `overdue`. Returns small updates that should have been merged long ago, largest first, or none. */
export function selectOverdue<T extends Sized>(updates: readonly T[]): T[] {
  const small = updates.filter(({ bytes }) => bytes <= OVERDUE_INPUT_BYTES_MAX)
  const inputs = selectBySize(small.slice(0, OVERDUE_INPUTS_MAX))
  return inputs.length >= 2 * INPUTS_MIN ? inputs : []
}

/** The rule `garbage`: a rewrite of everything frees more bytes than it writes. */
export function isWorthRewriting(storedBytes: number, rewrittenBytes: number): boolean {
  return storedBytes > 2 * rewrittenBytes + GARBAGE_BYTES_MIN
}

/**
 * The rule `oneCompactor`. Returns how long a compaction of this size must have been due before `author` starts it.
 * Writers are staggered in the order of their ids, and one that the others do not know as a writer comes last.
 */
export function waitMsOf(author: string, writers: ReadonlySet<string>, bytes: number): number {
  const before = writers.has(author) ? [...writers].filter((writer) => writer < author).length : writers.size
  return before * (STAGGER_MS + bytes / UPLOAD_BYTES_PER_MS)
}
