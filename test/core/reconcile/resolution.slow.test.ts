/** A reconciliation between replicas, which applies its answers as they arrive and commits like a pull. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { compareWrites, type Entry, isExpired } from '../../../src/core/model/entry.ts'
import { hlcFromUnixMs } from '../../../src/core/model/hybrid-clock.ts'
import { resolveKey } from '../../../src/core/reconcile/resolve-key.ts'
import { depth } from '../../support/depth.ts'
import { cluster, contentHash, runAlone } from '../clusters.ts'
import {
  absentMember,
  bringBack,
  entriesOf,
  KEEP_HEARTBEATS,
  keysOf,
  put,
  restarted,
  TINY_BACKLOG,
} from '../memory/short-memory.ts'
import {
  deliverAll,
  deliverOnce,
  deliverSent,
  linkAll,
  ReplicaBench,
  runHeartbeats,
  unlinkAll,
} from '../replica-bench.ts'

const KEYS = keysOf('k', 12)
/** Each answer has one entry, and a commit is merged in several slices. */
const SLICED = { ...TINY_BACKLOG, pieceBytesMax: 1, pieceWindow: 2, sliceEntriesMax: 2 }

const aWrite = fc.record({
  side: fc.nat(1),
  key: fc.constantFrom(...KEYS),
  text: fc.constantFrom('x', 'y', undefined),
  ttlMs: fc.constantFrom(undefined, undefined, 500, 600_000),
})
const someWrites = fc.array(aWrite, { maxLength: 24, size: 'max' })
const aHistory = fc.record({ shared: someWrites, collected: someWrites, recent: someWrites })
type History = typeof aHistory extends fc.Arbitrary<infer T> ? T : never

/** Two nodes that have written apart. The responder has forgotten the requester, and collected its older garbage. */
function driftedApart({ shared, collected, recent }: History): readonly [ReplicaBench, ReplicaBench] {
  const nodes = cluster(['a', 'b'] as const, { replica: { ...SLICED, backlogBytesMax: 0 } })
  const [responder, requester] = nodes
  const writeAll = (writes: History['shared']): void => {
    for (const { side, key, text, ttlMs } of writes) nodes[side]?.write(key, text, ttlMs)
  }
  writeAll(shared)
  runHeartbeats(1, ...nodes)
  unlinkAll(...nodes)
  responder.command({ kind: 'forget', name: 'b' })
  writeAll([...collected, { side: 0, key: 'gone', text: undefined, ttlMs: undefined }])
  runAlone(4, ...nodes)
  writeAll(recent)
  // A new run of the requester is not forgotten.
  const returned = restarted(requester, requester.records)
  returned.records.unshift(...requester.records)
  responder.sent = []
  return [responder, returned]
}

/** Lets only the requester begin exchanges, so the responder keeps its entries. Calls `visit` after each round. */
function reconcile(responder: ReplicaBench, requester: ReplicaBench, visit: () => void = () => {}): void {
  linkAll(responder, requester)
  do {
    responder.sent = responder.sent.filter(({ message }) => message.body.kind !== 'pull')
    visit()
  } while (deliverOnce(responder, requester))
  expect(requester.replica.counters.deepPullsCommitted).toBe(1)
}

function resolvedAtOnce(responder: ReplicaBench, requester: ReplicaBench): Entry[] {
  const [own, remote] = [requester, responder].map(({ replica }) => replica.coverage.versionVector)
  return KEYS.flatMap((key) => {
    const [mine, theirs] = [requester, responder].map(({ replica }) => replica.store.held(key))
    const resolved = resolveKey(
      mine,
      theirs,
      (version) => own?.covers(version) === true,
      (version) => remote?.covers(version) === true,
    )
    return resolved === undefined ? [] : [{ ...resolved }]
  })
}

