/** The checkers accept the documented outcomes when a change of a merged value races with an expiry or an eviction. */

import { describe, expect, it } from 'vitest'
import { CHECKERS } from '../../sim/checkers/index.ts'
import type { ValueOperation } from '../../sim/history/operation.ts'
import { type MakeChecker, serving } from '../../sim/oracle/checker.ts'
import { freshIndex } from '../../sim/oracle/fresh-index.ts'
import type { Plan, Step } from '../../sim/plan/plan.ts'
import { runPlan } from '../../sim/run/run.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'
import { contentOf } from '../../src/core/values/counter.ts'

const KEY = 'value'
/** A client whose node is slow to start would otherwise stay with the other one. */
const MOVES: readonly Step[] = [1, 2].map((n) => ({ kind: 'move', atMs: 2_000, client: `c${n}`, node: `n${n}` }))

function change(atMs: number, client: string, how: ValueOperation['how'], element: string, number = 0): ValueOperation {
  return { kind: 'change', atMs, client, how, key: KEY, element, number }
}

function partition(atMs: number, forMs: number): Step {
  return { kind: 'partition', atMs, forMs, parts: [['n1'], ['n2']] }
}

/** Runs two nodes under all checkers. Returns the element's final total on each, which shows that the race took place. */
function acceptedTotals(element: string, steps: readonly Step[], options: Partial<Plan> = {}): number[] {
  const totals: number[] = []
  const observer: MakeChecker = ({ nodes }) => ({
    id: 'none',
    rule: 'it only observes',
    finish() {
      for (const { node, replica } of serving(nodes)) {
        const content = contentOf(freshIndex(replica, KEY, node.readMs()).element(element))
        totals.push(Number(content instanceof Uint8Array ? Buffer.from(content).toString() : content))
      }
    },
  })
  const plan = planWith({ seed: 1, nodes: 2, lengthMs: 10_000, steps: [...MOVES, ...steps], ...options })
  expect(runPlan(plan, { checkers: [...CHECKERS, observer] }).violation?.message).toBeUndefined()
  return totals
}

describe('a race with an expiry', () => {
  it('I18: the increments of one side of a partition get the ttl of a later number that has expired on the other', () => {
    const steps = [
      partition(3_000, 4_000),
      change(3_500, 'c2', 'add', '', 5),
      { ...change(4_000, 'c1', 'set', '', 100), ttlMs: 1_000 },
    ]
    expect(acceptedTotals('', steps)).toEqual([Number.NaN, Number.NaN])
  })

  it('I30: a reset expires during a partition, while the other side continues the count', () => {
    const steps = [
      change(3_000, 'c2', 'add', 'fa', 5),
      change(3_100, 'c2', 'add', 'fb', 1),
      // Only with an expiry does the checker notice that both nodes have the additions before the reset.
      change(3_200, 'c2', 'expire', '', 500),
      partition(6_000, 4_000),
      change(6_100, 'c1', 'remove', 'fa'),
      change(6_200, 'c1', 'expire', '', 1),
      change(6_300, 'c2', 'add', 'fa', 2),
    ]
    expect(acceptedTotals('fa', steps)).toEqual([7, 7])
  })

  it.each([60_000, 70_000])('I30: a node that is %i ms ahead extends a value that has expired only there', (offMs) => {
    const steps: Step[] = [
      change(3_000, 'c1', 'add', 'fa', 5),
      change(3_100, 'c1', 'expire', '', 4),
      { kind: 'clockJump', isBelieved: true, atMs: 4_000, node: 'n2', offMs, forMs: 2_000 },
      change(4_500, 'c2', 'add', 'fb', 1),
      change(4_600, 'c2', 'expire', '', 500),
    ]
    expect(acceptedTotals('fa', steps)).toEqual([5, 5])
  })
})

describe('a race with an eviction', () => {
  const memory = { limitsBytes: [8_000, 8_000], backlogBytesMax: 1, backlogKeepMs: 2_000, evictPrefixes: [KEY] }

  /** Writes that displace everything older from the cache of n1 within a second. */
  function flood(fromMs: number): Step[] {
    return Array.from({ length: 20 }, (_, n) => {
      return { kind: 'put', atMs: fromMs + 50 * n, client: 'c1', key: `${KEY}/${n}`, value: `${n}`.padEnd(500, '.') }
    })
  }

  it('I30: a count returns if its reset is evicted while its run keeps adding', () => {
    const steps = [
      change(3_000, 'c2', 'add', 'fa', 5),
      partition(3_500, 3_000),
      change(3_600, 'c1', 'remove', 'fa'),
      ...flood(4_000),
      change(6_000, 'c2', 'add', 'fa', 2),
    ]
    expect(acceptedTotals('fa', steps, { memory })).toEqual([7, 7])
  })

  it('I30: a field outlives a newer content and an addition that were evicted and collected', () => {
    const steps = [
      partition(3_000, 18_000),
      change(10_000, 'c2', 'put', 'fa', 7),
      change(10_100, 'c1', 'put', 'fa', 20),
      change(10_200, 'c1', 'add', 'fa', 100),
      ...flood(10_500),
    ]
    expect(acceptedTotals('fa', steps, { memory, lengthMs: 22_000 })).toEqual([7, 7])
  })
})
