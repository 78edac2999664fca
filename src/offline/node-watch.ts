/**
 * Watches the keys of a mirror over one connection, as far as the token allows. It also detects entries that the device
 * has but the cluster has lost, for example because a backup was restored.
 */

import { readClaims } from '../client/connection/token-claims.ts'
import type { WatchHandle, WatchItem, WatchSink } from '../client/store/byte-store.ts'
import { isCursor } from '../client/store/watch-stream.ts'
import { HearsayError } from '../core/errors.ts'
import { type Entry, isExpired } from '../core/model/entry.ts'
import type { WatchCursor } from '../core/state/watch-cursors.ts'
import { type ConnectedNode, PROBE } from './connected-node.ts'

/** The delay before restarting a watch that the node has ended. */
const RETRY_MS = 1_000
/** An entry cannot be declared lost while a member is absent. This is how long `sync` waits for that member. */
const SEARCH_MS = 5_000
/** The maximum number of concurrent queries about entries. */
const QUERIES_IN_FLIGHT_MAX = 256

export class NodeWatch {
  /** In the state `behind`, the watch has started but has not caught up yet. */
  state: 'waiting' | 'behind' | 'current' = 'waiting'
  /** The number of searches for lost entries in progress. `sync` waits for them. */
  searches = 0
  /** The reason why no watch is currently running. */
  error: HearsayError | undefined
  readonly #node: ConnectedNode
  #handles: WatchHandle[] = []
  #asked = new WeakSet<Entry>()
  /** Whether the mirror has applied a cursor of the current watches, and no `reset` has arrived since. */
  #isLive = false
  /** For each old entry that the watch has not delivered, whether the node has ever received it. */
  readonly #oldEntries = new WeakMap<Entry, boolean>()
  #isAskingForOld = false
  /** The latest item of the watch, if it is a cursor that is waiting for the queries about old entries. */
  #waitingCursor: WatchCursor | undefined
  /** While events are staged: the time up to which the application had all changes, in that of the link's `pauses`. */
  #stagedSinceMs: number | undefined

  constructor(node: ConnectedNode) {
    this.#node = node
    this.#startWatches()
  }

  /** How long a mirror that is `current` may have been missing changes. */
  get ageMs(): number {
    const { link } = this.#node.device
    const stagedMs = this.#stagedSinceMs === undefined ? 0 : link.pauses.nowMs() - this.#stagedSinceMs
    return Math.max(link.uncertainMs, stagedMs)
  }

  stop(): void {
    this.#isLive = false
    this.#waitingCursor = undefined
    for (const handle of this.#handles.splice(0)) handle.stop()
  }

  /** Starts or restarts the watches. A mirror above `bytesMax` watches a single key, only to learn the node's time. */
  #startWatches(): void {
    const { bytes, prefix, entries, link } = this.#node.device
    const { prefixes, isOver } = this.#node
    this.stop()
    if (isOver) return
    const scope = prefixes.map((full) => prefix.shorten(full)).join('\n')
    const isProbe = entries.checkFull()
    const { cursor, progress } = !isProbe && scope === (entries.position.scope ?? '') ? entries.position : {}
    let owesReset = (cursor ?? progress) === undefined
    const behind = new Set(prefixes)
    // Defer the reset until the first response, which proves that the node allows this watch.
    const begin = (): void => {
      if (owesReset) entries.reset('')
      owesReset = false
    }
    const push = (full: string, item: WatchItem): void => {
      begin()
      this.#waitingCursor = undefined
      if (item === 'reset') {
        behind.add(full)
        this.#isLive = false
        this.state = 'behind'
        entries.reset(full)
      } else if (item === 'ready') return
      else if (isCursor(item)) {
        behind.delete(full)
        if (behind.size > 0) return
        if (entries.needsReset) {
          entries.reset('')
          this.#startWatches()
          return
        }
        this.#applyCursor(scope, item)
      } else {
        this.#stagedSinceMs ??= link.pauses.nowMs() - link.uncertainMs
        entries.stageEvent(item)
        if (entries.checkFull()) this.#startWatches()
      }
    }
    const receive = (full: string, item: WatchItem): void => {
      if (!entries.checkFull()) push(full, item)
      else if (isProbe && isCursor(item)) this.#advanced('current', item)
    }
    const sinkOf = (full: string): WatchSink => ({
      hasRoom: true,
      isMirror: true,
      progress,
      progressed: (next) => {
        if (entries.checkFull()) return
        begin()
        if (prefixes.length === 1) entries.progressed(scope, next)
        this.#advanced('behind', next.cursor)
      },
      push: (item) => receive(full, item),
      // A batch may span several watches, and only the session's cursor is a boundary for all of them.
      boundary: () => {
        const mayApply = prefixes.length === 1 && this.#isLive && !entries.isFull
        if (!mayApply) return
        entries.applyStaged()
        this.#stagedSinceMs = undefined
      },
      ownCursor: (own) => {
        if (prefixes.length === 1) receive(full, own)
      },
    })
    entries.resume()
    try {
      for (const full of prefixes) {
        const range = prefix.range(isProbe ? { key: prefix.shorten(full) + PROBE } : { prefix: prefix.shorten(full) })
        this.#handles.push(bytes.watch(range, cursor, sinkOf(full), (error) => this.#failed(error)))
      }
    } catch (error) {
      this.#failed(error as HearsayError)
    }
  }

