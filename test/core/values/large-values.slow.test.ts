/** A large value behaves like a small one, although markers delete and expire it, and its index stays correct. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { freshIndex } from '../../../sim/oracle/fresh-index.ts'
import { compareKeys } from '../../../src/core/model/key.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import { contentOf, scoreOf } from '../../../src/core/values/counter.ts'
import { collectionOf, type Value } from '../../../src/core/values/value.ts'
import { depth } from '../../support/depth.ts'
import { cluster, isolate, runAlone } from '../clusters.ts'
import { deliverAll, deliverOnce, linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const key = 'k'
const NAMES = ['', 'a', 'a\0', 'a\0b', 'ab', 'b', 'é', '\uffff', '😀']
const put = (name: string, score = 1): Change => ({
  kind: 'putElement',
  key,
  element: `z${name}`,
  value: Buffer.from(`${score}`),
})
const add = (name: string, by = 1): Change => ({ kind: 'add', key, element: `z${name}`, by })
const touch = (ttlMs: number | undefined): Change => ({ kind: 'touch', key, ttlMs })
const DELETE: Change = { kind: 'delete', key }

const [name, score] = [fc.constantFrom(...NAMES), fc.integer({ min: 0, max: 3 })]
const lasting = fc.oneof(
  { weight: 4, arbitrary: fc.tuple(name, score).map((both) => put(...both)) },
  { weight: 4, arbitrary: fc.tuple(name, score).map((both) => add(...both)) },
  name.map((one): Change => ({ kind: 'removeElement', key, element: `z${one}` })),
  fc.constant(DELETE),
)
const expiring = fc.oneof(
  { weight: 4, arbitrary: lasting },
  fc.constantFrom(touch(2_500), touch(9_500), touch(undefined)),
)
const stepsOf = (change: fc.Arbitrary<Change>, links: readonly string[]) =>
  fc.array(
    fc.record({
      at: fc.nat({ max: 1 }),
      changes: fc.array(change, { minLength: 1, maxLength: 6 }),
      seconds: fc.constantFrom(0, 0, 1, 3, 8),
      link: fc.constantFrom(...links),
    }),
    { maxLength: 14, size: 'max' },
  )

function pair(smallValueEntriesMax: number): readonly [ReplicaBench, ReplicaBench] {
  return cluster(['a', 'b'] as const, { replica: { smallValueEntriesMax, valueVisitMs: 1_000 } })
}

/** The first node follows the rule `bulk` for values of any size. */
function pairShortOfMemory(): readonly [ReplicaBench, ReplicaBench] {
  const nodes = pair(1_000)
  const { values } = nodes[0].replica
  const compute = values.compute.bind(values)
  values.compute = (changes, now) => compute(changes, now, true)
  values.rewriteCost.isWorthMarker = (at) => values.families.has(at)
  return nodes
}

function membersOf(value: Value): readonly (readonly [string, number])[] {
  return collectionOf(value)?.byScore(0, Number.POSITIVE_INFINITY) ?? []
}

/** Compares the index of a node with a new one, and its orders with the contents of all names. */
function checkedMembers(node: ReplicaBench): unknown {
  const value = node.value(key)
  const fresh = freshIndex(node.replica, key, node.wallMs)
  fresh.build(Number.POSITIVE_INFINITY)
  // A new index knows only the latest entry that has ended, so versions agree once the node has collected these.
  const isCollected = node.replica.store.tombstoneCount === 0
  const factsOf = ({ size, expiry, version }: Value): unknown => [size, expiry.expiresAt, isCollected && version?.time]
  expect(factsOf(value)).toEqual(factsOf(fresh))
  const collection = collectionOf(value)
  const scores = NAMES.toSorted(compareKeys).flatMap((one) => {
    const content = collection?.get(one)
    return content === undefined ? [] : [[one, scoreOf(content)] as const]
  })
  expect(collection?.byName(0, 99).map(([one]) => one) ?? []).toEqual(scores.map(([one]) => one))
  expect(membersOf(value)).toEqual(scores.toSorted(([, a], [, b]) => a - b))
  expect(membersOf(fresh)).toEqual(membersOf(value))
  expect(collection?.between(2, 1, '', 3) ?? []).toEqual(
    scores
      .filter(([, one]) => one === 1 || one === 2)
      .sort(([, a], [, b]) => b - a)
      .slice(0, 3),
  )
  return scores
}

