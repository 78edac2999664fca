/** Of a late write and a concurrent one, the write that was made last survives. No repetition undoes a delete. */

import { describe, expect, it } from 'vitest'
import { type Entry, liveEntry, tombstone, withoutValue } from '../../../src/core/model/entry.ts'
import { hlcFromUnixMs } from '../../../src/core/model/hybrid-clock.ts'
import { isLateWrite, latePrior, madeAtOf, ordinaryPrior } from '../../../src/core/model/late-write.ts'
import { flaggingBirth, formatOrigin } from '../../../src/core/model/origin.ts'
import { meetsCondition } from '../../../src/core/model/write-request.ts'
import { OVERTAKEN_BYTES_MAX, OvertakenWrites } from '../../../src/core/state/overtaken-writes.ts'
import { cluster, contentHash, isolate, returningNode, runAlone } from '../clusters.ts'
import { fill, KEEP_HEARTBEATS, restarted, TINY_BACKLOG } from '../memory/short-memory.ts'
import {
  deliverAll,
  deliverOnce,
  linkAll,
  passTime,
  ReplicaBench,
  runHeartbeats,
  unlinkAll,
  WALL_MS,
} from '../replica-bench.ts'

const NOW = hlcFromUnixMs(WALL_MS)
const CURRENT = formatOrigin({ name: 'a', run: 1, birth: flaggingBirth(NOW), random: 'aaaaaaaaaa' })
const PREVIOUS = formatOrigin({ name: 'z', run: 1, birth: NOW, random: 'aaaaaaaaaa' })
const TEXT = Uint8Array.of(1)

/** Puts the text, or without one deletes the key. */
function writeLate(node: ReplicaBench, madeMs: number, text?: string, key = 'k'): void {
  const madeAt = hlcFromUnixMs(madeMs)
  node.writeAll([
    text === undefined ? { kind: 'delete', key, madeAt } : { kind: 'put', key, value: Buffer.from(text), madeAt },
  ])
}

/** Isolated nodes that all have `k`, and a time after that write. */
function apart<Names extends readonly string[]>(names: Names, options = {}) {
  const nodes = cluster(names, options)
  nodes[0]?.write('k', 'first')
  runHeartbeats(3, ...nodes)
  unlinkAll(...nodes)
  const editMs = nodes[0]?.wallMs ?? 0
  passTime(10, ...nodes)
  return { nodes, editMs }
}

function meet(...nodes: readonly ReplicaBench[]): void {
  for (const node of nodes) node.sent = []
  linkAll(...nodes)
  deliverAll(...nodes)
  runHeartbeats(6, ...nodes)
}

function shown(...nodes: readonly ReplicaBench[]): (string | undefined)[] {
  return nodes.map((node) => node.read('k'))
}

describe('the age of a write', () => {
  const entryWith = (prior: number | undefined, origin = CURRENT): Entry => liveEntry('k', NOW, origin, TEXT, prior)

  it('is exact, also within a millisecond', () => {
    expect(madeAtOf(entryWith(latePrior(NOW, NOW - 1)))).toBe(NOW - 1)
  })

  it('is limited to 397 days', () => {
    expect(Math.floor((NOW - madeAtOf(entryWith(latePrior(NOW, 0)))) / 4_096 / 86_400_000)).toBe(397)
  })

  it('is not inherited by a write of the previous release', () => {
    expect(isLateWrite(entryWith(latePrior(NOW, NOW - 1), PREVIOUS))).toBe(false)
  })

  it('is not taken from a replaced entry whose clock was years behind', () => {
    expect(isLateWrite(entryWith(ordinaryPrior(NOW, hlcFromUnixMs(Date.UTC(2021, 6)))))).toBe(false)
  })

  it('is not inherited by the next write of the same node', () => {
    const [a] = cluster(['a'] as const)
    writeLate(a, a.wallMs - 5_000, 'late')
    a.write('k', 'next')
    expect(isLateWrite(a.replica.store.held('k') as Entry)).toBe(false)
  })

  it('is below that of the entry which the write replaces on its node', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    b.write('k', 'seen')
    runHeartbeats(1, a, b)
    writeLate(a, WALL_MS, 'late')
    runHeartbeats(3, a, b)
    expect(shown(a, b)).toEqual(['late', 'late'])
  })
})

