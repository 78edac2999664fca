/** A node that pulls from several peers does not download the same writes twice (the rule `once`), or keep them twice. */

import { describe, expect, it } from 'vitest'
import { cluster, contentHash } from '../clusters.ts'
import { deliverAll, deliverOnce, linkAll, ReplicaBench, unlinkAll } from '../replica-bench.ts'

const keysOf = (prefix: string): string[] => Array.from({ length: 30 }, (_, i) => `${prefix}${i}`)

it('a pull waits if its responder has meanwhile received the writes that another pull is transferring', () => {
  const replica = { pieceBytesMax: 100, pieceWindow: 2, pieceWindowMax: 2 }
  const [node, slow, fast] = cluster(['node', 'slow', 'fast'] as const, { replica })
  unlinkAll(node, slow, fast)
  for (const peer of [slow, fast]) {
    for (const key of keysOf(peer.name)) peer.write(key, 'v')
    peer.sync()
    peer.sent = []
  }
  linkAll(node, slow)
  while (node.replica.counters.piecesStaged === 0) expect(deliverOnce(node, slow)).toBe(true)
  const delayed = slow.sent.splice(0)
  const requests = node.sent.splice(0)

  // The first estimate shows only the peer's own writes, so the node begins a second pull.
  linkAll(node, fast)
  for (let tick = 0; !node.bodies('pull').some(({ scope }) => scope !== 'few'); tick++) {
    expect(tick).toBeLessThan(50)
    if (!deliverOnce(node, fast)) node.advance(100)
  }
  linkAll(slow, fast)
  for (let tick = 0; fast.read('slow0') === undefined; tick++) {
    expect(tick).toBeLessThan(50)
    fast.advance(100)
    deliverAll(slow, fast)
  }
  const staged = node.replica.counters.piecesStaged
  deliverAll(node, fast)
  expect(node.replica.counters.piecesStaged).toBe(staged)

  slow.sent.push(...delayed)
  node.sent.push(...requests)
  deliverAll(node, slow, fast)
  expect([...keysOf('slow'), ...keysOf('fast')].filter((key) => node.read(key) === undefined)).toEqual([])
})

describe('a pull whose request is delayed until another peer has delivered the same writes', () => {
  const replica = { pieceBytesMax: 100, pieceWindow: 2, pieceWindowMax: 2 }

  /** Both peers have the same values and tombstones. Only `late` has `ownKeys`. */
  function delayedPull(ownKeys: readonly string[]): { node: ReplicaBench; late: ReplicaBench } {
    const [node, late, fast] = cluster(['node', 'late', 'fast'] as const, { replica })
    for (const key of keysOf('value')) fast.write(key, 'v')
    for (const key of keysOf('deleted')) fast.write(key)
    fast.sync()
    deliverAll(late, fast)
    unlinkAll(node, late, fast)
    for (const key of ownKeys) late.write(key, 'v')
    late.sync()
    late.sent = []
    linkAll(node, late)
    while (!node.bodies('pull').some(({ scope }) => scope === 'missing')) expect(deliverOnce(node, late)).toBe(true)
    const requests = node.sent.splice(0)
    linkAll(node, fast)
    for (let tick = 0; contentHash(node) !== contentHash(fast); tick++) {
      expect(tick).toBeLessThan(50)
      node.advance(100)
      deliverAll(node, fast)
    }
    node.sent.push(...requests)
    return { node, late }
  }

  it('needs no memory for them', () => {
    const { node, late } = delayedPull([])
    const piecesBefore = node.replica.counters.piecesStaged ?? 0
    while (deliverOnce(node, late)) expect(node.replica.memory.report.transferBytes).toBe(0)
    expect(node.replica.counters.piecesStaged).toBeGreaterThan(piecesBefore)
  })

  it('still delivers the other writes, also to the log', () => {
    const { node, late } = delayedPull(keysOf('own'))
    deliverAll(node, late)
    expect(contentHash(node)).toBe(contentHash(late))
    expect(contentHash(ReplicaBench.ready('node', { replica, log: node.records }))).toBe(contentHash(late))
  })
})
