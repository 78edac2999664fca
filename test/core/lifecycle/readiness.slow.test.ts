/** The rules of readiness in `src/core/lifecycle/README.md`. */

import { describe, expect, it } from 'vitest'
import { cluster, isolate } from '../clusters.ts'
import { checkpointOf, fill, keysOf, put, restarted } from '../memory/short-memory.ts'
import {
  deliverAll,
  deliverOnce,
  linkAll,
  memberUpdateOf,
  ReplicaBench,
  runHeartbeats,
  unlinkAll,
} from '../replica-bench.ts'

/** These nodes reach a minority of their seeds, so without `startAlone` they would only wait for a first copy. */
const SEEDS = { hasSeeds: true, startAlone: true, seeds: ['ws://seeds', 'ws://foreign', 'ws://x', 'ws://y'] }

function isReady({ readyCount, replica }: ReplicaBench): boolean {
  return readyCount > 0 && replica.awaitedMembers.length === 0
}

/** The joiner has copied from a node that lacks the key `k`, and has no link to the healthy node yet. */
function copyOfStuckNode(): Record<'stuck' | 'healthy' | 'joiner', ReplicaBench> {
  const [stuck, healthy] = cluster(['stuck', 'healthy'] as const)
  healthy.write('k', 'v')
  healthy.sent = []
  const joiner = ReplicaBench.ready('joiner', { wallMs: stuck.wallMs, replica: SEEDS })
  joiner.failDials()
  linkAll(stuck, joiner)
  runHeartbeats(2, stuck, joiner)
  return { stuck, healthy, joiner }
}

describe('a node that has copied from a stuck member', () => {
  it('serves, but awaits the other member', () => {
    const { joiner } = copyOfStuckNode()
    expect(joiner.readyCount).toBe(1)
    expect(joiner.replica.awaitedMembers).toEqual(['healthy'])
  })

  it('is ready once it has the data of that member', () => {
    const { stuck, healthy, joiner } = copyOfStuckNode()
    linkAll(healthy, joiner)
    runHeartbeats(1, stuck, healthy, joiner)
    expect(isReady(joiner)).toBe(true)
    expect(joiner.read('k')).toBe('v')
  })

  it('waits without a timeout while that member is linked, and for a while after the link breaks', () => {
    const { stuck, healthy, joiner } = copyOfStuckNode()
    linkAll(healthy, joiner)
    runHeartbeats(30, stuck, joiner)
    unlinkAll(healthy, joiner)
    runHeartbeats(2, stuck, joiner)
    expect(isReady(joiner)).toBe(false)
    runHeartbeats(4, stuck, joiner)
    expect(isReady(joiner)).toBe(true)
  })

  it.each([
    ['stops waiting', 'before', false],
    ['keeps waiting', 'after', true],
  ])('%s for a member whose links always close %s their first message', (_, __, isHeard) => {
    const { stuck, healthy, joiner } = copyOfStuckNode()
    for (let attempt = 0; attempt < 15; attempt++) {
      linkAll(healthy, joiner)
      joiner.sent = []
      if (isHeard) deliverOnce(healthy, joiner)
      unlinkAll(healthy, joiner)
      runHeartbeats(2, stuck, joiner)
    }
    expect(isReady(joiner)).toBe(!isHeard)
  })

  it('does not wait for a member whose address refuses connections', () => {
    const { stuck, joiner } = copyOfStuckNode()
    joiner.step({ kind: 'dialRefused', address: 'ws://healthy' })
    runHeartbeats(1, stuck, joiner)
    expect(isReady(joiner)).toBe(true)
  })

  it('awaits the writes that an exited member has announced only while a link could still bring them', () => {
    const { stuck, healthy, joiner } = copyOfStuckNode()
    healthy.advance(1_200)
    joiner.receive(stuck, { kind: 'gossip', updates: [memberUpdateOf(healthy.replica.heartbeat)] })
    joiner.step({ kind: 'dialRefused', address: 'ws://healthy' })
    joiner.advance(100)
    expect(joiner.replica.awaitedMembers).toContain('healthy')
    unlinkAll(stuck, joiner)
    joiner.advance(100)
    expect(joiner.replica.awaitedMembers).not.toContain('healthy')
  })
})