  /**
   * A catch-up ends at a cursor rather than at `ready`, because only a cursor reveals which of the missing entries were
   * deleted. Entries that are too old for the cursor are first looked up on the node, so that their removal becomes
   * visible together with the rest of its batch.
   */
  #applyCursor(scope: string, cursor: WatchCursor): void {
    const { entries } = this.#node.device
    const isMissingAndOld = (entry: Entry): boolean => !entries.isStaged(entry.key) && entries.isOld(entry, cursor)
    const old = this.#isLive ? [] : entries.unconfirmed().filter(isMissingAndOld)
    const unasked = old.filter((entry) => !this.#oldEntries.has(entry))
    if (unasked.length > 0) {
      this.#waitingCursor = cursor
      if (!this.#isAskingForOld) void this.#askForOld(scope, unasked)
      return
    }
    for (const entry of old) if (this.#oldEntries.get(entry) && entries.isUnconfirmed(entry)) entries.discard(entry)
    entries.reached(scope, cursor)
    this.#stagedSinceMs = undefined
    this.#isLive = true
    this.#advanced('current', cursor)
  }

  async #askForOld(scope: string, old: readonly Entry[]): Promise<void> {
    this.#isAskingForOld = true
    await askEach(old, async (entry) => {
      // If the query fails, the entry is kept, and `findLost` checks it again.
      this.#oldEntries.set(entry, await this.#node.has(entry).catch(() => false))
    })
    this.#isAskingForOld = false
    if (this.#waitingCursor !== undefined) this.#applyCursor(scope, this.#waitingCursor)
  }

  /** Records the progress of the watch. The cursor also carries the node's current time. */
  #advanced(state: 'behind' | 'current', cursor: WatchCursor): void {
    const { time, prefix, faults, store, caughtUp, moved } = this.#node.device
    const hasCaughtUp = state === 'current' && this.state !== 'current'
    this.state = state
    if (state === 'current') this.error = undefined
    time.observe(cursor.at)
    if (this.#node.prefixes[0] === prefix.prefix) faults.watch = undefined
    if (hasCaughtUp) {
      this.#asked = new WeakSet()
      caughtUp()
    }
    void store.save()
    moved()
  }

  #failed(error: HearsayError): void {
    const { timers, link, prefix, conflicts, faults, moved } = this.#node.device
    const node = this.#node
    this.stop()
    this.state = 'waiting'
    let why = error
    if (error.code === 'ERR_NOT_ALLOWED' && node.prefixes[0] === prefix.prefix) {
      // The rule `allowedGoesOn`.
      node.prefixes = readableBelow(prefix.prefix, link.token)
      const allowed = node.prefixes.length === 0 ? 'no key' : `only ${node.prefixes.join(', ')}`
      why = new HearsayError(error.code, `the token allows reading ${allowed} below "${prefix.prefix}"`)
      if (node.prefixes.length === 0) this.error = why
      else this.#startWatches()
    } else {
      this.error = error
      timers.after(RETRY_MS, () => this.#startWatches())
    }
    if (why.message !== faults.watch?.message) conflicts.report(why)
    faults.watch = why
    moved()
  }

  /**
   * Checks once for each unconfirmed entry whether the cluster has lost it. The node may merely be lagging, so an entry
   * is declared lost only after the node has received the writes of all members.
   */
  async findLost(): Promise<void> {
    const { entries, time, clock, timers, moved } = this.#node.device
    if (this.state !== 'current' || entries.checkFull()) return
    const lacking = async (asked: readonly Entry[]): Promise<readonly Entry[]> => {
      const found: Entry[] = []
      const ask = async (entry: Entry): Promise<void> => {
        const isOver = entry.kind === 'live' && isExpired(entry, time.nowMs)
        if (!isOver && !(await this.#node.has(entry))) found.push(entry)
        else if (isOver || entries.isOld(entry)) entries.discard(entry)
      }
      await askEach(asked, ask)
      return found
    }
    const unasked = entries.unconfirmed().filter((entry) => !this.#asked.has(entry) && entries.isUnconfirmed(entry))
    for (const entry of unasked) this.#asked.add(entry)
    if (unasked.length === 0) return
    const lose = (lost: readonly Entry[]): void => {
      for (const entry of lost) entries.lost.add(entry)
      moved()
    }
    const search = async (): Promise<void> => {
      const suspects = await lacking(unasked)
      if (suspects.length === 0) return
      const fresh = this.#node.freshAt(clock.monoMs()).then(() => true)
      const found = fresh.then(() => lacking(suspects)).then(lose, () => {})
      if (await Promise.race([fresh, new Promise<void>((done) => timers.after(SEARCH_MS, done))])) await found
    }
    this.searches++
    // If the search fails, the next connection repeats it.
    await search().catch(() => {})
    this.searches--
    moved()
  }
}

async function askEach(entries: readonly Entry[], ask: (entry: Entry) => Promise<void>): Promise<void> {
  for (let at = 0; at < entries.length; at += QUERIES_IN_FLIGHT_MAX)
    await Promise.all(entries.slice(at, at + QUERIES_IN_FLIGHT_MAX).map(ask))
}

/** Returns the prefixes under `prefix` that the token may read. The node has already verified its signature. */
function readableBelow(prefix: string, token: string | undefined): readonly string[] {
  const { read = [], write = [] } = readClaims(token)
  const all = [...new Set([...read, ...write])].filter((one) => one.startsWith(prefix) && one !== prefix)
  return all.filter((one) => !all.some((other) => other !== one && one.startsWith(other))).sort()
}
