/**
 * A watcher that continues from a cursor, at any node and after any events, sees the state that readers of that node
 * see.
 */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Entry } from '../../../src/core/model/entry.ts'
import { isEntryEvent, type WatchEvent } from '../../../src/core/model/watch-event.ts'
import type { LogRecord } from '../../../src/core/protocol/log-record.ts'
import type { WatchCursor } from '../../../src/core/state/watch-cursors.ts'
import { depth } from '../../support/depth.ts'
import { cluster, returningNode, runAlone } from '../clusters.ts'
import { anAction, KEYS, RandomTrio } from '../random-trio.ts'
import { linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

/** A watcher that follows one node and moves to another with a cursor. */
class Watcher {
  #node: ReplicaBench
  #received: number
  /** Key → the value that the watcher believes to be there. */
  #visible = new Map<string, Entry>()
  /** Key → the last event, removals included. */
  #lastEvents = new Map<string, Entry>()
  /** Run → time of its newest write that the watcher has seen. */
  readonly #seen = new Map<string, number>()
  #cursor: { readonly cursor: WatchCursor; readonly lastEvents: ReadonlyMap<string, Entry> } | undefined

  constructor(node: ReplicaBench) {
    this.#node = node
    this.#received = 0
    this.#begin(node)
  }

  /**
   * Receives the events since the last time. Then the watcher must see the same state as readers, and takes a cursor.
   */
  follow(): void {
    this.#node.step({ kind: 'observeTime', time: 0 })
    this.#node.runBackgroundWork()
    this.#node.step({ kind: 'observeTime', time: 0 })
    for (const entry of this.#node.shown.slice(this.#received)) this.#take(entry)
    this.#received = this.#node.shown.length
    const cursor = this.#node.replica.watchCursors.now()
    expect(cursor).toBeDefined()
    if (cursor !== undefined) this.#cursor = { cursor, lastEvents: new Map(this.#lastEvents) }
    this.#compare()
  }

  /**
   * The connection breaks, and events not received by now are lost. The watcher continues at `node` if its cursor
   * allows.
   */
  move(node: ReplicaBench): void {
    if (this.#cursor === undefined) return
    const { cursor, lastEvents } = this.#cursor
    this.#node = node
    node.step({ kind: 'observeTime', time: cursor.at })
    node.runBackgroundWork()
    const { watchCursors, coverage } = node.replica
    const reached = watchCursors.now()?.at ?? 0
    const coversAll = [...this.#seen].every(
      ([origin, time]) => time <= Math.min(coverage.versionVector.get(origin), reached),
    )
    const changes = coversAll ? watchCursors.changesSince(cursor, {}) : 'behind'
    if (typeof changes === 'string' || this.#hasUnconfirmedExpiry(lastEvents, changes)) {
      this.#begin(node)
      return
    }
    for (const entry of changes.filter(isEntryEvent)) {
      const before = lastEvents.get(entry.key)
      const isAgain = before?.time === entry.time && before.origin === entry.origin && before.kind === entry.kind
      // A node cannot tell whether the watcher saw a touched value expire before the touch.
      const isTouched = node.replica.store.held(entry.key)?.renews !== undefined
      expect(isAgain && !isTouched, `${entry.key} comes again`).toBe(false)
      this.#take(entry)
    }
    this.#received = node.shown.length
    this.#compare()
  }

  /** Like the client, the watcher begins again unless the node has an event for each key that expired after the cursor. */
  #hasUnconfirmedExpiry(atCursor: ReadonlyMap<string, Entry>, changes: readonly WatchEvent[]): boolean {
    return [...this.#lastEvents.values()]
      .filter((event) => event.kind === 'tombstone' && event.expiresAt !== undefined)
      .some((expiry) => expiry !== atCursor.get(expiry.key) && !changes.some(({ key }) => key === expiry.key))
  }

  #begin(node: ReplicaBench): void {
    this.#node = node
    // A cursor of another node says nothing about this state.
    this.#cursor = undefined
    node.step({ kind: 'observeTime', time: 0 })
    this.#received = node.shown.length
    this.#visible = new Map()
    this.#lastEvents = new Map()
    this.#seen.clear()
    for (const key of KEYS) {
      const entry = node.read(key) === undefined ? undefined : node.replica.store.held(key)
      if (entry !== undefined) this.#take(entry)
    }
  }

  #take(entry: Entry): void {
    this.#lastEvents.set(entry.key, entry)
    this.#seen.set(entry.origin, Math.max(entry.time, this.#seen.get(entry.origin) ?? 0))
    if (entry.kind === 'live') this.#visible.set(entry.key, entry)
    else this.#visible.delete(entry.key)
  }

  #compare(): void {
    for (const key of KEYS) {
      const value = this.#visible.get(key)?.value
      expect(value && Buffer.from(value).toString(), key).toEqual(this.#node.read(key))
    }
  }
}

/** A touch lets a value expire at one node, and the watcher moves on to a node that lacks the touch. */
const EXPIRY_AT_ONE_NODE = [
  { verb: 'write', at: 0, key: 'q' },
  { verb: 'beat', at: 0, key: 'q' },
  'follow' as const,
  { verb: 'touch', at: 2, key: 'q' },
  { verb: 'cut', at: 2, key: 'q' },
  ...Array.from({ length: 3 }, () => ({ verb: 'beat', at: 0, key: 'q' })),
  'move 2' as const,
  'move 0' as const,
]

describe('a cursor', () => {
  it('leaves no gap at any node after any events', async () => {
    const step = fc.oneof({ weight: 3, arbitrary: anAction }, fc.constantFrom('follow', 'move 0', 'move 1', 'move 2'))
    await fc.assert(
      fc.property(fc.array(step, { minLength: 10, maxLength: 50 }), (steps) => {
        const trio = new RandomTrio()
        const watcher = new Watcher(trio.nodes[0] as ReplicaBench)
        for (const act of steps) {
          if (typeof act !== 'string') trio.act(act)
          else if (act === 'follow') watcher.follow()
          else watcher.move(trio.nodes[Number(act.at(-1))] as ReplicaBench)
        }
      }),
      { numRuns: depth(20, 60), examples: [[EXPIRY_AT_ONE_NODE]] },
    )
  })

  it('can be resumed on a node that has since collected tombstones and expired values', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    for (const key of ['gone', 'short', 'kept', 'other']) a.write(key, 'v', key === 'short' ? 3_000 : undefined)
    runHeartbeats(1, a, b)
    const cursor = cursorOf(a)
    b.write('gone')
    b.write('other', 'w')
    runHeartbeats(8, a, b)
    expect(b.replica.store.heldCount).toBe(2)
    b.step({ kind: 'observeTime', time: cursor.at })
    const changes = b.replica.watchCursors.changesSince(cursor, {})
    if (typeof changes === 'string') throw new Error(changes)
    expect(changes.map(({ key, kind }) => [key, kind]).sort()).toEqual([
      ['gone', 'tombstone'],
      ['other', 'live'],
      ['short', 'tombstone'],
    ])
    expect(b.replica.watchCursors.changesSince(cursor, { gte: 'o', lt: 'p' })).toHaveLength(1)
    expect(b.replica.watchCursors.changesSince(cursorOf(b), {})).toEqual([])
  })

  it.each([
    { expiries: 32_768, result: 32_768 },
    { expiries: 32_769, result: 'lost' },
  ])('gives $result after $expiries expiries', ({ expiries, result }) => {
    const [a, b] = cluster(['a', 'b'] as const)
    // The absent member prevents the collection of the expired values.
    unlinkAll(a, b)
    for (let n = 0; n < expiries; n++) a.write(`session/${n}`, 'v', 1_000)
    const cursor = cursorOf(a)
    runAlone(3, a)
    a.runBackgroundWork()
    const changes = a.replica.watchCursors.changesSince(cursor, {})
    expect(typeof changes === 'string' ? changes : changes.length).toBe(result)
  })

  it('reports an earlier expiry that was caused by a touch which its node had not received', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.write('k', 'v')
    runHeartbeats(3, a, b)
    unlinkAll(a, b)
    a.writeAll([{ kind: 'touch', key: 'k', ttlMs: 1_000 }])
    runAlone(3, a, b)
    expect(b.read('k')).toBe('v')
    const cursor = cursorOf(b)
    linkAll(a, b)
    runHeartbeats(8, a, b)
    expect(a.replica.store.heldCount).toBe(0)
    a.step({ kind: 'observeTime', time: cursor.at })
    expect(a.replica.watchCursors.changesSince(cursor, {})).toMatchObject([{ key: 'k', kind: 'tombstone' }])
  })

  it('is refused by a node that has seen less, and by one that never received a delete', () => {
    const [a, b, c] = returningNode()
    const cursor = cursorOf(c)
    expect(a.replica.watchCursors.changesSince(cursor, {})).toBe('behind')
    linkAll(a, b, c)
    runHeartbeats(5, a, b, c)
    expect(c.replica.watchCursors.changesSince(cursor, {})).toBe('lost')
  })

  it('replaces old runs by a hash that other nodes can check', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const old = Array.from({ length: 100 }, (_, i) => `old${i}/1/1/aaaaaaaaaa`)
    for (const node of [a, b]) for (const origin of old) node.replica.coverage.noteWrite(origin, 5)
    a.write('k', 'v')
    runHeartbeats(1, a, b)
    const cursor = cursorOf(a)
    expect(cursor.latestWrites.length).toBeLessThan(3)
    b.write('l', 'w')
    const lastEvents = (): unknown => b.replica.watchCursors.changesSince(cursor, {})
    b.step({ kind: 'observeTime', time: cursor.at })
    expect(lastEvents()).toMatchObject([{ key: 'l' }])
    b.replica.coverage.noteWrite('old0/1/1/aaaaaaaaaa', 6)
    expect(lastEvents()).toBe('behind')
  })

  it('lists a member that may write again after a long silence', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const old = Array.from({ length: 100 }, (_, i) => `old${i}/1/1/aaaaaaaaaa`)
    for (const node of [a, b]) for (const origin of old) node.replica.coverage.noteWrite(origin, 5)
    b.write('k', 'v')
    runHeartbeats(1, a, b)
    for (const node of [a, b]) node.wallMs += 2 * 3_600_000
    a.write('l', 'v')
    runHeartbeats(1, a, b)
    const cursor = cursorOf(a)
    b.write('k', 'w')
    b.step({ kind: 'observeTime', time: cursor.at })
    expect(b.replica.watchCursors.changesSince(cursor, {})).toMatchObject([{ key: 'k' }])
  })

  /** The changes since a cursor on a restarted node, whose checkpoint began that many heartbeats after a delete. */
  function changesAfterCheckpoint(heartbeats: number): unknown {
    const [a, b] = cluster(['a', 'b'] as const)
    a.write('k', 'v')
    runHeartbeats(1, a, b)
    const cursor = cursorOf(b)
    a.write('k')
    runHeartbeats(heartbeats, a, b)
    const [checkpoint, before] = [a.replica.snapshot(), a.records.length]
    runHeartbeats(8, a, b)
    expect(a.replica.store.heldCount).toBe(0)
    const log: LogRecord[] = [...{ [Symbol.iterator]: () => checkpoint }, ...a.records.slice(before)]
    const again = ReplicaBench.ready('a', { log, wallMs: a.wallMs })
    again.step({ kind: 'observeTime', time: cursor.at })
    return again.replica.watchCursors.changesSince(cursor, {})
  }

  it('is refused by a node whose checkpoint lacks a delete made since', () => {
    expect(changesAfterCheckpoint(8)).toBe('lost')
  })

  it('gets a delete that was collected while the node wrote its checkpoint', () => {
    expect(changesAfterCheckpoint(1)).toMatchObject([{ key: 'k', kind: 'tombstone' }])
  })
})

function cursorOf(node: ReplicaBench): WatchCursor {
  node.step({ kind: 'observeTime', time: 0 })
  const cursor = node.replica.watchCursors.now()
  if (cursor === undefined) throw new Error('the node has expired values of which watchers do not know yet')
  return cursor
}
