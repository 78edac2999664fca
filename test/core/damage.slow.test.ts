/**
 * Divergence: replicas that have seen the same writes but have different entries detect and repair that. Healthy
 * replicas report no damage, and reconcile only rarely, after concurrent writes of one key.
 */

import { describe, expect, it } from 'vitest'
import { liveEntry } from '../../src/core/model/entry.ts'
import { cluster, contentHash, isolate } from './clusters.ts'
import {
  deliverAll,
  deliverOnce,
  deliverUntilMerging,
  linkAll,
  passTime,
  type ReplicaBench,
  runHeartbeats,
  unlinkAll,
} from './replica-bench.ts'

describe('two nodes that have seen the same writes but have different entries', () => {
  it("detect their divergence under continuous writes, even if one machine's clock is seconds off", () => {
    const nodes = busy((node, i) => {
      if (i === 0 && node.name === 'a') node.wallMs += 8_000
      if (i === 100 && node.name === 'b') node.replica.store.clear('first')
      node.write(i === 0 && node.name === 'a' ? 'first' : `${node.name}${i % 10}`, `${i}`)
    })
    expect(countOf('fingerprintDiffers', ...nodes)).toBeGreaterThan(0)
  })

  it('repair their divergence under continuous writes while another member is dead', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    c.write('first', 'v')
    runHeartbeats(2, a, b, c)
    isolate(c, a, b)
    busy(
      (node, i) => {
        if (i === 100 && node === b) node.replica.store.clear('first')
        node.write(`${node.name}${i % 10}`, `${i}`)
      },
      [a, b],
    )
    expect(a.read('first')).toBe(b.read('first'))
  })

  it.each([0, 1, 2, 3, 4])(
    'agree again within sixteen heartbeats in a cluster of five where node %i lacks a value',
    (at) => {
      const nodes = Object.values(cluster(['a', 'b', 'c', 'd', 'e'] as const, { randomSeed: at }))
      for (const key of ['k', 'other']) nodes[0]?.write(key, 'v')
      runHeartbeats(10, ...nodes)
      nodes[at]?.replica.store.clear('k')
      runHeartbeats(16, ...nodes)
      // No node can know which one is damaged. They must agree, and all other entries must stay.
      expect(new Set(nodes.map(contentHash)).size).toBe(1)
      expect(nodes[at]?.read('other')).toBe('v')
    },
  )

  it('converge on a key that they store at different versions', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.write('k', 'v')
    a.write('k', 'w')
    runHeartbeats(2, a, b)
    const held = b.replica.store.held('k')
    b.replica.store.clear('k')
    b.replica.store.apply(liveEntry('k', (held?.time ?? 0) - 1, a.origin, Buffer.from('v')))
    runHeartbeats(60, a, b)
    expect(contentHash(a)).toBe(contentHash(b))
    expect(countOf('deepPullsCommitted', a, b)).toBeGreaterThan(0)
  })

  it.each([undefined, 3_600_000])('tell the node that must remove a value with a ttl of %s to compare too', (ttlMs) => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.write('k', 'v', ttlMs)
    runHeartbeats(2, a, b)
    b.replica.store.clear('k')
    b.command({ kind: 'sync', peer: 'a' })
    const sent: string[] = []
    while (deliverOnce(a, b)) sent.push(...b.sent.map(({ message }) => message.body.kind))
    expect(sent.slice(sent.indexOf('entriesRequest'))).toContain('digest')
  })

  it('tell a node that holds a deleted value to compare too, even before the tombstone is collected', () => {
    const [a, b, absent] = cluster(['a', 'b', 'c'] as const)
    isolate(absent, a, b)
    a.write('k', 'v')
    runHeartbeats(2, a, b)
    const value = a.replica.store.held('k') ?? expect.unreachable()
    const revived = liveEntry('k', value.time, value.origin, Buffer.from('v'))
    b.write('k')
    runHeartbeats(2, a, b)
    a.replica.store.clear('k')
    a.replica.store.apply(revived)
    b.command({ kind: 'sync', peer: 'a' })
    const sent: string[] = []
    while (deliverOnce(a, b)) sent.push(...b.sent.map(({ message }) => message.body.kind))
    expect(sent.slice(sent.indexOf('entriesRequest'))).toContain('digest')
  })

  it.each([
    { key: 'cache/k', writes: 1_000, isReported: false },
    { key: 'cache/k', writes: 10, isReported: true },
    { key: 'k', writes: 1_000, isReported: true },
  ])('report damage unless the key is in a full cache: $key after $writes writes', ({ key, writes, isReported }) => {
    const [a, b] = cluster(['a', 'b'] as const, { replica: { evictPrefixes: ['cache/'], memoryBytesMax: 20_000 } })
    for (let i = 0; i < writes; i++) {
      const writer = i % 2 === 0 ? a : b
      writer.write(`cache/${i}`, 'v'.repeat(100))
      deliverAll(a, b)
    }
    runHeartbeats(16, a, b)
    a.write(key, 'v', 3_600_000)
    runHeartbeats(10, a, b)
    b.replica.store.clear(key)
    runHeartbeats(16, a, b)
    expect(contentHash(a)).toBe(contentHash(b))
    expect(countOf('fingerprintDiffers', a, b) > 0).toBe(isReported)
  })

  it("are repaired by an operator's sync, which reports the differences", () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.write('k', 'v')
    runHeartbeats(2, a, b)
    b.replica.store.apply(liveEntry('stray', 1, a.origin, Buffer.from('x')))
    const op = b.command({ kind: 'sync', peer: 'a' })
    deliverAll(a, b)
    expect(b.reports).toEqual([
      { op, report: { peer: 'a', pulled: 0, differed: 1, taken: 0, removed: 1, bytes: expect.any(Number) } },
    ])
    expect(contentHash(a)).toBe(contentHash(b))
  })
})