describe('an overtaken write', () => {
  it.each([
    ['a put', 'newer', 'older'],
    ['a delete', undefined, 'older'],
    ['a put that meets a late delete', 'newer', undefined],
  ])('is repeated: %s', (_, newer, older) => {
    const {
      nodes: [a, b],
      editMs,
    } = apart(['a', 'b'] as const)
    a.write('k', newer)
    passTime(10, a, b)
    writeLate(b, editMs, older)
    meet(a, b)
    expect(shown(a, b)).toEqual([newer, newer])
  })

  it('is not repeated if it was made earlier', () => {
    const {
      nodes: [a, b],
    } = apart(['a', 'b'] as const)
    a.write('k', 'older')
    passTime(10, a, b)
    writeLate(b, b.wallMs - 5, 'newer')
    meet(a, b)
    expect(shown(a, b)).toEqual(['newer', 'newer'])
  })

  it('is repeated if the late write arrives by a push', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.write('k', 'newer')
    a.sent = []
    passTime(10, a, b)
    writeLate(b, WALL_MS, 'older')
    deliverAll(a, b)
    runHeartbeats(3, a, b)
    expect(shown(a, b)).toEqual(['newer', 'newer'])
  })

  it('is repeated if one pull overtakes more than a node that cannot write would keep', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const editMs = a.wallMs
    passTime(10, a, b)
    const keys = Array.from({ length: OVERTAKEN_BYTES_MAX / 2 ** 20 + 2 }, (_, i) => `k${i}`)
    for (const key of keys) a.write(key, 'n'.repeat(2 ** 20))
    a.sync()
    a.sent = []
    passTime(10, a, b)
    for (const key of keys) writeLate(b, editMs, 'older', key)
    b.sync()
    deliverAll(a, b)
    expect(keys.filter((key) => a.read(key) === 'older')).toEqual([])
  })

  it.each([-3_600_000, 3_600_000])('outlasts a late delete while the clock of its holder is off by %i ms', (offMs) => {
    const { nodes, editMs } = apart(['a', 'b', 'c'] as const)
    const [a, b, c] = nodes
    a.write('k', 'newer')
    passTime(10, ...nodes)
    writeLate(b, editMs)
    for (const node of nodes) node.sync()
    a.wallMs += offMs
    linkAll(...nodes)
    while (a.replica.clockSkewDetector.state === 'ok') {
      for (const node of nodes) node.advance(1_200)
      for (const peer of [b, c]) a.receive(peer, { kind: 'gossip', updates: [] })
    }
    unlinkAll(...nodes)
    linkAll(...nodes)
    while (a.replica.state.overtaken.isEmpty) {
      for (const node of nodes) node.advance(1_200)
      do
        for (const peer of [b, c])
          peer.sent = peer.sent.filter(({ message }) => !/^pull(Request)?$/.test(message.body.kind))
      while (deliverOnce(...nodes))
    }
    runHeartbeats(30, ...nodes)
    a.wallMs -= offMs
    if (offMs > 0) a.command({ kind: 'resetClock' })
    runHeartbeats(20, ...nodes)
    expect(shown(...nodes)).toEqual(['newer', 'newer', 'newer'])
  })

  it('keeps its expiry', () => {
    const {
      nodes: [a, b],
      editMs,
    } = apart(['a', 'b'] as const)
    a.write('k', 'newer', 60_000)
    const expiresAt = a.wallMs + 60_000
    passTime(10, a, b)
    writeLate(b, editMs, 'older')
    meet(a, b)
    expect(b.replica.store.held('k')?.expiresAt).toBe(expiresAt)
  })

  it('is repeated at most once by each node', () => {
    const { nodes, editMs } = apart(['a', 'b', 'c'] as const)
    const [a, b] = nodes
    a.write('k', 'newer')
    passTime(10, ...nodes)
    writeLate(b, editMs, 'older')
    const before = nodes.map(({ records }) => records.length)
    meet(...nodes)
    const counts = nodes.map(
      ({ records, origin }, i) =>
        records.slice(before[i]).filter((record) => record.kind === 'write' && record.origin === origin).length,
    )
    expect(Math.max(...counts)).toBe(1)
  })

  it.each([
    ['put', 'last'],
    ['delete', undefined],
  ])('does not undo a %s of the same millisecond', (_, last) => {
    const {
      nodes: [a, b, c],
      editMs,
    } = apart(['a', 'b', 'c'] as const)
    linkAll(a, c)
    a.write('k', 'newer')
    deliverAll(a, c)
    unlinkAll(a, c)
    c.write('k', last)
    passTime(10, a, b, c)
    writeLate(b, editMs, 'older')
    meet(a, b)
    passTime(7_200, c)
    meet(a, b, c)
    expect(shown(a, b, c)).toEqual([last, last, last])
  })

  it('is repeated after a crash that has kept only the merge', () => {
    const {
      nodes: [a, b],
      editMs,
    } = apart(['a', 'b'] as const)
    a.write('k', 'newer')
    passTime(10, a, b)
    writeLate(b, editMs, 'older')
    meet(a, b)
    const merged = a.records.findIndex((record) => record.kind === 'commit' && record.entries.some(isLateWrite))
    const again = ReplicaBench.ready('a', { log: a.records.slice(0, merged + 1), wallMs: a.wallMs })
    again.failDials()
    runAlone(6, again)
    expect(again.read('k')).toBe('newer')
  })

  it('is not invented by a checkpoint, which notes the age of a key as a tombstone', () => {
    const {
      nodes: [a],
      editMs,
    } = apart(['a', 'b'] as const)
    const records = [
      {
        kind: 'held',
        entries: [
          tombstone('new', hlcFromUnixMs(editMs + 5), a.origin),
          liveEntry(
            'new',
            hlcFromUnixMs(editMs + 20),
            a.origin,
            Buffer.from('late'),
            latePrior(hlcFromUnixMs(editMs + 20), hlcFromUnixMs(editMs)),
          ),
        ],
      },
    ] as const
    const again = ReplicaBench.ready('a', { log: records, wallMs: a.wallMs + 100 })
    runAlone(6, again)
    expect(again.read('new')).toBe('late')
  })

  it('of a forgotten node is repeated', () => {
    const [a, b, c] = returningNode()
    c.write('k', 'newer')
    passTime(10, a, b, c)
    writeLate(a, a.wallMs - 20, 'older')
    meet(a, b, c)
    expect(shown(a, b, c)).toEqual(['newer', 'newer', 'newer'])
  })

  it('is repeated by a node that reconciles with its holder', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    deliverAll(a, b)
    // A sync begins with a pull, which is answered before both writes.
    b.command({ kind: 'sync', peer: 'a' })
    deliverOnce(a, b)
    a.write('k', 'newer')
    passTime(10, a, b)
    writeLate(b, WALL_MS, 'older')
    do {
      for (const node of [a, b])
        node.sent = node.sent.filter(({ message }) => !['push', 'digest'].includes(message.body.kind))
    } while (deliverOnce(a, b))
    expect(b.read('k')).toBe('newer')
  })

  it('has a revision in the history', () => {
    const {
      nodes: [a, b],
      editMs,
    } = apart(['a', 'b'] as const, { replica: { historyPrefixes: ['k'] } })
    a.write('k', 'newer')
    passTime(10, a, b)
    writeLate(b, editMs, 'older')
    meet(a, b)
    expect(a.replica.counters.revisionsRecorded).toBe(3)
  })

  it('is not repeated while a member runs the previous release', () => {
    const {
      nodes: [a, b],
      editMs,
    } = apart(['a', 'b'] as const)
    const heartbeat = { ...a.replica.heartbeat, origin: PREVIOUS, address: 'ws://z' }
    for (const node of [a, b]) node.receive(heartbeat, { kind: 'gossip', updates: [] })
    a.write('k', 'newer')
    passTime(10, a, b)
    writeLate(b, editMs, 'older')
    meet(a, b)
    expect(shown(a, b)).toEqual(['older', 'older'])
  })

  it('that was skipped for such a member is not repeated at a restart after the upgrade', () => {
    const {
      nodes: [a, b],
      editMs,
    } = apart(['a', 'b'] as const)
    const heartbeat = { ...a.replica.heartbeat, origin: PREVIOUS, address: 'ws://z' }
    for (const node of [a, b]) node.receive(heartbeat, { kind: 'gossip', updates: [] })
    a.write('k', 'newer')
    passTime(10, a, b)
    writeLate(b, editMs, 'older')
    meet(a, b)
    runHeartbeats(12, a, b)
    a.command({ kind: 'forget', name: 'z' })
    runHeartbeats(6, a, b)
    const again = restarted(a, a.records)
    meet(again, b)
    expect(shown(again, b)).toEqual(['older', 'older'])
  })

  it('is not repeated from a log of the previous release', () => {
    const late = liveEntry('k', NOW + 100, CURRENT, Buffer.from('older'), latePrior(NOW + 100, NOW))
    const log = [
      { kind: 'origin', origin: PREVIOUS },
      { kind: 'write', origin: PREVIOUS, upTo: NOW + 50, entries: [liveEntry('k', NOW + 50, PREVIOUS, TEXT)] },
      { kind: 'write', origin: CURRENT, upTo: late.time, entries: [late] },
    ] as const
    const upgraded = ReplicaBench.ready('z', { log, wallMs: WALL_MS + 100 })
    runAlone(6, upgraded)
    expect(upgraded.read('k')).toBe('older')
  })

  it('is not repeated under a merged value, whose increments it would cancel', () => {
    const {
      nodes: [a, b],
      editMs,
    } = apart(['a', 'b'] as const)
    a.write('k', '2')
    a.change({ kind: 'add', key: 'k', element: '', by: 1 })
    passTime(10, a, b)
    writeLate(b, editMs, '1')
    meet(a, b)
    expect(a.replica.store.held('k')?.origin).toBe(b.origin)
  })

  it('leaves no memo behind', () => {
    const {
      nodes: [a, b],
      editMs,
    } = apart(['a', 'b'] as const)
    a.write('k', 'newer')
    passTime(10, a, b)
    writeLate(b, editMs, 'older')
    meet(a, b)
    runHeartbeats(10, a, b)
    expect([a, b].map(({ replica }) => replica.store.heldCount)).toEqual([1, 1])
  })
})

