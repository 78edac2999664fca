/** Exchanges outlive their links, and run side by side if they bring different writes. */

import { describe, expect, it } from 'vitest'
import { encodedSize } from '../../../src/core/model/entry.ts'
import { REPLICA_DEFAULTS } from '../../../src/core/replica-options.ts'
import { cluster, contentHash, returningNode } from '../clusters.ts'
import {
  deliverAll,
  deliverOnce,
  deliverSent,
  endExchanges,
  linkAll,
  ReplicaBench,
  runHeartbeats,
  unlinkAll,
} from '../replica-bench.ts'

const SMALL = { replica: { pieceBytesMax: 200, pieceWindow: 2, sliceEntriesMax: 10 } }
const COUNT = 60

function fill(node: ReplicaBench, prefix: string, count = COUNT): void {
  const value = new Uint8Array(100)
  node.writeAll(Array.from({ length: count }, (_, at) => ({ kind: 'put', key: `${prefix}${at}`, value })))
  node.sync()
  node.sent = []
}

/** Delivers a few pieces, and lets the exchange become a long one. */
function begin(requester: ReplicaBench, responder: ReplicaBench): void {
  linkAll(requester, responder)
  while (requester.replica.memory.report.transferBytes === 0) expect(deliverOnce(requester, responder)).toBe(true)
  for (let round = 0; round < 3; round++) deliverOnce(requester, responder)
  requester.advance(1_000)
}

/** Delivers what two nodes send each other, and keeps their messages to others. */
function deliverBetween(one: ReplicaBench, other: ReplicaBench, deliver = deliverAll): void {
  const kept = one.sent.filter(({ to }) => !to.includes(other.name))
  deliver(one, other)
  one.sent.push(...kept)
}

function catchUpsOf(node: ReplicaBench) {
  return node.replica.catchUps(node)
}

/** The hub is in the middle of a pull from `slow`, and has no link to `other`. */
function uploading() {
  const [hub, slow, other] = cluster(['hub', 'slow', 'other'] as const, SMALL)
  unlinkAll(hub, slow, other)
  fill(slow, 's')
  begin(hub, slow)
  return { hub, slow, other }
}

describe('a pull whose link breaks', () => {
  it('continues from the same snapshot', () => {
    const { hub, slow } = uploading()
    const stagedBefore = hub.records.filter(({ kind }) => kind === 'stage')
    unlinkAll(hub, slow)
    linkAll(hub, slow)
    deliverAll(hub, slow)
    const logged = hub.records.flatMap((record) => ('entries' in record ? record.entries : []))
    expect(stagedBefore.length).toBeGreaterThan(0)
    expect(logged).toHaveLength(COUNT)
    expect(contentHash(hub)).toBe(contentHash(slow))
  })

  it('starts again if the responder has restarted', () => {
    const { hub, slow } = uploading()
    unlinkAll(hub, slow)
    const again = ReplicaBench.ready('slow', { ...SMALL, log: slow.records, wallMs: hub.wallMs })
    linkAll(hub, again)
    runHeartbeats(2, hub, again)
    expect(contentHash(hub)).toBe(contentHash(again))
  })

  it('frees the memory of both sides after a minute', () => {
    const { hub, slow } = uploading()
    unlinkAll(hub, slow)
    fill(slow, 's')
    for (const node of [hub, slow]) expect(node.replica.memory.report.transferBytes).toBeGreaterThan(0)
    endExchanges(hub, slow)
    for (const node of [hub, slow]) expect(node.replica.memory.report.transferBytes).toBe(0)
  })

  it('is not kept alive by links that deliver nothing', () => {
    const { hub, slow } = uploading()
    for (let ms = 0; ms <= REPLICA_DEFAULTS.snapshotTimeoutMs; ms += 2_000) {
      unlinkAll(hub, slow)
      hub.advance(1_000)
      linkAll(hub, slow)
      hub.advance(1_000)
    }
    expect(hub.replica.memory.report.transferBytes).toBe(0)
  })

  it('is reported with its progress', () => {
    const { hub, slow } = uploading()
    expect(catchUpsOf(hub)).toMatchObject([{ from: 'slow', state: 'receiving', elapsedMs: 1_000 }])
    unlinkAll(hub, slow)
    const [report] = catchUpsOf(hub)
    expect(report?.state).toBe('interrupted')
    expect(report?.receivedBytes).toBeGreaterThan(0)
    expect(report?.expectedBytes).toBeCloseTo(COUNT * 119, -2)
  })
})

describe('a reconciliation', () => {
  it('continues on a new link', () => {
    const [a, , c] = returningNode(SMALL)
    fill(a, 'k')
    begin(c, a)
    unlinkAll(a, c)
    linkAll(a, c)
    deliverAll(a, c)
    expect(a.replica.counters.deepPullsGiven).toBe(1)
    expect(c.read('k')).toBeUndefined()
    expect(c.read(`k${COUNT - 1}`)).toBeDefined()
  })
})

