/** A node that shuts down cleanly first hands over the writes that it knows. */

import { describe, expect, it } from 'vitest'
import { TOGETHER_MS } from '../../../src/core/election/base/election-ports.ts'
import { MEET_MS } from '../../../src/core/lifecycle/readiness.ts'
import { SHUTDOWN_MS_MAX } from '../../../src/core/lifecycle/shutdown.ts'
import { cluster } from '../clusters.ts'
import { run } from '../election/run-nodes.ts'
import { deliverAll, linkAll, memberUpdateOf, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const OP = 99

function beginToStop(bench: ReplicaBench): void {
  bench.step({ kind: 'handOver', op: OP })
}

function mayStop(bench: ReplicaBench): boolean {
  return bench.done.includes(OP)
}

/** Delivers the queries among these nodes, and their confirmations. */
function confirmAmong(...benches: readonly ReplicaBench[]): void {
  deliverAll(...benches)
  for (const bench of benches) bench.sync()
  deliverAll(...benches)
}

describe('nodes that shut down together', () => {
  it('do not rely on each other, but dial a member that stays', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    unlinkAll(a, c)
    a.dialled.clear()
    a.write('k', 'v')
    for (const bench of [a, b]) beginToStop(bench)
    confirmAmong(a, b)
    a.advance(100)
    expect(mayStop(a)).toBe(false)
    expect([...a.dialled]).toEqual(['c'])
    linkAll(a, c)
    confirmAmong(a, c)
    expect(mayStop(a)).toBe(true)
  })

  it('do not rely on each other if a partition has dropped an announcement', () => {
    const [a, b] = cluster(['a', 'b', 'c'] as const)
    for (const bench of [a, b]) bench.write(bench.name, 'v')
    beginToStop(b)
    b.sent = []
    beginToStop(a)
    confirmAmong(a, b)
    expect(mayStop(a)).toBe(false)
  })

  it('warn if the member that stays never confirms', () => {
    const [a, b] = cluster(['a', 'b', 'c'] as const)
    a.write('k', 'v')
    for (const bench of [a, b]) beginToStop(bench)
    confirmAmong(a, b)
    a.advance(SHUTDOWN_MS_MAX)
    expect(a.logTexts.at(-1)).toMatch(/may be on this node alone/)
  })

  it('do not warn if the only other member is dead', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    for (const bench of [a, b]) unlinkAll(bench, c)
    runHeartbeats(30, a, b)
    a.write('k', 'v')
    for (const bench of [a, b]) beginToStop(bench)
    confirmAmong(a, b)
    expect(mayStop(a)).toBe(true)
    expect(a.logTexts.join()).not.toMatch(/may be on this node alone/)
  })

  it('pass on the writes that they have just confirmed', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    a.write('k', 'v')
    beginToStop(a)
    confirmAmong(a, b)
    beginToStop(b)
    expect(mayStop(b)).toBe(false)
    confirmAmong(b, c)
    expect(mayStop(b)).toBe(true)
    expect(c.read('k')).toBe('v')
  })

  it('wait for no timeout if they are the whole cluster', () => {
    const all = cluster(['a', 'b', 'c'] as const)
    for (const bench of all) bench.write(bench.name, 'v')
    for (const bench of all) beginToStop(bench)
    expect(all.some(mayStop)).toBe(false)
    confirmAmong(...all)
    expect(all.every(mayStop)).toBe(true)
  })

  it('are forgotten without a disk, even if their last announcement is lost', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    c.receive(b, { kind: 'stopping', runs: [{ run: a.origin, isVolatile: true }] })
    unlinkAll(a, b, c)
    c.step({ kind: 'dialRefused', address: 'ws://a' })
    runHeartbeats(30, c)
    expect(c.replica.members.get('a')).toBeUndefined()
  })
})

