/** A node that has forgotten half of its cluster claims no staleness, until that state ends in one of three ways. */

import { describe, expect, it } from 'vitest'
import { cluster } from '../clusters.ts'
import { deliverAll, linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const replica = { forgetAfterMs: 12_000 }

function stalenessOf({ replica, wallMs, monoMs }: ReplicaBench): number | undefined {
  return replica.stalenessMs({ wallMs, monoMs })
}

function missedBy({ replica }: ReplicaBench): string[] {
  return replica.membership.forgetting.minority.missedRuns.map((run) => run.split('/')[0] ?? '').sort()
}

/** The nodes d and e are cut off from a, b and c, until both sides have forgotten each other. */
function cutOff(options: Partial<ReplicaBench['replica']['options']> = {}) {
  const [a, b, c, d, e] = cluster(['a', 'b', 'c', 'd', 'e'] as const, { replica: { ...replica, ...options } })
  unlinkAll(a, b, c, d, e)
  linkAll(a, b, c)
  linkAll(d, e)
  runHeartbeats(14, a, b, c)
  runHeartbeats(14, d, e)
  return { a, b, c, d, e }
}

function join(name: string, ...peers: readonly [ReplicaBench, ...ReplicaBench[]]): ReplicaBench {
  const joiner = ReplicaBench.ready(name, { wallMs: peers[0].wallMs, replica: { ...replica, hasSeeds: true } })
  for (const peer of peers) linkAll(peer, joiner)
  runHeartbeats(1, ...peers, joiner)
  return joiner
}

describe('after a partition that outlasts forgetAfterMs', () => {
  it('the majority knows its staleness', () => {
    expect(stalenessOf(cutOff().a)).toBeLessThan(3_000)
  })

  it('the minority has forgotten the others, but does not know its staleness', () => {
    const { d, e } = cutOff()
    expect(d.replica.members.size).toBe(1)
    for (const node of [d, e]) expect(stalenessOf(node)).toBeUndefined()
  })

  it('neither half of an even cluster knows its staleness', () => {
    const [a, b] = cluster(['a', 'b'] as const, { replica })
    unlinkAll(a, b)
    for (const node of [a, b]) runHeartbeats(14, node)
    for (const node of [a, b]) expect(stalenessOf(node)).toBeUndefined()
  })
})

describe('after half of the members have shut down cleanly', () => {
  /** `answering`: the node that the remaining one has reached at its seed. */
  function scaledDown(seed: string, answering: readonly string[]): ReplicaBench {
    const [a, b] = cluster(['a', 'b'] as const, { replica: { ...replica, seeds: [seed] } })
    for (const name of answering)
      a.step({
        kind: 'seedDialled',
        address: seed,
        outcome: name === 'a' ? { kind: 'self' } : { kind: 'reached', name },
      })
    b.step({ kind: 'shutdown' })
    deliverAll(a, b)
    unlinkAll(a, b)
    runHeartbeats(16, a)
    return a
  }

  it.each([
    ['its own address', 'ws://a', []],
    ['a name that all nodes share', 'ws://all', ['a', 'b']],
  ])('a node knows its staleness if its seed is %s', (_, seed, answering) => {
    expect(stalenessOf(scaledDown(seed, answering))).toBeLessThan(3_000)
  })

  it.each([
    ['the address of that member', 'ws://b', []],
    ['an alias of that member', 'ws://alias', ['b']],
    ['an address that has never answered', 'ws://alias', []],
  ])('a node misses a member if its seed is %s', (_, seed, answering) => {
    expect(missedBy(scaledDown(seed, answering))).toEqual(['b'])
  })
})

describe('a minority still misses the others', () => {
  it('after a restart', () => {
    const { d } = cutOff()
    expect(missedBy(ReplicaBench.ready('d', { log: d.records, wallMs: d.wallMs, replica }))).toEqual(['a', 'b', 'c'])
  })

  it('after a restart from a checkpoint', () => {
    const { d } = cutOff()
    const log = [...{ [Symbol.iterator]: () => d.replica.snapshot() }]
    expect(missedBy(ReplicaBench.ready('d', { log, wallMs: d.wallMs, replica }))).toEqual(['a', 'b', 'c'])
  })

  it('on a node that joins it', () => {
    const { d, e } = cutOff()
    const f = join('f', d, e)
    runHeartbeats(3, d, e, f)
    expect(missedBy(f)).toEqual(['a', 'b', 'c'])
    expect(stalenessOf(f)).toBeUndefined()
  })

  it('while a deploy briefly adds nodes', () => {
    const { d, e } = cutOff()
    const f = join('f', d, e)
    const g = join('g', d, e, f)
    runHeartbeats(1, d, e, f, g)
    expect(missedBy(d)).toEqual(['a', 'b', 'c'])
  })
})

describe('a minority knows its staleness again', () => {
  it('when the partition heals', () => {
    const { a, b, c, d, e } = cutOff()
    for (const near of [d, e]) for (const far of [a, b, c]) linkAll(near, far)
    runHeartbeats(6, a, b, c, d, e)
    for (const node of [a, b, c, d, e]) expect(stalenessOf(node)).toBeLessThan(3_000)
  })

  it('when it meets a cluster in which most of the missed members have left', () => {
    const { a, d, e } = cutOff()
    for (const name of ['b', 'c']) a.command({ kind: 'forget', name })
    a.sent = []
    for (const near of [d, e]) linkAll(near, a)
    deliverAll(a, d, e)
    expect(missedBy(e)).toEqual([])
  })

  it('when an operator confirms at one of its nodes that enough of the others are gone', () => {
    const { d, e } = cutOff()
    for (const name of ['a', 'b']) d.command({ kind: 'forget', name })
    runHeartbeats(4, d, e)
    expect(d.refusals).toEqual([])
    for (const node of [d, e]) expect(stalenessOf(node)).toBeLessThan(3_000)
  })

  it('when it has grown into a majority for good', () => {
    const { d, e } = cutOff()
    const f = join('f', d, e)
    const g = join('g', d, e, f)
    runHeartbeats(10, d, e, f, g)
    for (const node of [d, e, f, g]) expect(stalenessOf(node)).toBeLessThan(3_000)
  })
})

describe('with stalenessFrom', () => {
  it('a minority knows its staleness if the named node is on its side', () => {
    expect(stalenessOf(cutOff({ stalenessFrom: ['d'] }).e)).toBeLessThan(3_000)
  })

  it('a majority does not know its staleness once it has forgotten the named node', () => {
    expect(stalenessOf(cutOff({ stalenessFrom: ['d'] }).a)).toBeUndefined()
  })
})
