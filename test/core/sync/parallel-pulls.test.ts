/** The rule `once`: a node that pulls from several peers does not download the same writes twice. */

import { expect, it } from 'vitest'
import { cluster } from '../clusters.ts'
import { deliverAll, deliverOnce, linkAll, unlinkAll } from '../replica-bench.ts'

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