describe('a node that shuts down', () => {
  it('trusts no comparison from before a reset of its clock', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    b.wallMs += 7_200_000
    b.write('k', 'v')
    runHeartbeats(2, a, b)
    b.wallMs -= 7_200_000
    b.command({ kind: 'resetClock' })
    b.sync()
    b.write('k2', 'v')
    beginToStop(b)
    expect(mayStop(b)).toBe(false)
    runHeartbeats(2, a, b)
    expect(mayStop(b)).toBe(true)
  })

  it('waits until one peer has its writes on disk', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    c.write('k', 'v')
    beginToStop(c)
    deliverAll(a, b, c)
    expect(mayStop(c)).toBe(false)
    a.sync()
    deliverAll(a, b, c)
    expect(mayStop(c)).toBe(true)
  })

  it('lets peers pull the writes whose pushes were lost', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    b.write('k', 'v')
    b.sent = []
    beginToStop(b)
    runHeartbeats(2, a, b)
    expect(mayStop(b)).toBe(true)
    expect(a.read('k')).toBe('v')
  })

  it('does not wait if it knows no write, has no live member, or has left the cluster', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    beginToStop(b)
    expect(mayStop(b)).toBe(true)
    a.write('k', 'v')
    const alone = ReplicaBench.ready('d')
    alone.write('k', 'v')
    beginToStop(alone)
    expect(mayStop(alone)).toBe(true)
    expect(alone.logTexts).toEqual([])
    a.command({ kind: 'leave' })
    runHeartbeats(5, a, b, c)
    beginToStop(a)
    expect(mayStop(a)).toBe(true)
  })

  it('is forgotten if it has no disk, unless it restarts soon or is a voter', () => {
    const [a, b, c, d] = cluster(['a', 'b', 'c', 'd'] as const)
    for (const { name, replica } of [b, c, d])
      a.step({ kind: 'linkUp', peer: name, heartbeat: replica.heartbeat, isVolatile: true })
    a.command({ kind: 'nameVoters', nodes: ['d'], isAgain: false })
    runHeartbeats(4, a, b, c, d)
    for (const bench of [b, c, d]) bench.step({ kind: 'shutdown' })
    deliverAll(a, b, c, d)
    unlinkAll(a, b, c, d)
    const statuses = (): unknown[] => ['b', 'c', 'd'].map((name) => a.replica.members.get(name)?.status)
    expect(statuses()).toEqual(['left', 'left', 'left'])
    const back = ReplicaBench.ready('c', { replica: { hasSeeds: true }, wallMs: a.wallMs, randomSeed: 1 })
    linkAll(a, back)
    runHeartbeats(4, a, back)
    expect(statuses()).toEqual([undefined, 'alive', 'left'])
  })

  it('does not wait for a peer that stops too', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    for (const bench of [a, b]) bench.write(bench.name, 'v')
    beginToStop(a)
    expect(mayStop(a)).toBe(false)
    b.step({ kind: 'shutdown' })
    deliverAll(a, b)
    expect(mayStop(a)).toBe(true)
  })

  it('dials its neighbours if it has no link', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    b.write('k', 'v')
    unlinkAll(a, b)
    b.dialled.clear()
    beginToStop(b)
    expect([...b.dialled]).toEqual(['a'])
    linkAll(a, b)
    deliverAll(a, b)
    a.sync()
    deliverAll(a, b)
    expect(mayStop(b)).toBe(true)
    expect(a.read('k')).toBe('v')
  })

  it('waits for its first link if it has just started', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    unlinkAll(a, b)
    b.write('k', 'v')
    const [lucky, alone] = [1, 2].map((randomSeed) => ReplicaBench.ready('b', { log: b.records, randomSeed })) as [
      ReplicaBench,
      ReplicaBench,
    ]
    for (const bench of [lucky, alone]) beginToStop(bench)
    expect(mayStop(lucky)).toBe(false)
    expect(mayStop(alone)).toBe(false)
    linkAll(a, lucky)
    deliverAll(a, lucky)
    a.sync()
    deliverAll(a, lucky)
    expect(mayStop(lucky)).toBe(true)
    expect(a.read('k')).toBe('v')
    alone.advance(1_000)
    expect(mayStop(alone)).toBe(true)
    expect(alone.logTexts.at(-1)).toEqual(expect.stringMatching(/may be on this node alone/))
  })

  it('waits for a running member that it knows only from one piece of gossip', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const c = ReplicaBench.ready('c', { wallMs: a.wallMs })
    a.receive(b, { kind: 'gossip', updates: [memberUpdateOf(c.replica.heartbeat)] })
    a.advance(MEET_MS)
    a.write('k', 'v')
    for (const bench of [a, b]) beginToStop(bench)
    confirmAmong(a, b)
    expect(mayStop(a)).toBe(false)
    linkAll(a, c)
    run(1_000, a, c)
    expect(mayStop(a)).toBe(true)
    expect(c.read('k')).toBe('v')
  })

  it('times out, and logs that its latest writes may exist only on this node', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    b.write('k', 'v')
    unlinkAll(a, b)
    beginToStop(b)
    b.advance(SHUTDOWN_MS_MAX - 1)
    expect(mayStop(b)).toBe(false)
    b.advance(1)
    expect(mayStop(b)).toBe(true)
    expect(b.logTexts.at(-1)).toMatch(/may be on this node alone/)
  })
})