describe('a large value', () => {
  it.each([
    ['through partitions', stepsOf(lasting, ['keep', 'keep', 'cut', 'join'])],
    ['with expiries', stepsOf(expiring, ['keep'])],
  ])('has the same elements as a small one after the same calls, %s', async (_, steps) => {
    await fc.assert(
      fc.property(steps, (all) => {
        const [large, small, bulk] = [pair(1), pair(1_000), pairShortOfMemory()].map((nodes) => {
          const found: unknown[] = []
          let isCut = false
          for (const { at, changes, seconds, link } of [...all, { at: 0, changes: [], seconds: 20, link: 'join' }]) {
            if (link === 'cut' && !isCut) unlinkAll(...nodes)
            if (link === 'join' && isCut) linkAll(...nodes)
            if (link === 'join' && isCut) runHeartbeats(3, ...nodes)
            isCut = link === 'keep' ? isCut : link === 'cut'
            // Both clusters order the writes of their nodes alike.
            for (const node of nodes) node.advance(10)
            // Changes at a key without hidden entries have no results.
            const results = changes.length > 0 ? nodes[at]?.change(...changes) : []
            found.push(results ?? changes.map(() => false))
            if (!isCut) deliverAll(...nodes)
            for (const node of nodes) runHeartbeats(isCut ? seconds : 0, node)
            if (isCut) for (const node of nodes) node.sent = []
            else runHeartbeats(seconds, ...nodes)
            found.push(nodes.map(checkedMembers))
          }
          return found
        })
        expect(large).toEqual(small)
        expect(bulk).toEqual(small)
      }),
      { numRuns: depth(1, 2_000) },
    )
  })

  const filled = (): readonly [ReplicaBench, ReplicaBench] => {
    const nodes = pair(256)
    nodes[0].change(...Array.from({ length: 1_500 }, (_, at) => (at % 2 === 0 ? put(`${at}`) : add(`${at}`))))
    runHeartbeats(2, ...nodes)
    return nodes
  }
  const heal = (a: ReplicaBench, b: ReplicaBench): void => {
    for (const node of [a, b]) node.sent = []
    linkAll(a, b)
    runHeartbeats(20, a, b)
  }
  const sizes = (...nodes: readonly ReplicaBench[]): number[] => nodes.map((node) => membersOf(node.value(key)).length)
  const entriesFor = (node: ReplicaBench, change: Change): number => {
    node.change(change)
    const record = node.records.at(-1)
    return record?.kind === 'write' ? record.entries.length : 0
  }

  it.each([1, 1_000])('detects whether all its entries expire together, with smallValueEntriesMax %i', (smallMax) => {
    const [a] = pair(smallMax)
    a.change(put('x'), put('y'))
    const endsIn = (ms: number): boolean => a.value(key).endsNear(a.wallMs + ms, 1_000)
    expect(endsIn(5_000)).toBe(false)
    a.change(DELETE, put('x'), touch(5_000))
    expect(endsIn(60_000)).toBe(false)
  })

  it('is deleted by writing two entries, and leaves no entries behind', () => {
    const [a, b] = filled()
    expect(entriesFor(a, DELETE)).toBe(2)
    deliverAll(a, b)
    expect(sizes(a, b)).toEqual([0, 0])
    runHeartbeats(40, a, b)
    expect([a, b].map(({ replica }) => replica.store.all())).toEqual([[], []])
  })

  it('gets an expiry by writing three entries, expires with one event, and leaves no entries behind', () => {
    const [a, b] = filled()
    expect(entriesFor(a, touch(5_000))).toBe(3)
    expect(entriesFor(a, touch(9_500))).toBe(3)
    runHeartbeats(7, a, b)
    expect(sizes(a, b)).toEqual([1_500, 1_500])
    b.shown.length = 0
    runHeartbeats(3, a, b)
    expect(sizes(a, b)).toEqual([0, 0])
    expect(b.replica.values.events.ofStep(b.shown, (one) => one === key)).toMatchObject([
      { kind: 'tombstone', expiresAt: expect.any(Number) },
    ])
    runHeartbeats(40, a, b)
    expect([a, b].map(({ replica }) => replica.store.all())).toEqual([[], []])
  })

  it('stays expired or deleted after a restart, while a member is away', () => {
    for (const change of [touch(1_000), DELETE]) {
      const [a, b] = filled()
      unlinkAll(a, b)
      a.change(change)
      const again = ReplicaBench.ready('a', { log: a.records, wallMs: a.wallMs + 5_000 })
      again.change(add('1', 7))
      expect(membersOf(again.value(key))).toEqual([['1', 7]])
      expect(again.value(key).expiry.expiresAt).toBeUndefined()
    }
  })

  it('is restored if the other side of a partition has extended its expiry', () => {
    const [a, b] = filled()
    a.change(touch(3_000))
    deliverAll(a, b)
    unlinkAll(a, b)
    b.change(touch(600_000))
    for (const node of [a, b]) runHeartbeats(8, node)
    expect(sizes(a, b)).toEqual([0, 1_500])
    heal(a, b)
    expect(sizes(a, b)).toEqual([1_500, 1_500])
  })

  it('stays expired although the other side of a partition has an older request for a longer expiry', () => {
    const [a, b] = filled()
    unlinkAll(a, b)
    b.change(touch(600_000))
    a.advance(50)
    a.change(touch(3_000))
    runAlone(5, a, b)
    a.change(put('new'), touch(600_000))
    heal(a, b)
    expect(sizes(a, b)).toEqual([1, 1])
  })

  it('does not pass a concurrent expiry on to the new value after a delete', () => {
    const [a, b] = filled()
    unlinkAll(a, b)
    a.change(DELETE, put('new'))
    b.advance(50)
    b.change(touch(3_000))
    heal(a, b)
    for (const node of [a, b]) expect(membersOf(node.value(key))).toEqual([['new', 1]])
  })

  it.each([
    ['applies a later expiry to the value that a concurrent put has written', 0, undefined],
    ['keeps the value of a put if a concurrent expiry has passed before the partition heals', 5, 'plain'],
  ])('%s', (_, heartbeats, type) => {
    const [a, b] = filled()
    unlinkAll(a, b)
    a.change({ kind: 'put', key, value: Buffer.from('1') })
    b.advance(50)
    b.change(touch(3_000))
    runAlone(heartbeats, a, b)
    heal(a, b)
    for (const node of [a, b]) expect(node.value(key).type).toBe(type)
  })

  it.each([[[DELETE]], [[put('new'), touch(600_000)]]])(
    'stays expired, including the elements that this node never saw',
    (changes) => {
      const [a, b] = filled()
      a.change(touch(3_000))
      deliverAll(a, b)
      unlinkAll(a, b)
      b.change(put('unseen'))
      runAlone(5, a, b)
      a.change(...changes)
      heal(a, b)
      expect(sizes(a, b)).toEqual([changes.length - 1, changes.length - 1])
    },
  )

  it.each([[[DELETE]], [[put('other'), touch(600_000)]]])(
    'does not expire the new value of a node that deleted and recreated it before its expiry',
    (changes) => {
      const [a, b] = filled()
      a.change(touch(3_000))
      deliverAll(a, b)
      unlinkAll(a, b)
      b.change(DELETE, put('new'))
      runAlone(5, a, b)
      a.change(...changes)
      heal(a, b)
      for (const node of [a, b]) expect(membersOf(node.value(key))[0]).toEqual(['new', 1])
    },
  )

  it('has no expiry after one call sets an expiry, removes the last element and adds another', () => {
    const [a, b] = filled()
    a.change(touch(1_000))
    runHeartbeats(2, a, b)
    a.change(put('x'), touch(5_000), { kind: 'removeElement', key, element: 'zx' }, add('y'))
    expect(sizes(a)).toEqual([1])
    expect(a.value(key).expiry.expiresAt).toBeUndefined()
  })

  it('expires together with the elements that were written in the millisecond of its expiry', () => {
    const [a] = filled()
    a.change(put('late'))
    a.change(touch(1))
    a.change(put('next'), touch(600_000))
    expect(membersOf(a.value(key))).toEqual([['next', 1]])
  })

  it('has no expiry after one call sets an expiry, deletes the value and recreates it', () => {
    const [a, b] = pair(1)
    a.change(put('a'), add('a'))
    a.change(touch(2_500))
    runHeartbeats(8, a, b)
    a.change(put('a'))
    a.change(touch(2_500), DELETE, put('new'))
    runHeartbeats(20, a, b)
    expect(sizes(a, b)).toEqual([1, 1])
  })

  it('keeps its version while the upkeep removes what a delete hides', () => {
    const [a, b] = filled()
    a.change(DELETE, put('new'))
    const versions = Array.from({ length: 40 }, () => {
      runHeartbeats(1, a, b)
      return b.value(key).version?.time
    })
    expect(new Set(versions).size).toBe(1)
    expect(b.replica.store.heldCount).toBe(1)
  })

  it('moves its expiry from its entries to a marker when it grows large', () => {
    const [a, b] = pair(256)
    a.change(put('first'), touch(20_000))
    a.change(...Array.from({ length: 300 }, (_, at) => put(`${at}`)))
    const { expiresAt } = a.value(key).expiry
    runHeartbeats(2, a, b)
    for (const node of [a, b]) {
      expect(node.value(key).expiry.expiresAt).toEqual(expiresAt)
      expect([...node.value(key).expiringElements()].length).toBe(0)
    }
    runHeartbeats(20, a, b)
    expect(sizes(a, b)).toEqual([0, 0])
  })

  it('frees hidden entries even if it is deleted continually', () => {
    const [a, b] = pair(4)
    for (let round = 0; round < 60; round++) {
      a.change(DELETE, ...Array.from({ length: 10 }, (_, at) => add(`${round} ${at}`)))
      runHeartbeats(1, a, b)
    }
    expect(b.replica.store.heldCount).toBeLessThan(300)
  })
})