describe('a touch of an overtaken value', () => {
  const HOUR_MS = 3_600_000
  type Trio = readonly [a: ReplicaBench, b: ReplicaBench, c: ReplicaBench]

  /** Both a and c have the value with the `known` ttls. Only c has the last touch, and only b the old edit. */
  function touchedApart([ttlMs, ...known]: readonly (number | undefined)[], lastMs: number): Trio {
    const { nodes, editMs } = apart(['a', 'b', 'c'] as const)
    const [a, b, c] = nodes
    linkAll(a, c)
    c.write('k', 'newer', ttlMs)
    for (const one of known) c.write('k', undefined, one)
    runHeartbeats(1, a, c)
    unlinkAll(a, c)
    runAlone(1, b)
    c.write('k', undefined, lastMs)
    passTime(10, ...nodes)
    writeLate(b, editMs, 'older')
    runAlone(6, ...nodes)
    return nodes
  }

  /** Two nodes meet, while the third one waits. */
  function meetWithout(absent: ReplicaBench, one: ReplicaBench, other: ReplicaBench): void {
    meet(one, other)
    unlinkAll(one, other)
    runAlone(6, absent)
  }

  const HEALS: readonly (readonly [string, (...nodes: Trio) => void])[] = [
    ['the other holder repeats it', (a, b, c) => meetWithout(c, a, b)],
    ['its own node repeats it', (a, b, c) => meetWithout(a, c, b)],
    ['all meet at once', () => {}],
  ]

  describe.each(HEALS)('when %s', (_, heal) => {
    it.each([
      ['extends it beyond an expiry that has passed', [5_000], HOUR_MS, 'newer'],
      ['extends it beyond an earlier touch', [HOUR_MS, 5_000], HOUR_MS, 'newer'],
      ['ends a permanent value', [undefined], 1_000, undefined],
      ['ends it despite an earlier touch', [5_000, HOUR_MS], 1_000, undefined],
    ])('%s', (_, known, lastMs, expected) => {
      const nodes = touchedApart(known, lastMs)
      heal(...nodes)
      meet(...nodes)
      expect(shown(...nodes)).toEqual([expected, expected, expected])
    })
  })

  it('does not undo a delete that follows the repetition', () => {
    const [a, b, c] = touchedApart([undefined], HOUR_MS)
    meetWithout(c, a, b)
    b.write('k')
    meet(a, b, c)
    expect(shown(a, b, c)).toEqual([undefined, undefined, undefined])
  })

  it('does not undo a later touch of the repetition', () => {
    const [a, b, c] = touchedApart([undefined], HOUR_MS)
    meetWithout(c, a, b)
    b.write('k', undefined, 1_000)
    meet(a, b, c)
    expect(shown(a, b, c)).toEqual([undefined, undefined, undefined])
  })

  it('is not repeated again at a restart', () => {
    const nodes = touchedApart([undefined, HOUR_MS], 2 * HOUR_MS)
    const [a, b, c] = nodes
    meetWithout(c, a, b)
    meet(...nodes)
    runHeartbeats(10, ...nodes)
    expect(nodes.map((node) => restarted(node, node.records).replica.state.overtaken.isEmpty)).toEqual([
      true,
      true,
      true,
    ])
  })
})

