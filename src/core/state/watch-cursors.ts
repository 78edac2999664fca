/**
 * Watch cursors let any node continue a watch. A cursor records the latest writes of the node that made it, and that
 * node's clock. By then the watcher had received every write up to these, and every expiry.
 *
 * Another node can continue once it covers the same writes and its clock has reached the same time. The watcher then
 * lacks the writes that the cursor does not cover, and later expiries. The node remembers recent removals for a while.
 * Beyond that it answers `lost`, so a watch never has a gap.
 */

import { type Entry, isExpired, removalEvent, shownEntry } from '../model/entry.ts'
import { collectionKeyOf, isHiddenKey } from '../model/hidden-key.ts'
import { unixMsFromHlc } from '../model/hybrid-clock.ts'
import { compareKeys } from '../model/key.ts'
import { inRange, type KeyRange } from '../model/key-range.ts'
import { birthOf, type OriginId } from '../model/origin.ts'
import type { VectorEntries } from '../model/version-vector.ts'
import type { WatchEvent } from '../model/watch-event.ts'
import type { ReplicaState } from './replica-state.ts'

export interface WatchCursor {
  /**
   * The latest writes of the node: whole, or only those of members' present runs and of runs that wrote within
   * `OLD_RUNS` before `at`.
   */
  readonly latestWrites: VectorEntries
  /** Hash of the other latest writes; `undefined` when `latestWrites` is whole. */
  readonly restHash: string | undefined
  /** The clock of the node, HLC. */
  readonly at: number
}

/** A place in the order in which a mirror gets entries: small ones before large ones, each by key. */
export interface Place {
  readonly isLarge: boolean
  /** Empty: before all keys. */
  readonly key: string
}

/** A mirror that still catches up has all entries up to this place, as of the cursor. */
export interface Progress extends Place {
  readonly cursor: WatchCursor
}

/**
 * `behind`: this node lacks writes that the watcher has seen, and may get them soon. `lost`: this node cannot determine
 * the changes.
 */
export type Changes = readonly WatchEvent[] | 'behind' | 'lost'

/** A cursor lists up to this many runs in full. */
const WHOLE_MAX = 64
/** Older runs go into the hash: those whose last write is this long before the cursor. An hour, HLC. */
export const OLD_RUNS: number = 3_600_000 * 4_096
/**
 * Writes checked for one watcher. More would block the event loop for long, and sending the whole state costs no more.
 */
const CHANGES_MAX = 32_768

export class WatchCursors {
  readonly #state: ReplicaState
  readonly #presentRuns: () => readonly OriginId[]
  readonly #visible: (entries: readonly Entry[]) => readonly WatchEvent[]
  /** The last result by key, with the cursor and the state that it belongs to. */
  #lastResult:
    | { readonly cursor: WatchCursor; readonly state: string; readonly changes: readonly WatchEvent[] }
    | undefined

  /** `presentRuns`: the present runs of all members, this node included. `visible`: changed entries as readers see them. */
  constructor(
    state: ReplicaState,
    presentRuns: () => readonly OriginId[],
    visible: (entries: readonly Entry[]) => readonly WatchEvent[],
  ) {
    this.#state = state
    this.#presentRuns = presentRuns
    this.#visible = visible
  }

