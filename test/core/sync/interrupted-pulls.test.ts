/** A pull that its responder cannot finish starts over immediately, instead of waiting for the next digest. */

import { expect, it } from 'vitest'
import type { Body, Piece } from '../../../src/core/protocol/message.ts'
import { cluster } from '../clusters.ts'
import { deliverAll, deliverOnce, linkAll, unlinkAll } from '../replica-bench.ts'

const KEYS = Array.from({ length: 30 }, (_, i) => `k${i}`)

it.each<[string, (next: Piece) => Body]>([
  ['has ended the exchange', ({ exchange }) => ({ kind: 'exchangeEnded', exchange })],
  ['continues under another run', (next) => ({ ...next, responder: 'a/9/1/aaaaaaaaaa' })],
])('a node catches up without any timer if the responder of its pull %s', (_cause, interruption) => {
  const [a, b] = cluster(['a', 'b'] as const, { replica: { pieceBytesMax: 100, pieceWindow: 2, pieceWindowMax: 2 } })
  unlinkAll(a, b)
  for (const key of KEYS) a.write(key, 'v')
  a.sync()
  a.sent = []
  linkAll(a, b)
  while (b.replica.counters.piecesStaged === 0 || a.bodies('piece').length === 0) expect(deliverOnce(a, b)).toBe(true)
  const [next] = a.bodies('piece')
  if (next === undefined) throw new Error('no piece is on its way')
  a.sent = []
  b.receive(a, interruption(next))
  expect(b.replica.counters.pullsEnded).toBe(1)
  deliverAll(a, b)
  expect(KEYS.filter((key) => b.read(key) === undefined)).toEqual([])
})