describe('a stub', () => {
  const SHORT = { replica: { ...TINY_BACKLOG, memoryBytesMax: 50_000 } }
  const TTL_MS = 9_000
  const LARGE = 'x'.repeat(5_000)

  /** Lets the value of `k` expire on this node, and become a stub. */
  function makeStub(node: ReplicaBench, ...others: readonly ReplicaBench[]): void {
    runAlone(8, node, ...others)
    const keys = fill(node, 'data')
    runAlone(2 * KEEP_HEARTBEATS, node, ...others)
    expect(node.replica.store.held('k')?.isStub).toBe(true)
    for (const key of keys) node.write(key)
  }

  /** Only a and c have the newer value, which has become a stub on a. Only b has the old edit. */
  function overtakenStub(isRenewed: boolean): readonly [ReplicaBench, ReplicaBench, ReplicaBench] {
    const { nodes, editMs } = apart(['a', 'b', 'c'] as const, SHORT)
    const [a, b, c] = nodes
    linkAll(a, c)
    c.write('k', LARGE, TTL_MS)
    runHeartbeats(1, a, c)
    unlinkAll(a, c)
    runAlone(1, b)
    if (isRenewed) c.write('k', undefined, 3_600_000)
    writeLate(b, editMs, 'older')
    makeStub(a, b, c)
    return nodes
  }

  describe.each([
    ['first', (a: ReplicaBench, _: ReplicaBench) => a],
    ['last', (_: ReplicaBench, c: ReplicaBench) => c],
  ])('that meets an old edit %s', (_, firstOf) => {
    it.each([
      ['ends the key', false, undefined],
      ['keeps a renewal by another node', true, LARGE],
    ])('%s', (_, isRenewed, expected) => {
      const [a, b, c] = overtakenStub(isRenewed)
      meet(firstOf(a, c), b)
      runAlone(6, firstOf(c, a))
      meet(a, b, c)
      runHeartbeats(10, a, b, c)
      expect(shown(a, b, c)).toEqual([expected, expected, expected])
    })
  })

  it('of an old edit does not end a newer value', () => {
    const { nodes, editMs } = apart(['a', 'b'] as const, SHORT)
    const [a, b] = nodes
    a.write('k', 'newer')
    passTime(10, a, b)
    b.writeAll([{ kind: 'put', key: 'k', value: Buffer.from(LARGE), ttlMs: TTL_MS, madeAt: hlcFromUnixMs(editMs) }])
    makeStub(b, a)
    meet(a, b)
    runHeartbeats(10, a, b)
    expect(shown(a, b)).toEqual(['newer', 'newer'])
  })
})