it('a node that has started alone is ready as soon as it answers at its own seed, without waiting for a tick', () => {
  const first = ReplicaBench.ready('first', { replica: SEEDS })
  first.advance(5_000)
  expect(first.logTexts).not.toContain('The node is ready')
  first.dialSeed('ws://seeds', 'self')
  expect(first.logTexts).toContain('The node is ready')
})

describe('new nodes that are cut off during their first copy', () => {
  /** By then, they have given up on resuming the copy. */
  const LONG_HEARTBEATS = 70

  function interrupted(startAlone = true): Record<'source' | 'other' | 'x' | 'y', ReplicaBench> {
    const replica = { pieceBytesMax: 50, pieceWindow: 1 }
    const [source, other] = cluster(['source', 'other'] as const, { replica })
    source.writeAll(keysOf('k', 40).map((key) => put(key, 30)))
    source.sent = []
    const options = { wallMs: source.wallMs, replica: { ...replica, ...SEEDS, startAlone } }
    const x = ReplicaBench.ready('x', options)
    const y = ReplicaBench.ready('y', options)
    linkAll(source, x, y)
    for (let round = 0; round < 8; round++) {
      for (const node of [x, y]) node.advance(100)
      deliverOnce(source, x, y)
    }
    for (const node of [x, y]) unlinkAll(source, node)
    return { source, other, x, y }
  }

  it('do not serve an empty store during a brief interruption', () => {
    const { x, y } = interrupted()
    runHeartbeats(3, x, y)
    expect(x.readyCount).toBe(0)
  })

  it('never serve without `startAlone`, since they are a minority of their seeds', () => {
    const { x, y } = interrupted(false)
    runHeartbeats(LONG_HEARTBEATS, x, y)
    expect([x.readyCount, y.readyCount]).toEqual([0, 0])
  })

  it('keep awaiting the source, although they have compared with each other', () => {
    const { x, y } = interrupted()
    runHeartbeats(LONG_HEARTBEATS, x, y)
    for (const { replica } of [x, y]) expect(replica.awaitedMembers).toEqual(['other', 'source'])
  })

  it.each(['source', 'other'] as const)('become ready through the member `%s`', (name) => {
    const { x, y, [name]: member } = interrupted()
    runHeartbeats(LONG_HEARTBEATS, x, y, member)
    linkAll(member, x)
    runHeartbeats(10, x, y, member)
    expect(isReady(x)).toBe(true)
  })

  it('do not replace the source for a later node whose copy is cut off too', () => {
    const { source, x, y } = interrupted()
    runHeartbeats(LONG_HEARTBEATS, source, x, y)
    const replica = { pieceBytesMax: 50, pieceWindow: 1, ...SEEDS }
    const later = ReplicaBench.ready('later', { wallMs: source.wallMs, replica })
    linkAll(later, x)
    x.advance(100)
    deliverOnce(later, x)
    unlinkAll(later, x)
    linkAll(source, later)
    for (let round = 0; round < 8; round++) {
      later.advance(100)
      deliverOnce(source, later)
    }
    unlinkAll(source, later)
    linkAll(later, x)
    runHeartbeats(LONG_HEARTBEATS, later, x)
    expect(later.replica.awaitedMembers).toEqual(['other', 'source', 'y'])
  })

  it('become ready through each other, once one of them has copied from a member', () => {
    const { x, y, other } = interrupted()
    runHeartbeats(LONG_HEARTBEATS, x, y, other)
    linkAll(other, y)
    runHeartbeats(15, x, y, other)
    expect(isReady(x)).toBe(true)
  })

  it('are not established by a pull that began before its responder was', () => {
    const { source } = interrupted()
    const replica = { pieceBytesMax: 50, pieceWindow: 1, ...SEEDS }
    const joiner = ReplicaBench.ready('joiner', { wallMs: source.wallMs, replica })
    joiner.step({ kind: 'linkUp', peer: 'source', heartbeat: source.replica.heartbeat, isEstablished: false })
    source.link(joiner)
    joiner.failDials()
    joiner.advance(100)
    for (let round = 0; round < 1_000 && joiner.replica.isJoining; round++) deliverOnce(source, joiner)
    expect(joiner.replica.isJoining).toBe(false)
    expect(joiner.records).toContainEqual({ kind: 'establishment', isEstablished: false })
    expect(joiner.replica.run.isEstablished).toBe(false)
  })

  it.each([0, LONG_HEARTBEATS])('keep awaiting the source if they restart after %i heartbeats', (heartbeats) => {
    const { x, y } = interrupted()
    runHeartbeats(heartbeats, x, y)
    const again = ReplicaBench.ready('x', { wallMs: x.wallMs, replica: SEEDS, log: x.records })
    again.dialSeed('ws://seeds', 'self')
    runHeartbeats(30, again)
    expect(again.replica.awaitedMembers).toContain('source')
  })

  it('keep awaiting the source if their empty log comes from an earlier version', () => {
    const { x, y } = interrupted()
    runHeartbeats(LONG_HEARTBEATS, x, y)
    const log = x.records.filter(({ kind }) => kind !== 'establishment')
    const again = ReplicaBench.ready('x', { wallMs: x.wallMs, replica: SEEDS, log })
    runHeartbeats(30, again)
    expect(again.replica.awaitedMembers).toContain('source')
  })

  it('keep awaiting a source that has not sent a piece yet', () => {
    const { source } = interrupted()
    const early = ReplicaBench.ready('early', { wallMs: source.wallMs, replica: SEEDS })
    early.dialSeed('ws://seeds', 'self')
    linkAll(source, early)
    unlinkAll(source, early)
    runHeartbeats(30, early)
    expect(early.replica.awaitedMembers).toEqual(['source'])
  })

  it('stop waiting for each member that has exited', () => {
    const { x, y } = interrupted()
    x.step({ kind: 'dialRefused', address: 'ws://source' })
    runHeartbeats(LONG_HEARTBEATS, x, y)
    expect(x.replica.awaitedMembers).toEqual(['other'])
    x.step({ kind: 'dialRefused', address: 'ws://other' })
    runHeartbeats(3, x, y)
    expect(isReady(x)).toBe(true)
  })
})