describe('a node with a long pull', () => {
  it.each([1, COUNT])('takes %i writes from another peer meanwhile', (count) => {
    const { hub, other } = uploading()
    fill(other, 'o', count)
    linkAll(hub, other)
    deliverBetween(hub, other)
    expect(hub.read(`o${count - 1}`)).toBeDefined()
    expect(hub.read('s0')).toBeUndefined()
  })

  it('does not fetch the same writes from another peer', () => {
    const { hub, slow, other } = uploading()
    linkAll(slow, other)
    deliverAll(slow, other)
    linkAll(hub, other)
    deliverBetween(hub, other)
    expect(catchUpsOf(hub)).toMatchObject([{ from: 'slow' }, { from: 'other', state: 'waiting' }])
  })

  it('reserves the memory that short entries really take for a further pull', () => {
    const node = ReplicaBench.ready('hub', { replica: { memoryBytesMax: 1_000_000 } })
    const sample = ReplicaBench.ready('shop')
    const value = new Uint8Array(4)
    for (let at = 0; sample.replica.store.memoryBytes <= 1_000_000; at += 500)
      sample.writeAll(Array.from({ length: 500 }, (_, n) => ({ kind: 'put', key: `stock/${at + n}`, value })))
    const encodedBytes = sample.replica.store.all().reduce((sum, entry) => sum + encodedSize(entry), 0)
    expect(node.replica.memory.transfers.hasRoomFor(encodedBytes)).toBe(false)
  })

  it('holds the replies that arrive while it merges another commit', () => {
    const { hub, slow, other } = uploading()
    fill(other, 'o')
    linkAll(hub, other)
    while (!hub.replica.store.isApplying) deliverBetween(hub, other, deliverSent)
    const stagedBefore = hub.replica.counters.piecesStaged
    while (deliverSent(hub, slow));
    expect(hub.replica.counters.piecesStaged).toBe(stagedBefore)
    hub.runBackgroundWork()
    deliverAll(hub, slow)
    expect(hub.replica.store.heldCount).toBe(2 * COUNT)
    expect(hub.replica.counters.pullsRetried).toBe(0)
  })

  it.each(['log', 'checkpoint'])('recovers interleaved pulls from its %s', (source) => {
    const { hub, slow, other } = uploading()
    fill(other, 'o')
    linkAll(hub, other)
    while (!hub.records.some(({ kind }) => kind === 'openExchanges')) deliverBetween(hub, other, deliverOnce)
    const checkpoint = hub.replica.snapshot()
    const head = source === 'log' ? [...hub.records] : [...{ [Symbol.iterator]: () => checkpoint }]
    const from = hub.records.length
    deliverAll(hub, slow, other)
    const again = new ReplicaBench('hub', { log: [...head, ...hub.records.slice(from)], wallMs: hub.wallMs })
    expect(again.replica.store.heldCount).toBe(2 * COUNT)
  })
})

describe('two long pulls that must take turns', () => {
  it('both finish, although each line is up only while the other is down', () => {
    const [hub, one, other] = cluster(['hub', 'one', 'other'] as const, {
      replica: { ...SMALL.replica, pieceWindowMax: 2, memoryBytesMax: 40_000 },
    })
    unlinkAll(hub, one, other)
    for (const shop of [one, other]) fill(shop, shop.name)
    // The line falls silent some time before its link closes.
    const connectBriefly = (shop: ReplicaBench): void => {
      linkAll(hub, shop)
      for (let round = 0; round < 14; round++) {
        if (round < 7) deliverOnce(hub, shop)
        for (const node of [hub, one, other]) node.advance(250)
      }
      unlinkAll(hub, shop)
      for (const node of [hub, shop]) node.sent = []
    }
    for (let turn = 0; turn < 16; turn++) for (const shop of [one, other]) connectBriefly(shop)
    expect(hub.replica.counters.exchangesGivenWay).toBeGreaterThan(0)
    expect(hub.replica.store.heldCount).toBe(2 * COUNT)
  })
})

describe('a dial-only node with a long upload', () => {
  it.each([
    { peer: 'refuses another hub, which waits for the next digest', address: 'ws://other', heldCount: 0 },
    { peer: 'serves the other node of its site', address: '', heldCount: COUNT },
  ])('$peer meanwhile', ({ address, heldCount }) => {
    const hub = ReplicaBench.ready('hub', SMALL)
    const shop = ReplicaBench.ready('shop', { replica: { ...SMALL.replica, address: '' } })
    const other = ReplicaBench.ready('other', { replica: { ...SMALL.replica, address } })
    linkAll(hub, shop, other)
    runHeartbeats(3, hub, shop, other)
    unlinkAll(hub, shop, other)
    fill(shop, 's')
    begin(hub, shop)
    linkAll(shop, other)
    deliverBetween(shop, other)
    expect(other.replica.store.heldCount).toBe(heldCount)
  })
})