describe('a reconciliation in slices', () => {
  it('has the same result for readers, watchers and the log as resolving all keys in one step', async () => {
    await fc.assert(
      fc.property(aHistory, (history) => {
        const [responder, requester] = driftedApart(history)
        const expected = resolvedAtOnce(responder, requester)
        const watched = new Map(KEYS.map((key) => [key, requester.read(key)]))
        requester.shown.length = 0
        reconcile(responder, requester)
        expect(entriesOf(requester)).toEqual(expected)
        const { name, wallMs, records: log } = requester
        expect(entriesOf(new ReplicaBench(name, { log, wallMs }))).toEqual(expected)
        for (const { key, value } of requester.shown) watched.set(key, value && Buffer.from(value).toString())
        expect([...watched.values()]).toEqual(KEYS.map((key) => requester.read(key)))
      }),
      { numRuns: depth(25, 1_000) },
    )
  })

  // A staged loser would be merged at the commit if its winner had been collected by then.
  it('stages no entry that loses', async () => {
    await fc.assert(
      fc.property(aHistory, (history) => {
        const [responder, requester] = driftedApart(history)
        const winners = resolvedAtOnce(responder, requester)
        const from = requester.records.length
        reconcile(responder, requester)
        const staged = requester.records
          .slice(from)
          .flatMap((record) => (record.kind === 'stage' ? record.entries : []))
        expect(winners).toEqual(expect.arrayContaining(staged.filter(({ key }) => KEYS.includes(key))))
      }),
      { numRuns: depth(25, 1_000) },
    )
  })

  it('leaves a log of which every prefix is a valid state, from which the node reaches the same values', async () => {
    const shownAt = ({ wallMs }: ReplicaBench, entries: readonly Entry[]): Entry[] =>
      entries.filter((entry) => entry.kind === 'live' && !isExpired(entry, wallMs))
    await fc.assert(
      fc.property(aHistory, (history) => {
        const [responder, requester] = driftedApart(history)
        const before = entriesOf(requester)
        const expected = shownAt(requester, resolvedAtOnce(responder, requester))
        const from = requester.records.length
        reconcile(responder, requester)
        for (let length = from; length <= requester.records.length; length++) {
          const { name, wallMs, records } = requester
          const crashed = new ReplicaBench(name, { log: records.slice(0, length), wallMs })
          const { store, coverage, floor } = crashed.replica
          expect(store.all().filter((entry) => !coverage.versionVector.covers(entry))).toEqual([])
          const isMissing = (entry: Entry): boolean => compareWrites(store.held(entry.key) ?? NOTHING, entry) < 0
          // A value may be missing only if the floor says that its successor may have been collected.
          expect(shownAt(requester, before).filter((entry) => isMissing(entry) && floor === 0)).toEqual([])
          expect(shownAt(requester, resolvedAtOnce(responder, crashed))).toEqual(expected)
        }
      }),
      { numRuns: depth(3, 300) },
    )
  })

  it('finishes although every round trip brings pushes that the requester cannot apply yet', () => {
    const [a, b, c] = absentMember(SLICED)
    a.writeAll([put('expired', 10, 100), ...KEYS.map((key) => put(key, 10))])
    runHeartbeats(KEEP_HEARTBEATS, a, b)
    bringBack(c, a)
    for (let round = 0; round < 60; round++) {
      a.write(KEYS[round % KEYS.length] ?? '', `${round}`)
      deliverOnce(a, c)
    }
    expect(c.replica.counters.deepPullsCommitted).toBe(1)
    deliverAll(a, c)
    expect(contentHash(c)).toBe(contentHash(a))
  })

  it('adopts a floor that the responder has raised since its snapshot, even if the clock cannot follow it', () => {
    const recent = [{ side: 0, key: 'new', text: 'x' as const, ttlMs: undefined }]
    const [responder, requester] = driftedApart({ shared: [], collected: [], recent })
    const floor = hlcFromUnixMs(requester.wallMs + 3_600_000)
    reconcile(responder, requester, () => {
      for (const sent of responder.sent) {
        const { body } = sent.message
        if (body.kind !== 'entriesReply') continue
        const withFloor = { ...body, kind: 'successorsReply', omitted: [], correction: '0'.repeat(16), floor } as const
        sent.message = { ...sent.message, body: withFloor }
      }
    })
    expect(requester.replica.state.clock.last).toBeLessThan(floor)
    expect(requester.replica.floor).toBe(floor)
  })

  it('converges under any writes of both sides between its messages', async () => {
    await fc.assert(
      fc.property(aHistory, someWrites, (history, during) => {
        const nodes = driftedApart(history)
        linkAll(...nodes)
        for (const { side, key, text, ttlMs } of during) {
          nodes[side]?.write(key, text, ttlMs)
          deliverSent(...nodes)
          nodes[side]?.runBackgroundWork()
        }
        runHeartbeats(3, ...nodes)
        const [a, b] = nodes
        expect(KEYS.map((key) => a.read(key))).toEqual(KEYS.map((key) => b.read(key)))
        expect([a, b].map(({ replica }) => replica.memory.report.transferBytes)).toEqual([0, 0])
      }),
      { numRuns: depth(5, 1_000) },
    )
  })
})

const NOTHING = { time: 0, origin: '' }