describe('the repetition of an agreed write', () => {
  const version = { time: NOW, origin: CURRENT }
  const repetition = (isAgreed: boolean): Entry =>
    liveEntry('k', NOW + 100, CURRENT, TEXT, latePrior(NOW + 100, NOW), undefined, undefined, isAgreed)

  it('meets a condition on the first version', () => {
    expect(meetsCondition({ ifVersion: version }, repetition(true))).toBe(true)
  })

  it('is not mistaken for an edit that was made at the same time', () => {
    expect(meetsCondition({ ifVersion: version }, repetition(false))).toBe(false)
  })
})

describe('the repetition of a forgotten node', () => {
  /** Node a repeats a value of c, and is cut off before anybody receives that. */
  function repeatedUnseen(): readonly [ReplicaBench, ReplicaBench, ReplicaBench] {
    const { nodes, editMs } = apart(['a', 'b', 'c'] as const, { replica: { forgetAfterMs: 60_000 } })
    const [a, b, c] = nodes
    linkAll(a, c)
    c.write('k', 'newer')
    deliverAll(a, c)
    unlinkAll(a, c)
    passTime(10, ...nodes)
    writeLate(b, editMs, 'older')
    for (const node of nodes) node.sync()
    linkAll(a, b)
    while (a.replica.store.held('k')?.origin !== a.origin) expect(deliverOnce(a, b)).toBe(true)
    unlinkAll(a, b)
    meet(b, c)
    runAlone(6, a)
    return nodes
  }

  it.each([
    ['that still waits for the others', 12],
    ['that has forgotten the others too', 80],
  ])('%s never shows a deleted value again', (_, heartbeatsApart) => {
    const [a, b, c] = repeatedUnseen()
    c.write('k')
    runHeartbeats(4, b, c)
    runAlone(4, a)
    c.command({ kind: 'forget', name: 'a' })
    runHeartbeats(heartbeatsApart, b, c)
    runAlone(heartbeatsApart, a)
    linkAll(a, b, c)
    const seen = new Set<string | undefined>()
    for (let heartbeats = 0; heartbeats < 20; heartbeats++) {
      for (const node of [a, b, c]) node.advance(1_200)
      while (deliverOnce(a, b, c)) for (const text of shown(b, c)) seen.add(text)
      for (const node of [a, b, c]) node.sync()
    }
    expect([...seen]).toEqual([undefined])
    expect(new Set([a, b, c].map(contentHash)).size).toBe(1)
  })

  it('is not reported as damage', () => {
    const [a, b, c] = repeatedUnseen()
    c.write('k')
    runHeartbeats(4, b, c)
    c.command({ kind: 'forget', name: 'a' })
    runHeartbeats(12, b, c)
    runAlone(16, a)
    meet(a, b, c)
    runHeartbeats(30, a, b, c)
    const texts = [a, b, c].flatMap(({ logTexts }) => logTexts)
    expect(texts.filter((text) => text.includes('had different entries'))).toEqual([])
  })

  it('is not accepted from a push either', () => {
    const [a, b, c] = repeatedUnseen()
    const record = a.records.findLast((one) => one.kind === 'write' && one.origin === a.origin)
    if (record?.kind !== 'write') expect.unreachable()
    c.write('k')
    runHeartbeats(4, b, c)
    c.command({ kind: 'forget', name: 'a' })
    runHeartbeats(12, b, c)
    // The forgotten run is not heard, so another member relays its push.
    const { origin, upTo, entries } = record
    const after = b.replica.coverage.versionVector.get(origin)
    b.receive(c, { kind: 'push', origin, after, upTo, entries, hops: 1, idempotencyKeys: undefined })
    expect(b.read('k')).toBeUndefined()
  })

  it('is kept if the others have never had its value', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    unlinkAll(a, b, c)
    const editMs = a.wallMs
    passTime(10, a, b, c)
    a.write('k', 'newer')
    passTime(10, a, b, c)
    writeLate(b, editMs, 'older')
    meet(a, b)
    runAlone(12, c)
    runHeartbeats(6, a, b)
    for (const name of ['a', 'b']) c.command({ kind: 'forget', name })
    meet(a, b, c)
    expect(shown(a, b, c)).toEqual(['newer', 'newer', 'newer'])
  })
})

