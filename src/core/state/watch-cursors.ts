/**
 * Watch cursors let any node resume a watch. A cursor records the latest writes and the clock of the node that created
 * it. The watcher has received all those writes, and every expiry up to that time.
 *
 * Another node can resume once it covers the same writes and its clock has reached the same time. It then sends the
 * writes that the cursor does not cover, and later expiries. Collected tombstones are remembered only for a while. For
 * an older cursor the result is `lost`, so a watch never silently misses a change.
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
   * The node's latest writes. With many runs, it lists only the members' current runs and those that wrote within
   * `OLD_RUNS` before `at`.
   */
  readonly latestWrites: VectorEntries
  /** The hash of the omitted runs; `undefined` if `latestWrites` is complete. */
  readonly restHash: string | undefined
  /** The clock of the node, HLC. */
  readonly at: number
}

/** A position in the order in which a mirror receives entries: small ones before large ones, each sorted by key. */
export interface Place {
  readonly isLarge: boolean
  /** Empty: before all keys. */
  readonly key: string
}

/** A mirror that is still catching up has all entries up to this position, as of the cursor. */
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
/** Runs whose last write is at least this long before the cursor are only hashed. One hour, in HLC units. */
export const OLD_RUNS: number = 3_600_000 * 4_096
/**
 * The maximum number of writes, and of expiries, to examine for one watcher. More would block the event loop and take
 * too much memory, and sending the whole state would be as cheap.
 */
const CHANGES_MAX = 32_768

export class WatchCursors {
  readonly #state: ReplicaState
  readonly #currentRuns: () => readonly OriginId[]
  readonly #visible: (entries: readonly Entry[]) => readonly WatchEvent[]
  /** The cached last result, sorted by key, with the cursor and state for which it is valid. */
  #lastResult:
    | { readonly cursor: WatchCursor; readonly state: string; readonly changes: readonly WatchEvent[] }
    | undefined

  /** `currentRuns` lists the current runs of all members, including this node. `visible` converts entries to events. */
  constructor(
    state: ReplicaState,
    currentRuns: () => readonly OriginId[],
    visible: (entries: readonly Entry[]) => readonly WatchEvent[],
  ) {
    this.#state = state
    this.#currentRuns = currentRuns
    this.#visible = visible
  }

  /** The cursor for the current state; `undefined` while some writes or expiries have not been reported to watchers. */
  now(): WatchCursor | undefined {
    const { coverage, clock } = this.#state
    const at = clock.last
    if (!this.#isSettled) return undefined
    if (coverage.latestWrites.size <= WHOLE_MAX)
      return { latestWrites: coverage.latestWrites.toEntries(), restHash: undefined, at }
    // Runs that may still write are listed even after a long silence: their next write would change the hash.
    const { above, rest: restHash } = coverage.latestWrites.split(at - OLD_RUNS, new Set(this.#currentRuns()))
    return { latestWrites: above, restHash, at }
  }

  /**
   * The latest event of each key in `range` that has changed since `cursor`. When a node fails, many watchers resume
   * with the same cursor, so the result is cached until the state changes or the next tick.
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

  /** Drops the cached result, whose values retain chunks of the store. */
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
      if ((time > knownUpTo(origin) || expiresAt > cursorMs) && store.heldWithoutValue(key) === undefined)
        changes.set(key, event)
      else changes.delete(key)
    }
    const nowMs = unixMsFromHlc(clock.last)
    for (const entry of fresh) {
      changes.set(entry.key, isExpired(entry, nowMs) ? removalEvent(entry, entry.expiresAt) : shownEntry(entry))
    }
    let expiries = 0
    for (const entry of store.lapsedAfter(cursorMs)) {
      if (++expiries > CHANGES_MAX) return 'lost'
      if (!changes.has(entry.key)) changes.set(entry.key, this.#state.lapseEvent(entry))
    }
    return this.#visible([...changes.values()]).toSorted((a, b) => compareKeys(a.key, b.key))
  }

  /** Whether watchers have been notified of every covered write, and of every expiry up to the current time. */
  get #isSettled(): boolean {
    const { store, clock } = this.#state
    return !store.isApplying && store.nextExpiry > unixMsFromHlc(clock.last)
  }

  /** Whether this node may have collected, or never received, a change that the watcher lacks. */
  #mayMissSome(at: number, written: VectorEntries, knownUpTo: (origin: OriginId) => number): boolean {
    const { store, coverage, missedDeletesUpTo, reconciledAt } = this.#state
    const floor = Math.max(missedDeletesUpTo, store.collected.floor)
    if (at <= reconciledAt || at < floor) return true
    // After an early collection, a key may be gone because of a delete that this node does not cover yet. The watcher may
    // have its value from another node, and no event would ever remove it.
    const mayLackUncoveredDeletes = this.#currentRuns().some((run) => coverage.versionVector.get(run) < floor)
    if (mayLackUncoveredDeletes) return true
    return written.some(([origin, time]) => knownUpTo(origin) < Math.min(time, floor))
  }
}

function isSame(a: WatchCursor, b: WatchCursor): boolean {
  if (a.at !== b.at || a.restHash !== b.restHash || a.latestWrites.length !== b.latestWrites.length) return false
  return a.latestWrites.every(([origin, time], i) => b.latestWrites[i]?.[0] === origin && b.latestWrites[i][1] === time)
}

/** Selects the entries in a range from a list that is sorted by key. */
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
 * Returns, for each run, the time up to which the watcher has its writes. `recent` lists the runs that this node would
 * put in the same cursor. Runs in neither list are equal on both nodes.
 */
function knownTimes(
  { latestWrites, at }: WatchCursor,
  recent: VectorEntries | undefined,
): (origin: OriginId) => number {
  const times = new Map(latestWrites)
  const unknown = recent && new Set(recent.map(([origin]) => origin))
  return (origin) => times.get(origin) ?? (unknown === undefined || unknown.has(origin) ? birthOf(origin) : at)
}
