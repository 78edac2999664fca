/** The staleness stays known while members restart and join, and also bounds writes with timestamps ahead of the clock. */

import { describe, expect, it, vi } from 'vitest'
import { DEPARTED_MAX } from '../../../src/core/membership/staleness.ts'
import { initialHeartbeat } from '../../../src/core/protocol/message.ts'
import { cluster, isolate, returningNode } from '../clusters.ts'
import { deliverAll, linkAll, memberUpdateOf, passTime, ReplicaBench, runHeartbeats } from '../replica-bench.ts'

const DAY_MS = 86_400_000

/** Three nodes with a key whose timestamp is a day ahead, because the clock of c was wrong. */
function withFutureKey(): readonly [ReplicaBench, ReplicaBench, ReplicaBench] {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const)
  c.wallMs += DAY_MS
  c.write('k', 'future')
  c.wallMs -= DAY_MS
  runHeartbeats(4, a, b, c)
  return [a, b, c]
}

function stalenessOf({ replica, wallMs, monoMs }: ReplicaBench): number {
  return replica.stalenessMs({ wallMs, monoMs }) ?? Number.POSITIVE_INFINITY
}

describe('the staleness while the members change', () => {
  it('stays small after a member has restarted', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    isolate(c, a, b)
    const restarted = ReplicaBench.ready('c', { log: c.records, wallMs: c.wallMs })
    linkAll(a, restarted)
    expect(a.replica.stableTime()).toBeUndefined()
    expect(stalenessOf(a)).toBeLessThan(2_500)
  })

  it('keeps growing while the view of a restarted member differs', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    isolate(b, a)
    linkAll(a, ReplicaBench.ready('b', { log: b.records, wallMs: b.wallMs }))
    a.advance(20_000)
    expect(stalenessOf(a)).toBeGreaterThanOrEqual(20_000)
  })

  it('stays small for as long as a new node is copying the data', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const joiner = ReplicaBench.ready('c', { wallMs: a.wallMs, replica: { hasSeeds: true } })
    linkAll(a, b, joiner)
    for (let round = 0; round < 10; round++) {
      joiner.advance(1_200)
      joiner.sent = []
      for (const member of [a, b]) member.receive(joiner, { kind: 'gossip', updates: [] })
      runHeartbeats(1, a, b)
      expect(stalenessOf(a)).toBeLessThan(4_000)
    }
    expect(joiner.replica.isJoining).toBe(true)
  })

  it('covers the whole run of a member that is known only by an old heartbeat from its join', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const { heartbeat } = ReplicaBench.ready('c', { wallMs: a.wallMs, replica: { hasSeeds: true } }).replica
    const joinedMs = a.monoMs
    expect(heartbeat.joining).toBe(true)
    // Meanwhile c may have joined a separate cluster, and written there.
    runHeartbeats(10, a, b)
    a.receive(b, { kind: 'gossip', updates: [memberUpdateOf(heartbeat)] })
    expect(stalenessOf(a)).toBeGreaterThanOrEqual(a.monoMs - joinedMs)
  })

  it('counts a forgotten member until a joining one, which may have copied its writes, is heard again', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const joiner = ReplicaBench.ready('c', { wallMs: a.wallMs, replica: { hasSeeds: true } })
    a.receive(joiner, { kind: 'gossip', updates: [] })
    isolate(b, a)
    a.advance(1_200)
    a.command({ kind: 'forget', name: 'b' })
    const counted = () => a.replica.staleness.toSend(a).map(({ name }) => name)
    a.advance(1_200)
    expect(counted()).toEqual(['b', 'c'])
    for (let i = 0; i < 2; i++) joiner.advance(1_200)
    a.receive(joiner, { kind: 'gossip', updates: [] })
    a.advance(200)
    expect([joiner.replica.isJoining, counted()]).toEqual([true, ['c']])
  })

  it('still counts a forgotten member when an earlier heartbeat of a joining one arrives late', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const joiner = ReplicaBench.ready('c', { wallMs: a.wallMs, replica: { hasSeeds: true } })
    a.receive(joiner, { kind: 'gossip', updates: [] })
    isolate(b, a)
    joiner.advance(1_200)
    a.advance(2_400)
    a.command({ kind: 'forget', name: 'b' })
    a.advance(200)
    a.receive(joiner, { kind: 'gossip', updates: [] })
    a.advance(200)
    expect(a.replica.staleness.toSend(a).map(({ name }) => name)).toEqual(['b', 'c'])
  })

  it('counts a forgotten member beside one that has joined earlier with a clock that is ahead', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const { heartbeat } = ReplicaBench.ready('c', { wallMs: a.wallMs + 20_000, replica: { hasSeeds: true } }).replica
    a.receive(heartbeat, { kind: 'gossip', updates: [] })
    a.advance(200)
    a.receive({ ...heartbeat, sequence: heartbeat.sequence + 1, joining: false }, { kind: 'gossip', updates: [] })
    isolate(b, a)
    a.advance(1_200)
    a.command({ kind: 'forget', name: 'b' })
    a.advance(200)
    expect(a.replica.staleness.toSend(a).map(({ name }) => name)).toEqual(['b', 'c'])
  })

  it.each([
    { clocks: 'its clock is ahead', aheadMs: 20_000, stepMs: 0 },
    { clocks: 'the clock of this node steps back', aheadMs: 0, stepMs: -5_000 },
  ])('counts a forgotten member beside a silent joining one, although $clocks', ({ aheadMs, stepMs }) => {
    const [a, b] = cluster(['a', 'b'] as const)
    const joiner = ReplicaBench.ready('c', { wallMs: a.wallMs + aheadMs, replica: { hasSeeds: true } })
    a.receive(joiner, { kind: 'gossip', updates: [] })
    isolate(b, a)
    a.advance(1_200)
    a.command({ kind: 'forget', name: 'b' })
    a.wallMs += stepMs
    a.advance(1_200)
    expect(a.replica.staleness.toSend(a).map(({ name }) => name)).toEqual(['b', 'c'])
  })

  it('is unknown when a forgotten member returns, whose writes may be of any age', () => {
    const [a, , c] = returningNode()
    expect(stalenessOf(a)).toBeLessThan(2_500)
    linkAll(a, ReplicaBench.ready('c', { log: c.records, wallMs: c.wallMs }))
    expect(stalenessOf(a)).toBe(Number.POSITIVE_INFINITY)
  })
})