describe("an operator's sync", () => {
  it('pulls first, and then finds no difference', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    for (let i = 0; i < 30; i++) a.write(`k${i}`, 'v')
    a.sent = []
    const op = b.command({ kind: 'sync', peer: 'a' })
    deliverAll(a, b)
    expect(b.reports).toMatchObject([{ op, report: { pulled: 30, differed: 0, taken: 0, removed: 0 } }])
    expect(b.read('k7')).toBe('v')
  })

  it('is refused without a link, and ends when a second one begins', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const first = b.command({ kind: 'sync', peer: 'nobody' })
    const second = b.command({ kind: 'sync', peer: 'a' })
    const third = b.command({ kind: 'sync', peer: 'a' })
    deliverAll(a, b)
    expect(b.refusals).toEqual([
      { op: first, code: 'ERR_NO_SUCH_MEMBER' },
      { op: second, code: 'ERR_TIMEOUT' },
    ])
    expect(b.reports.map((one) => one.op)).toEqual([third])
  })

  it('waits for a peer that merges a large pull', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { sliceEntriesMax: 1 } })
    unlinkAll(a, b)
    unlinkAll(a, c)
    for (let i = 0; i < 3; i++) b.write(`k${i}`, 'v')
    linkAll(b, c)
    deliverAll(b, c)
    linkAll(a, b)
    deliverUntilMerging(a, b)
    linkAll(a, c)
    const op = c.command({ kind: 'sync', peer: 'a' })
    for (const { message } of c.sent.splice(0)) a.step({ kind: 'message', from: 'c', message })
    runHeartbeats(3, a, b, c)
    expect(c.reports).toMatchObject([{ op, report: { peer: 'a', differed: 0 } }])
  })

  it('ends with ERR_TIMEOUT if the peer never answers', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const op = b.command({ kind: 'sync', peer: 'a' })
    for (let i = 0; i < 70; i++) {
      a.sent = []
      b.sent = []
      b.advance(1_000)
    }
    expect(b.refusals).toEqual([{ op, code: 'ERR_TIMEOUT' }])
  })
})

describe('two nodes that differ only by messages in flight', () => {
  it.each<[string, number, Parameters<typeof busy>[0]]>([
    ['write their own keys', 0, (node, i) => node.write(`${node.name}${i % 10}`, `${i}`)],
    ['write the same keys', 2, (node, i) => node.write(`k${i % 3}`, `${node.name}${i}`)],
    ['delete and write the same keys', 2, (node, i) => node.write(`k${i % 3}`, i % 2 ? undefined : `${node.name}${i}`)],
  ])('report no damage while both %s, and reconcile at most %i times', (_, reconciliationsMax, write) => {
    for (const { replica } of busy(write)) {
      expect(replica.counters.digestsSent).toBeGreaterThan(10)
      expect(replica.counters.fingerprintDiffers).toBe(0)
      expect(replica.counters.deepPullsCommitted).toBeLessThanOrEqual(reconciliationsMax)
    }
  })
})

/**
 * Runs thirty seconds in which each node writes every 100 ms. Node b writes 30 ms after a, before it receives a's
 * write.
 */
function busy(
  write: (node: ReplicaBench, i: number) => void,
  nodes = cluster(['a', 'b'] as const),
): readonly [ReplicaBench, ReplicaBench] {
  for (let i = 0; i < 300; i++) {
    write(nodes[0], i)
    passTime(10, ...nodes)
    for (const node of nodes) node.advance(0)
    passTime(20, ...nodes)
    write(nodes[1], i)
    passTime(30, ...nodes)
    deliverAll(...nodes)
    for (const node of nodes) node.sync()
    passTime(40, ...nodes)
  }
  return nodes
}

function countOf(name: string, ...benches: readonly ReplicaBench[]): number {
  return benches.reduce((sum, { replica }) => sum + (replica.counters[name] ?? 0), 0)
}