describe('an automatic voter that shuts down', () => {
  function withVoters<Names extends readonly [string, ...string[]]>(names: Names, isVolatile: boolean) {
    const nodes = cluster(names, { replica: { isVolatile } })
    nodes[0].agree('k')
    run(6_000, ...nodes)
    expect(nodes[0].replica.voting.election.hasMovableSeat).toBe(true)
    return nodes
  }

  it('without a disk leaves a single voter at once, since no stopped voter could return', () => {
    const [a, b, c] = withVoters(['a', 'b', 'c'] as const, true)
    beginToStop(a)
    run(TOGETHER_MS - 100, a, b, c)
    expect(b.replica.voting.election.seats.holders).toHaveLength(1)
    expect(mayStop(a)).toBe(true)
  })

  it.each([
    { who: 'the only voter of a cluster', names: ['a', 'b'], isVolatile: false, isLogged: true },
    { who: 'a voter without a disk', names: ['a', 'b'], isVolatile: true, isLogged: false },
    { who: 'one of three voters', names: ['a', 'b', 'c'], isVolatile: false, isLogged: false },
    { who: 'a node without other members', names: ['a'], isVolatile: false, isLogged: false },
  ] as const)('logs that it must return with its disk only if that helps: $who', ({ names, isVolatile, isLogged }) => {
    const [a] = withVoters(names, isVolatile)
    a.step({ kind: 'shutdown' })
    expect(a.logTexts.some((text) => text.includes('must return with its disk'))).toBe(isLogged)
  })
})

describe('a member that is leaving', () => {
  it('is no successor, because its hand-over lacks the latest writes', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    b.command({ kind: 'leave' })
    confirmAmong(a, b, c)
    a.write('k', 'v')
    beginToStop(a)
    confirmAmong(a, b)
    expect(mayStop(a)).toBe(false)
    a.advance(1_000)
    confirmAmong(a, c)
    expect([mayStop(a), c.read('k')]).toEqual([true, 'v'])
  })

  it('is no second copy if the only other member stops too', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    b.command({ kind: 'leave' })
    beginToStop(c)
    deliverAll(a, c)
    a.write('k', 'v')
    beginToStop(a)
    confirmAmong(a, b)
    expect(mayStop(a)).toBe(false)
    a.advance(1_000)
    confirmAmong(a, c)
    expect(mayStop(a)).toBe(true)
    expect(c.read('k')).toBe('v')
  })

  it.each([
    { other: 'never confirms', silentBeats: 0 },
    { other: 'is dead', silentBeats: 30 },
  ])('does not suppress the warning if the only other member $other', ({ silentBeats }) => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    for (const bench of [a, b]) unlinkAll(bench, c)
    runHeartbeats(silentBeats, a, b)
    b.command({ kind: 'leave' })
    a.write('k', 'v')
    confirmAmong(a, b)
    a.advance(1_200)
    b.advance(1_200)
    beginToStop(a)
    confirmAmong(a, b)
    a.advance(SHUTDOWN_MS_MAX)
    expect(a.logTexts.at(-1)).toMatch(/may be on this node alone/)
  })

  it('does not delay the shutdown if no other member runs', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.write('k', 'v')
    b.command({ kind: 'leave' })
    beginToStop(a)
    confirmAmong(a, b)
    expect(mayStop(a)).toBe(true)
  })
})