describe('the staleness beside a member whose clock is five minutes behind', () => {
  it('is small once the member has answered a probe', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const slow = ReplicaBench.ready('c', { wallMs: a.wallMs - 300_000 })
    linkAll(a, b, slow)
    deliverAll(a, b, slow)
    runHeartbeats(3, a, b, slow)
    expect(stalenessOf(a)).toBeLessThan(4_000)
    a.advance(60_000)
    expect(stalenessOf(a)).toBeGreaterThanOrEqual(60_000)
  })
})

describe('the staleness after a write ahead of the clock', () => {
  it.each([
    { when: 'the write is not durable yet', isDurable: false, heartbeatsPerRelay: 1 },
    { when: 'a large cluster rarely computes view hashes', isDurable: true, heartbeatsPerRelay: 100 },
  ])('accounts for a lost push if $when', ({ isDurable, heartbeatsPerRelay }) => {
    const [a, b, c] = withFutureKey()
    vi.spyOn(a.replica.membership, 'heartbeatsPerRelay', 'get').mockReturnValue(heartbeatsPerRelay)
    a.write('k', 'new')
    if (isDurable) a.sync()
    passTime(1_200, b)
    for (const peer of [a, c]) {
      peer.advance(1_200)
      b.receive(peer, { kind: 'gossip', updates: [] })
    }
    expect(b.read('k')).toBe('future')
    expect(stalenessOf(b)).toBeGreaterThanOrEqual(1_200)
  })

  it('leaves the stable time below a write that only the peers have made durable', () => {
    const [a, b, c] = withFutureKey()
    const sync = vi.spyOn(a, 'sync').mockImplementation(() => a.endTurn())
    a.write('k', 'new')
    const writtenAt = a.replica.state.clock.last
    runHeartbeats(4, a, b, c)
    expect(b.read('k')).toBe('new')
    expect(b.replica.stableTime()).toBeLessThanOrEqual(writtenAt)
    sync.mockRestore()
    runHeartbeats(4, a, b, c)
    expect(b.replica.stableTime()).toBeGreaterThan(writtenAt)
  })

  it('is small once the write has arrived', () => {
    const [a, b, c] = withFutureKey()
    a.write('k', 'new')
    deliverAll(a, b, c)
    runHeartbeats(3, a, b, c)
    expect(stalenessOf(b)).toBeLessThan(2_500)
  })
})

describe('the staleness of a new node', () => {
  it('is known right after its copy, although a member has stopped', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    isolate(c, a, b)
    runHeartbeats(3, a, b)
    const joiner = ReplicaBench.ready('d', { wallMs: a.wallMs, replica: { hasSeeds: true } })
    linkAll(a, joiner)
    runHeartbeats(1, a, b, joiner)
    expect(stalenessOf(joiner)).toBeGreaterThanOrEqual(stalenessOf(a))
    expect(stalenessOf(joiner)).toBeLessThan(stalenessOf(a) + 1_500)
  })
})

describe('the staleness with stalenessFrom', () => {
  const options = { replica: { stalenessFrom: ['a'] } }

  it('ignores other members that are absent', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, options)
    isolate(c, a, b)
    runHeartbeats(20, a, b)
    expect(stalenessOf(b)).toBeLessThan(2_500)
  })

  it('grows while the named node is absent', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, options)
    isolate(a, b, c)
    runHeartbeats(20, b, c)
    expect(stalenessOf(b)).toBeGreaterThanOrEqual(24_000)
  })

  it('is 0 on the named node itself', () => {
    expect(stalenessOf(cluster(['a', 'b'] as const, options)[0])).toBe(0)
  })
})

it('the bounds of former members do not accumulate while a member is absent', () => {
  const [a, b] = cluster(['a', 'b'] as const)
  isolate(b, a)
  for (let i = 0; i < 2 * DEPARTED_MAX; i++) {
    const heartbeat = initialHeartbeat(`pod${i}/1/1/aaaaaaaaaa`, 1, '', 1)
    a.receive(heartbeat, { kind: 'gossip', updates: [] })
    if (i > 0) a.command({ kind: 'forget', name: `pod${i}` })
  }
  a.advance(100)
  expect(a.replica.staleness.toSend(a)).toHaveLength(DEPARTED_MAX + 2)
})

it.each([0, 1, DEPARTED_MAX, 2 * DEPARTED_MAX - 1])(
  'combining the bounds of former members preserves the greatest one, at position %i',
  (position) => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    isolate(a, b, c)
    // The absent node b shares no view after this change, so all former members still count.
    a.command({ kind: 'forget', name: 'c' })
    const boundAt = (i: number) => ({ name: `pod${i}`, boundMs: i === position ? DAY_MS : i })
    const bounds = Array.from({ length: 2 * DEPARTED_MAX }, (_, i) => boundAt(i))
    a.replica.staleness.adopt(bounds, a, a)
    a.advance(100)
    expect(a.replica.staleness.toSend(a).length).toBeLessThan(bounds.length)
    expect(stalenessOf(a)).toBe(DAY_MS + 100)
  },
)