describe('a value that was deleted while its node was away', () => {
  it('is not repeated over a late write that has created the key again', () => {
    const [a, b, c] = returningNode()
    writeLate(a, WALL_MS - 1_000, 'created')
    meet(a, b, c)
    expect(shown(a, b, c)).toEqual(['created', 'created', 'created'])
  })

  it('is not kept if that write has expired, and the responder omits it', () => {
    const [a, b, c] = returningNode()
    a.writeAll([{ kind: 'put', key: 'k', value: TEXT, ttlMs: 1, madeAt: hlcFromUnixMs(WALL_MS - 1_000) }])
    passTime(10, a, b, c)
    a.sent = []
    linkAll(a, c)
    do {
      a.sent = a.sent.map((sent) => {
        const { body } = sent.message
        if (body.kind !== 'entriesReply') return sent
        const omitted = body.entries.filter(isLateWrite).map(withoutValue)
        const entries = body.entries.filter((entry) => !isLateWrite(entry))
        return { ...sent, message: { ...sent.message, body: { ...body, kind: 'leanEntriesReply', entries, omitted } } }
      })
    } while (deliverOnce(a, c))
    expect(c.read('k')).toBeUndefined()
  })

  it('is not repeated from the log at the next start', () => {
    const {
      nodes: [a, b],
      editMs,
    } = apart(['a', 'b'] as const)
    a.write('k', 'newer')
    passTime(10, a, b)
    writeLate(b, editMs, 'older')
    meet(a, b)
    const merged = a.records.findIndex((record) => record.kind === 'commit' && record.entries.some(isLateWrite))
    unlinkAll(a, b)
    b.write('k')
    runAlone(8, b)
    b.command({ kind: 'forget', name: 'a' })
    runAlone(8, b)
    const again = ReplicaBench.ready('a', { log: a.records.slice(0, merged + 1), wallMs: b.wallMs })
    meet(again, b)
    expect(shown(again, b)).toEqual([undefined, undefined])
  })

  it('is not repeated if that write arrives by a push', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    b.write('k', 'old')
    runHeartbeats(3, a, b, c)
    isolate(c, a, b)
    b.write('k')
    runHeartbeats(4, a, b)
    a.command({ kind: 'forget', name: 'c' })
    runHeartbeats(5, a, b)
    runAlone(9, c)
    writeLate(a, WALL_MS - 1_000, 'created')
    for (const push of a.bodies('push')) c.receive(a, push)
    meet(a, b, c)
    expect(shown(a, b, c)).toEqual(['created', 'created', 'created'])
  })
})