describe('new nodes that reach each other first', () => {
  function newPair(): readonly [ReplicaBench, ReplicaBench] {
    const x = ReplicaBench.ready('x', { replica: SEEDS })
    const y = ReplicaBench.ready('y', { replica: SEEDS })
    linkAll(x, y)
    return [x, y]
  }

  const awaitsMember = ({ replica, wallMs, monoMs }: ReplicaBench): boolean => replica.awaitsMember({ wallMs, monoMs })

  it.each([
    ['found no cluster while a seed has untried addresses', 20, true],
    ['found a cluster before their timeout, however many addresses remain', 30, false],
  ])('%s', (_, ticks, isJoining) => {
    const [x] = newPair()
    for (let tick = 0; tick < ticks; tick++) {
      x.step({ kind: 'seedsUnexplored', addresses: ['ws://seeds'] })
      x.advance(100)
    }
    expect(x.replica.isJoining).toBe(isJoining)
  })

  it('are not ready until the other cluster at their seeds has stopped', () => {
    const pair = newPair()
    for (const node of pair) node.dialSeed('ws://foreign', 'foreign')
    runHeartbeats(10, ...pair)
    expect(pair.filter(awaitsMember)).toHaveLength(2)
    runHeartbeats(130, ...pair)
    expect(pair.filter(awaitsMember)).toHaveLength(0)
  })

  it('are ready once the seed that has rejected them is their member', () => {
    const [x, y] = newPair()
    unlinkAll(x, y)
    x.dialSeed('ws://y', 'foreign')
    y.dialSeed('ws://x', 'foreign')
    runHeartbeats(10, x, y)
    linkAll(x, y)
    runHeartbeats(5, x, y)
    expect([x, y].filter(isReady)).toHaveLength(2)
  })

  it('pull from a further member beside the other cluster, if no digest compares them', () => {
    const [x, y] = newPair()
    for (const node of [x, y]) node.dialSeed('ws://foreign', 'foreign')
    runHeartbeats(5, x, y)
    const z = ReplicaBench.ready('z', { wallMs: y.wallMs, replica: SEEDS })
    z.dialSeed('ws://foreign', 'foreign')
    linkAll(y, z)
    runHeartbeats(3, x, y, z)
    linkAll(x, z)
    x.advance(100)
    expect(x.replica.awaitedMembers).toEqual(['z'])
    for (let round = 0; round < 30; round++) {
      for (const node of [x, y, z]) {
        node.advance(100)
        node.sent = node.sent.filter(({ message }) => message.body.kind !== 'digest')
      }
      deliverOnce(x, y, z)
    }
    expect(awaitsMember(x)).toBe(true)
    expect(x.replica.awaitedMembers).toEqual([])
  })

  function writtenBesideOtherCluster(): readonly [ReplicaBench, ReplicaBench] {
    const pair = newPair()
    for (const node of pair) node.dialSeed('ws://foreign', 'foreign')
    runHeartbeats(5, ...pair)
    for (const node of pair) node.write(node.name, 'v')
    runHeartbeats(5, ...pair)
    expect(pair[0].read('y')).toBe('v')
    return pair
  }

  it('do not become ready beside another cluster by writing', () => {
    expect(writtenBesideOtherCluster().filter(awaitsMember)).toHaveLength(2)
  })

  it.each([
    ['log', (node: ReplicaBench) => node.records],
    ['checkpoint', checkpointOf],
  ])('nor by restarting from a %s with these writes', (_, recordsOf) => {
    const pair = writtenBesideOtherCluster().map((node) => restarted(node, recordsOf(node)))
    for (const node of pair) node.dialSeed('ws://foreign', 'foreign')
    linkAll(...pair)
    runHeartbeats(5, ...pair)
    expect(pair.filter(awaitsMember)).toHaveLength(2)
  })

  it('do not await each other after a restart, although the cluster has no data', () => {
    const [x, y] = newPair()
    runHeartbeats(5, x, y)
    const again = ReplicaBench.ready('y', { wallMs: y.wallMs, replica: SEEDS, log: y.records })
    again.failDials()
    runHeartbeats(3, again)
    expect(isReady(again)).toBe(true)
  })
})

