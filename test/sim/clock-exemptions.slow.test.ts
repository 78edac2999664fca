/** The checkers of leases, agreed values, the backlog and the staleness grant an exemption for a wrong clock only if it affected the result. */

import { describe, expect, it } from 'vitest'
import type { AgreedCallFault } from '../../sim/faults/node/agreed-calls.ts'
import { counterOf, type Exemption } from '../../sim/oracle/exemptions.ts'
import type { Step } from '../../sim/plan/plan.ts'
import { runPlan } from '../../sim/run/run.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'

const VOTERS = ['n1', 'n2', 'n3']

/** Runs the steps, expects no violation, and returns whether the exemption was used. */
function needs(exemption: Exemption, nodes: number, lengthMs: number, steps: readonly Step[], seed = 1): boolean {
  const { violation, counts } = runPlan(planWith({ seed, nodes, clients: 0, lengthMs, steps }))
  expect(violation).toBeUndefined()
  return counts[counterOf(exemption)] === 1
}

describe('a lease whose holder is cut off', () => {
  /** Isolates the nodes one after another, so that n3 holds the lease by the time it is isolated. */
  function overlaps(holderRate: number, voterRate: number): boolean {
    const drift = (node: string, rate: number): Step => ({ kind: 'drift', atMs: 1_000, forMs: 30_000, node, rate })
    const cut = (node: string, at: number): Step => {
      const others = VOTERS.filter((other) => other !== node)
      return { kind: 'partition', atMs: 3_000 + 4_000 * at, forMs: 4_000, parts: [[node], others] }
    }
    const competition: Step = {
      kind: 'leases',
      atMs: 1_200,
      forMs: 14_000,
      voters: VOTERS,
      leaseMs: 2_000,
      heldMs: 1e6,
    }
    const drifts = VOTERS.map((node) => drift(node, node === 'n3' ? holderRate : voterRate))
    const steps = [competition, ...drifts, ...VOTERS.map(cut)]
    // An overlap depends on when the last renewal got through.
    return [1, 2, 3, 4].some((seed) => needs('leaseWithDriftingClock', 3, 15_000, steps, seed))
  }

  it('has one holder while the clocks drift by 4.7 % in opposite directions', () => {
    expect(overlaps(0.953, 1.047)).toBe(false)
  })

  it('may have two holders if the clock of the holder is much too slow', () => {
    expect(overlaps(0.6, 1)).toBe(true)
  })

  it('may have two holders if the clocks of the voters are much too fast', () => {
    expect(overlaps(1, 2)).toBe(true)
  })
})

describe('an agreed value with a ttl', () => {
  function expiresEarly(offMs: number): boolean {
    const call = { kind: 'agreedCall', forMs: 0, key: 0, value: 1 } as const
    const put: AgreedCallFault = { ...call, atMs: 2_500, node: 'n1', how: 'put', ttlMs: 1_500 }
    return needs('agreedExpiryByFastestClock', 3, 5_000, [
      { kind: 'voters', atMs: 1_500, forMs: 1_000, nodes: VOTERS },
      put,
      { kind: 'skew', isBelieved: true, atMs: 2_600, forMs: 1_000, node: 'n2', offMs },
      { ...call, atMs: 3_000, node: 'n2', how: 'read' },
    ])
  }

  it('expires early when a fast clock passes its expiry', () => {
    expect(expiresEarly(2_000)).toBe(true)
  })

  it('needs no exemption for a fast clock that does not reach its expiry', () => {
    expect(expiresEarly(200)).toBe(false)
  })
})

describe('an early collection', () => {
  it('may follow a timestamp that is ahead of every clock, because it replaced an entry from the future', () => {
    // The delete gets an offset of 262 s, which is within the skew limit of a clock that is 210 s ahead.
    const steps: Step[] = [
      { kind: 'move', atMs: 1_000, client: 'c1', node: 'n1' },
      { kind: 'move', atMs: 1_000, client: 'c2', node: 'n2' },
      { kind: 'partition', atMs: 2_000, forMs: 14_000, parts: [['n1', 'n2'], ['n3']] },
      { kind: 'clockJump', isBelieved: true, atMs: 3_000, forMs: 13_000, node: 'n1', offMs: 210_000 },
      { kind: 'put', atMs: 3_001, client: 'c1', key: 'k', value: 'v1' },
      { kind: 'delete', atMs: 3_500, client: 'c2', key: 'k' },
      { kind: 'clockJump', isBelieved: true, atMs: 4_000, forMs: 12_000, node: 'n2', offMs: 210_000 },
    ]
    const plan = planWith({ seed: 1, nodes: 3, clients: 2, lengthMs: 16_000, steps })
    const memory = { limitsBytes: [], backlogBytesMax: 1, backlogKeepMs: 3_000, evictPrefixes: [] }
    const { violation, counts } = runPlan({ ...plan, memory })
    expect(violation).toBeUndefined()
    expect(counts[counterOf('floorByClockAhead')]).toBe(1)
  })
})

describe('a staleness that a starting node has adopted from a peer that then stops', () => {
  function isTooLow(peerRate: number): boolean {
    const steps: Step[] = [
      { kind: 'move', atMs: 2_600, client: 'c1', node: 'n3' },
      { kind: 'drift', atMs: 3_000, forMs: 13_000, node: 'n2', rate: peerRate },
      { kind: 'oneWay', atMs: 4_000, forMs: 12_000, from: ['n3'], to: ['n1', 'n2'] },
      { kind: 'put', atMs: 4_100, client: 'c1', key: 'k1', value: 'v1' },
      { kind: 'crash', atMs: 11_000, forMs: 500, node: 'n1', isSilent: false },
      { kind: 'crash', atMs: 14_500, forMs: 1_000, node: 'n2', isSilent: false },
    ]
    const { violation, counts } = runPlan(planWith({ seed: 1, nodes: 3, clients: 1, lengthMs: 16_000, steps }))
    expect(violation).toBeUndefined()
    return counts[counterOf('delayHiddenByWrongClock')] === 1
  }

  it('is an upper bound if the clocks are correct', () => {
    expect(isTooLow(1)).toBe(false)
  })

  it('may be too low by the time that the clock of the peer had lost', () => {
    expect(isTooLow(0.5)).toBe(true)
  })
})

it('I12 measures the lag of the stable time by clocks that are all behind', () => {
  const plan = planWith({ seed: 1, nodes: 2, clients: 0, lengthMs: 3_000, steps: [], clocksMs: [-29_000, -29_000] })
  expect(runPlan(plan).violation).toBeUndefined()
})