describe('the writes that wait for their repetition', () => {
  const late = (key: string, time = NOW + 100): Entry => liveEntry(key, time, CURRENT, TEXT, latePrior(time, NOW))
  const newer = (key: string, value = TEXT): Entry => liveEntry(key, NOW + 50, PREVIOUS, value)
  const storeWith = (entryOf: (key: string) => Entry | undefined) => ({ heldWithoutValue: entryOf }) as never

  it('stay behind another late write', () => {
    const overtaken = new OvertakenWrites(() => undefined)
    overtaken.compare(newer('k'), late('k'))
    overtaken.compare(late('k'), late('k', NOW + 200))
    expect(overtaken.take(storeWith((key) => late(key, NOW + 200)))).toMatchObject([{ entry: newer('k') }])
  })

  it('end with a delete', () => {
    const overtaken = new OvertakenWrites(() => undefined)
    overtaken.compare(newer('k'), late('k'))
    overtaken.compare(late('k'), tombstone('k', NOW + 150, CURRENT))
    expect(overtaken.isEmpty).toBe(true)
  })

  it('end if the key has left the store, even if a late write has created it again', () => {
    const overtaken = new OvertakenWrites(() => undefined)
    overtaken.compare(newer('k'), late('k'))
    expect(overtaken.take(storeWith((key) => late(key, NOW + 200)))).toEqual([])
  })

  it('are limited in size', () => {
    const overtaken = new OvertakenWrites(() => undefined)
    const value = new Uint8Array(OVERTAKEN_BYTES_MAX / 4)
    for (const key of 'abcde') overtaken.compare(newer(key, value), late(key))
    expect(overtaken.take(storeWith(late))).toHaveLength(3)
  })
})
