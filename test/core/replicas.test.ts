/** The laws of two and three replicas together: digests, pulls and the stable time. */

import { describe, expect, it } from 'vitest'
import { cluster, contentHash } from './clusters.ts'
import { deliverAll, deliverOnce, linkAll, ReplicaBench, runHeartbeats } from './replica-bench.ts'

describe('two replicas', () => {
  it('transfer a large difference in several pieces and show nothing before the last', () => {
    const small = { replica: { pieceBytesMax: 100, pieceWindow: 2 } }
    const [a, b] = [ReplicaBench.ready('a', small), ReplicaBench.ready('b', small)]
    for (let i = 0; i < 60; i++) a.write(`a${i}`, 'some text')
    linkAll(a, b)
    let shownAtOnce = 0
    for (let i = 0; i < 500 && (a.sent.length > 0 || b.sent.length > 0); i++) {
      const before = b.shown.length
      deliverOnce(a, b)
      if (b.shown.length > before) shownAtOnce = Math.max(shownAtOnce, b.shown.length - before)
    }
    expect(shownAtOnce).toBe(60)
    expect(b.records.filter(({ kind }) => kind === 'stage').length).toBeGreaterThan(5)
    expect(contentHash(a)).toBe(contentHash(b))
  })

  it('exchange only a digest and `inSync` when nothing differs', () => {
    const [a, b] = [ReplicaBench.ready('a'), ReplicaBench.ready('b')]
    linkAll(a, b)
    a.write('k', 'v')
    runHeartbeats(3, a, b)
    a.advance(10_000)
    expect(a.bodies('digest').length).toBe(1)
    deliverAll(a, b)
    expect(b.bodies('pull')).toEqual([])
    expect(a.replica.counters.digestsSame).toBeGreaterThan(0)
  })

  it('pull in both directions after one digest', () => {
    const [a, b] = [ReplicaBench.ready('a'), ReplicaBench.ready('b')]
    linkAll(a, b)
    deliverAll(a, b)
    a.write('a', 'v')
    b.write('b', 'v')
    a.sent = []
    b.sent = []
    a.advance(1_200)
    deliverAll(a, b)
    expect(b.read('a')).toBe('v')
    expect(a.read('b')).toBe('v')
  })
})

describe('the stable time', () => {
  it('does not pass a write that one disk lacks', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    a.write('k', 'v')
    const time = a.replica.store.held('k')?.time ?? 0
    for (let i = 0; i < 4; i++) {
      for (const bench of [a, b, c]) bench.advance(1_200)
      deliverAll(a, b, c)
      a.sync()
      b.sync()
      for (const { replica } of [a, b, c]) expect(replica.stableTime() ?? -1).toBeLessThan(time)
    }
    c.sync()
    runHeartbeats(2, a, b, c)
    for (const { replica } of [a, b, c]) expect(replica.stableTime()).toBeGreaterThan(time)
  })

  it('is unknown while a member lacks writes of a previous run, and known again after they arrive', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    // No other node receives the last write of this run.
    c.write('alone', 'v')
    c.sync()
    const time = c.replica.store.held('alone')?.time ?? 0
    const next = ReplicaBench.ready('c', { log: c.records, wallMs: c.wallMs })
    for (const bench of [a, b]) {
      bench.step({ kind: 'linkDown', peer: 'c' })
      bench.link(next)
      next.link(bench)
    }
    // The new run sends its heartbeat, but its entries do not arrive.
    for (const bench of [a, b]) bench.sent = []
    next.sent = []
    for (const bench of [a, b]) expect(bench.replica.stableTime() ?? -1).toBeLessThan(time)
    runHeartbeats(5, a, b, next)
    for (const bench of [a, b, next]) {
      expect(bench.read('alone')).toBe('v')
      expect(bench.replica.stableTime()).toBeGreaterThan(time)
    }
  })
})