describe('a node with a new disk, one of whose seeds belongs to another cluster', () => {
  it.each([
    ['is ready once it has copied the writes of its former run', 'former'],
    ['is ready once it has copied an established cluster without data', 'replaced'],
  ] as const)('%s', (_, writer) => {
    const [former, peer] = cluster(['a', 'b'] as const)
    if (writer === 'former') former.write('k', 'v')
    runHeartbeats(2, former, peer)
    unlinkAll(former, peer)
    const replaced = ReplicaBench.ready('a', { wallMs: peer.wallMs, replica: SEEDS })
    replaced.dialSeed('ws://foreign', 'foreign')
    linkAll(replaced, peer)
    runHeartbeats(10, replaced, peer)
    if (writer === 'replaced') replaced.write('k', 'v')
    runHeartbeats(2, replaced, peer)
    expect(replaced.read('k')).toBe('v')
    expect(replaced.replica.awaitsMember({ wallMs: replaced.wallMs, monoMs: replaced.monoMs })).toBe(false)
  })

  it('stops awaiting a member that it reaches after it has begun to serve', () => {
    const [early, late] = cluster(['early', 'late'] as const)
    const joiner = ReplicaBench.ready('joiner', { wallMs: early.wallMs, replica: SEEDS })
    joiner.dialSeed('ws://foreign', 'foreign')
    linkAll(joiner, early)
    runHeartbeats(3, joiner, early, late)
    expect(joiner.readyCount).toBe(1)
    expect(joiner.replica.awaitedMembers).toEqual(['late'])
    linkAll(joiner, late)
    runHeartbeats(3, joiner, early, late)
    expect(joiner.replica.awaitedMembers).toEqual([])
  })
})