  /** The cursor for the present state; `undefined` while watchers have not been told of every expiry. */
  now(): WatchCursor | undefined {
    this.#lastResult = undefined
    const { coverage, clock } = this.#state
    const at = clock.last
    if (!this.#isSettled) return undefined
    if (coverage.latestWrites.size <= WHOLE_MAX)
      return { latestWrites: coverage.latestWrites.toEntries(), restHash: undefined, at }
    // Runs that may still write are listed even after a long silence: their next write would change the hash.
    const { above, rest: restHash } = coverage.latestWrites.split(at - OLD_RUNS, new Set(this.#presentRuns()))
    return { latestWrites: above, restHash, at }
  }

  /**
   * The changes in `range` since `cursor`: for each key the latest entry. Many watchers that lost their node ask with
   * one cursor, so the result is kept until the state changes or the next tick.
   */
  changesSince(cursor: WatchCursor, range: KeyRange): Changes {
    const { store, coverage, clock, missedDeletesUpTo } = this.#state
    if (cursor.at > clock.last) return 'lost'
    if (!this.#isSettled) return 'behind'
    const state = `${store.changes} ${coverage.latestWrites.hash()} ${missedDeletesUpTo}`
    if (this.#lastResult?.state !== state || !isSame(this.#lastResult.cursor, cursor)) {
      const changes = this.#changesSince(cursor)
      if (typeof changes === 'string') return changes
      this.#lastResult = { cursor, state, changes }
    }
    return within(this.#lastResult.changes, range)
  }

  /** Drops the kept result, whose values keep chunks of the store alive. */
  tick(): void {
    this.#lastResult = undefined
  }

  /** The changes of all keys, sorted by key. */
  #changesSince(cursor: WatchCursor): Changes {
    const { store, coverage, clock } = this.#state
    const named = new Set(cursor.latestWrites.map(([origin]) => origin))
    const local = cursor.restHash === undefined ? undefined : coverage.latestWrites.split(cursor.at - OLD_RUNS, named)
    const isBehind = cursor.latestWrites.some(([origin, time]) => coverage.versionVector.get(origin) < time)
    if (isBehind || local?.rest !== cursor.restHash) return 'behind'
    const written = local?.above ?? coverage.latestWrites.toEntries()
    const knownUpTo = knownTimes(cursor, local?.above)
    if (this.#mayMissSome(cursor.at, written, knownUpTo)) return 'lost'
    if (store.originIndex.countNotCoveredBy({ get: knownUpTo }) > CHANGES_MAX) return 'lost'
    const fresh = store.originIndex.notCoveredBy({ get: knownUpTo })
    const cursorMs = unixMsFromHlc(cursor.at)
    const changes = new Map<string, Entry>()
    for (const { time, origin, event } of store.collected.removals) {
      const { key, expiresAt = 0 } = event
      if ((time > knownUpTo(origin) || expiresAt > cursorMs) && store.held(key) === undefined) changes.set(key, event)
      else changes.delete(key)
    }
    const nowMs = unixMsFromHlc(clock.last)
    const take = (entry: Entry): void => {
      changes.set(entry.key, isExpired(entry, nowMs) ? removalEvent(entry, entry.expiresAt) : shownEntry(entry))
    }
    for (const entry of fresh) take(entry)
    for (const entry of store.lapsedAfter(cursorMs)) take(entry)
    return this.#visible([...changes.values()]).toSorted((a, b) => compareKeys(a.key, b.key))
  }

  /** Whether watchers have been told of every write that the node covers, and of every expiry up to the present clock. */
  get #isSettled(): boolean {
    const { store, clock } = this.#state
    return !store.isApplying && store.nextExpiry > unixMsFromHlc(clock.last)
  }

  /** Whether this node may have collected, or never received, a change that the watcher lacks. */
  #mayMissSome(at: number, written: VectorEntries, knownUpTo: (origin: OriginId) => number): boolean {
    const { store, missedDeletesUpTo, reconciledAt } = this.#state
    const floor = Math.max(missedDeletesUpTo, store.collected.floor)
    if (at <= reconciledAt || at < floor) return true
    return written.some(([origin, time]) => knownUpTo(origin) < Math.min(time, floor))
  }
}

function isSame(a: WatchCursor, b: WatchCursor): boolean {
  if (a.at !== b.at || a.restHash !== b.restHash || a.latestWrites.length !== b.latestWrites.length) return false
  return a.latestWrites.every(([origin, time], i) => b.latestWrites[i]?.[0] === origin && b.latestWrites[i][1] === time)
}

/** The entries in the range, of a list sorted by key. */
function within(entries: readonly WatchEvent[], range: KeyRange): readonly WatchEvent[] {
  const from = range.gte ?? range.gt ?? ''
  const to = range.lte ?? range.lt
  const start = firstFrom(entries, from)
  const end = to === undefined ? entries.length : firstFrom(entries, to) + 1
  const areElements = collectionKeyOf(range) !== undefined
  return entries.slice(start, end).filter(({ key }) => inRange(key, range) && isHiddenKey(key) === areElements)
}

/** Index of the first entry whose key is `key` or later. */
function firstFrom(entries: readonly WatchEvent[], key: string): number {
  let [low, high] = [0, entries.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (compareKeys(entries[middle]?.key ?? '', key) < 0) low = middle + 1
    else high = middle
  }
  return low
}

/**
 * The time up to which the watcher knows the writes of a run. `recent`: this node's list for the same cursor; runs in
 * neither list are equal on both nodes.
 */
function knownTimes(
  { latestWrites, at }: WatchCursor,
  recent: VectorEntries | undefined,
): (origin: OriginId) => number {
  const times = new Map(latestWrites)
  const unknown = recent && new Set(recent.map(([origin]) => origin))
  return (origin) => times.get(origin) ?? (unknown === undefined || unknown.has(origin) ? birthOf(origin) : at)
}