describe('a delete marker', () => {
  const three = (valueVisitMs: number) =>
    cluster(['a', 'b', 'c'] as const, { replica: { smallValueEntriesMax: 0, valueVisitMs } })

  it('stays until every member has the writes that have replaced hidden entries', () => {
    const [a, b, c] = three(60_000)
    a.change(put('x'))
    runHeartbeats(2, a, b, c)
    a.change(DELETE)
    runHeartbeats(10, a, b, c)
    isolate(c, a, b)
    b.change(put('x', 2))
    runHeartbeats(100, a, b)
    expect([a, b].map((node) => node.value(key).markers.entries.length)).toEqual([1, 1])
    c.wallMs = a.wallMs
    linkAll(a, b, c)
    runHeartbeats(200, a, b, c)
    for (const node of [a, b, c]) {
      expect(node.value(key).markers.entries).toEqual([])
      expect(membersOf(node.value(key))).toEqual([['x', 2]])
    }
  })

  it('does not restore a count by hiding a reset that arrived before that count', () => {
    const [a, b, c] = three(1_000)
    a.change(put('other'))
    deliverAll(a, b, c)
    a.change(add('x', 5))
    deliverOnce(a, b)
    a.sent = []
    b.change({ kind: 'removeElement', key, element: 'zx' })
    deliverOnce(b, c)
    c.change(DELETE)
    a.change(add('x', 2))
    runHeartbeats(5, a, b, c)
    for (const node of [a, b, c]) expect(membersOf(node.value(key))).toEqual([['x', 2]])
  })
})

it('queues one recount per shard while the clock is wrong, and applies it afterwards', () => {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { smallValueEntriesMax: 0 } })
  b.writeAll([add('x', 100)])
  runHeartbeats(2, a, b, c)
  isolate(b, a, c)
  isolate(c, a)
  a.writeAll([DELETE])
  b.writeAll([add('x')])
  linkAll(b, c)
  runHeartbeats(1, b, c)
  a.wallMs -= 3_600_000
  linkAll(a, b, c)
  a.advance(1_200)
  runHeartbeats(2, a, b, c)
  for (let count = 0; count < 20; count++) {
    b.writeAll([add('x')])
    deliverAll(a, b, c)
  }
  const { arrived } = a.replica.values.indexes
  const queued = arrived.takeOf(key)
  expect(queued).toHaveLength(1)
  for (const shard of queued) arrived.add(shard, true)
  a.wallMs += 3_600_000
  runHeartbeats(5, a, b, c)
  expect(contentOf(b.replica.values.at(key).element('zx'))).toBe(21)
})