describe('a new node whose member writes as fast as it can', () => {
  /** The writer's heartbeats arrive immediately, and its writes only by pulls that take this many heartbeats. */
  function afterPullsOf(heartbeats: number): ReplicaBench {
    const writer = ReplicaBench.ready('writer')
    const joiner = ReplicaBench.ready('joiner', { replica: { ...SEEDS, exchangeTimeoutMs: 60_000 } })
    linkAll(writer, joiner)
    let pieces: ReplicaBench['sent'] = []
    for (let beat = 1; beat <= 60; beat++) {
      writer.write('k', `${beat}`)
      for (const node of [writer, joiner]) node.advance(1_200)
      const isPulled = beat % heartbeats === 0
      pieces.push(...writer.sent.filter(({ message }) => message.body.kind === 'piece'))
      writer.sent = writer.sent.filter(({ message }) => message.body.kind === 'gossip')
      if (isPulled) [writer.sent, pieces] = [[...writer.sent, ...pieces], []]
      deliverOnce(writer, joiner)
    }
    expect(joiner.replica.isJoining).toBe(false)
    return joiner
  }

  it('is ready although it always lags by a few seconds', () => {
    expect(isReady(afterPullsOf(4))).toBe(true)
  })

  it('is not ready while it lags by much more', () => {
    expect(isReady(afterPullsOf(12))).toBe(false)
  })

  it('writes no record that earlier versions refuse', () => {
    expect(afterPullsOf(4).records.filter(({ kind }) => kind === 'establishment')).toEqual([])
  })
})

describe('a returning node', () => {
  it('is ready after a second if it is cut off', () => {
    const [a] = cluster(['a', 'b'] as const)
    const again = restarted(a, a.records)
    again.failDials()
    again.advance(900)
    expect(isReady(again)).toBe(true)
  })

  it('is ready when all nodes restart with different data', () => {
    const nodes = cluster(['a', 'b', 'c'] as const)
    for (const node of nodes) node.write(node.name, 'v')
    const again = nodes.map((node) => restarted(node, node.records))
    linkAll(...again)
    runHeartbeats(1, ...again)
    expect(again.filter(isReady)).toHaveLength(3)
  })

  it('becomes ready although writes are always in flight', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    isolate(c, a, b)
    const again = restarted(c, c.records)
    for (const peer of [a, b]) linkAll(peer, again)
    for (let round = 0; round < 20; round++) {
      for (const node of [a, b]) node.write(`${node.name}${round}`, 'v')
      for (const node of [a, b, again]) node.advance(100)
      deliverOnce(a, b, again)
    }
    expect(isReady(again)).toBe(true)
  })
})

describe.each([
  ['pushes have filled', false],
  ['each transfer fills', true],
])('a returning node whose memory %s up to the ceiling', (_, isPartitioned) => {
  function exhaustedPair(): readonly [ReplicaBench, ReplicaBench] {
    const replica = { memoryBytesMax: 50_000, memoryCeilingBytes: 75_000, pieceBytesMax: 4_000 }
    const [a, b] = cluster(['a', 'b'] as const, { replica })
    if (isPartitioned) unlinkAll(a, b)
    fill(a, 'a')
    fill(b, 'b')
    if (isPartitioned) linkAll(a, b)
    runHeartbeats(3, a, b)
    unlinkAll(a, b)
    return [a, b]
  }

  it('is ready if the peer has restarted too', () => {
    const again = exhaustedPair().map((node) => restarted(node, node.records))
    linkAll(...again)
    runHeartbeats(10, ...again)
    for (const { replica } of again) expect(replica.memory.report.state).toBe('exhausted')
    expect(again.filter(isReady)).toHaveLength(2)
  })

  it('stops a rolling update', () => {
    const [a, b] = exhaustedPair()
    const again = restarted(a, a.records)
    linkAll(again, b)
    runHeartbeats(10, again, b)
    expect(again.replica.awaitedMembers).toEqual(['b'])
  })
})

