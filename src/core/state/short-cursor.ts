/**
 * A cursor in a form whose size does not depend on how many runs have ended. It lists only the runs whose latest write
 * may still change, each by a tag instead of its origin. A node restores the cursor from its own latest writes, and
 * verifies the result with a hash. A wrong guess, such as a collision of tags, therefore never skips a change.
 */

import { birthOf, lettersOf, type OriginId } from '../model/origin.ts'
import { SetHash } from '../model/set-hash.ts'
import { tagOf, type VectorEntries, VersionVector } from '../model/version-vector.ts'
import { OLD_RUNS, type WatchCursor } from './watch-cursors.ts'

export interface ShortCursor {
  readonly at: number
  /** The latest writes of the listed runs, newest first. */
  readonly listed: readonly (readonly [tag: number, time: number])[]
  /** No unlisted run of the cursor has written after this HLC. */
  readonly unlistedUpTo: number
  /** The hash of the latest writes of all runs. */
  readonly hash: string
}

/** The maximum number of listed runs that are still writing. With more, an id might not fit into a header of 8 kB. */
const ACTIVE_RUNS_MAX = 320
/** This many of the other runs are listed too, because their last writes may still be in transit. */
const INACTIVE_RUNS_MAX = 32

/** `local` has this node's latest writes, which may be ahead of the cursor. */
export function shortenCursor(cursor: WatchCursor, local: VersionVector, liveRuns: readonly OriginId[]): ShortCursor {
  const { at } = cursor
  const newestFirst = cursor.latestWrites.toSorted(([, a], [, b]) => b - a)
  const hash = hashOf(cursor)
  if (cursor.restHash === undefined) return { at, listed: withTags(newestFirst), unlistedUpTo: 0, hash }
  const live = new Set(liveRuns.map(lettersOf))
  const isActive = ([origin, time]: VectorEntries[number]): boolean =>
    live.has(lettersOf(origin)) || time > at || time !== local.get(origin)
  const active = newestFirst.filter(isActive).slice(0, ACTIVE_RUNS_MAX)
  const inactive = newestFirst.filter((write) => !isActive(write)).slice(0, INACTIVE_RUNS_MAX)
  const chosen = new Set([...active, ...inactive])
  const [, newestUnlisted = 0] = newestFirst.find((write) => !chosen.has(write)) ?? []
  const listed = withTags(newestFirst.filter((write) => chosen.has(write)))
  return { at, listed, unlistedUpTo: Math.max(newestUnlisted, at - OLD_RUNS), hash }
}

/** Returns `undefined` if `local` lacks a write of the cursor, or has a further write of an unlisted run. */
export function restoreCursor(
  { at, listed, unlistedUpTo, hash }: ShortCursor,
  local: VersionVector,
): WatchCursor | undefined {
  const timesByTag = new Map(listed)
  const times = new Map<OriginId, number>()
  for (const origin of local.originsWithTags(timesByTag)) {
    const time = timesByTag.get(tagOf(origin)) ?? 0
    // Among very many past runs, another may have the same tag.
    if (birthOf(origin) < time && time <= local.get(origin)) times.set(origin, time)
  }
  const onlyListed: WatchCursor = { latestWrites: [...times], restHash: undefined, at }
  if (unlistedUpTo < at - OLD_RUNS) return hashOf(onlyListed) === hash ? onlyListed : undefined
  const { above, rest: restHash } = local.split(at - OLD_RUNS, new Set(times.keys()))
  const unlisted = above.filter(([origin, time]) => time <= unlistedUpTo && !times.has(origin))
  const cursor: WatchCursor = { latestWrites: [...times, ...unlisted], restHash, at }
  return hashOf(cursor) === hash ? cursor : undefined
}

function withTags(writes: VectorEntries): ShortCursor['listed'] {
  return writes.map(([origin, time]) => [tagOf(origin), time])
}

function hashOf({ latestWrites, restHash }: WatchCursor): string {
  const sum = new SetHash()
  sum.addHex(new VersionVector(latestWrites).hash())
  if (restHash !== undefined) sum.addHex(restHash)
  return sum.toHex()
}