it('three restarted nodes become ready if each lacks the memory for both others', () => {
  const replica = { memoryBytesMax: 50_000, memoryCeilingBytes: 75_000, pieceBytesMax: 4_000 }
  const nodes = cluster(['a', 'b', 'c'] as const, { replica })
  unlinkAll(...nodes)
  for (const node of nodes) fill(node, node.name)
  const again = nodes.map((node) => restarted(node, node.records))
  linkAll(...again)
  runHeartbeats(20, ...again)
  expect(again.filter(isReady)).toHaveLength(3)
})

it('a returning node that lacks the memory for one member still awaits another whose data fits', () => {
  const replica = { memoryBytesMax: 50_000, memoryCeilingBytes: 75_000, pieceBytesMax: 4_000 }
  const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica })
  unlinkAll(a, b, c)
  fill(a, 'a')
  fill(b, 'b')
  c.write('k', 'v')
  const returning = restarted(a, a.records)
  const large = restarted(b, b.records)
  linkAll(returning, large)
  linkAll(returning, restarted(c, c.records))
  runHeartbeats(30, returning, large)
  expect(returning.replica.memory.report.state).toBe('exhausted')
  expect(returning.replica.awaitedMembers).toContain('c')
})

it('a ready node that falls behind stays ready, and reports the member that it lags until it has caught up', () => {
  const [a, b] = cluster(['a', 'b'] as const)
  b.write('k', 'v')
  for (let beat = 0; beat < 6; beat++) {
    b.advance(1_200)
    b.sent = b.sent.filter(({ message }) => message.body.kind === 'gossip')
    deliverAll(a, b)
  }
  expect(isReady(a)).toBe(true)
  expect(a.replica.behindMembers).toEqual(['b'])
  runHeartbeats(5, a, b)
  expect(a.replica.behindMembers).toEqual([])
})

describe('a node that cannot connect to the DNS name of a running member', () => {
  function behindStaleDns(): Record<'a' | 'hidden' | 'joiner', ReplicaBench> {
    const [a, hidden] = cluster(['a', 'b.svc'] as const)
    const joiner = ReplicaBench.ready('joiner', { wallMs: a.wallMs, replica: SEEDS })
    linkAll(a, joiner)
    runHeartbeats(2, a, hidden, joiner)
    joiner.step({ kind: 'dialRefused', address: 'ws://b.svc' })
    runHeartbeats(35, a, hidden, joiner)
    return { a, hidden, joiner }
  }

  it('waits for the link for longer than a DNS cache keeps an answer', () => {
    const { a, hidden, joiner } = behindStaleDns()
    expect(joiner.replica.awaitedMembers).toEqual(['b.svc'])
    linkAll(hidden, joiner)
    runHeartbeats(3, a, hidden, joiner)
    expect(isReady(joiner)).toBe(true)
  })

  it('eventually becomes ready without the link', () => {
    const { a, hidden, joiner } = behindStaleDns()
    runHeartbeats(60, a, hidden, joiner)
    expect(isReady(joiner)).toBe(true)
  })
})

it('a starting seed compares with a crowd of peers at once', () => {
  const peers = Array.from({ length: 40 }, (_, at) => ReplicaBench.ready(`p${at}`))
  const seed = ReplicaBench.ready('seed', { replica: SEEDS })
  for (const peer of peers) linkAll(seed, peer)
  for (let hop = 0; hop < 20; hop++) {
    seed.advance(80)
    deliverOnce(seed, ...peers)
  }
  expect(isReady(seed)).toBe(true)
})
