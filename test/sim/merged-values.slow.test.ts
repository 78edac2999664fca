/** I30 also checks merged values when a node defers a call, has only part of one, or still has a marker at the end. */

import { describe, expect, it } from 'vitest'
import { CHECKERS } from '../../sim/checkers/index.ts'
import type { Operation, ValueOperation } from '../../sim/history/operation.ts'
import { type MakeChecker, serving } from '../../sim/oracle/checker.ts'
import { freshIndex } from '../../sim/oracle/fresh-index.ts'
import type { Plan } from '../../sim/plan/plan.ts'
import { runPlan } from '../../sim/run/run.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'

const FIELDS = 30

function change(atMs: number, how: ValueOperation['how'], element = '', number = 1): Operation {
  return { kind: 'change', atMs, client: 'c1', how, key: 'value', element, number }
}

/** Runs the plan with all checkers. `sizes`: the entries of the value at each node, whenever nodes have settled. */
function observedRun(plan: Plan) {
  const sizes: number[] = []
  const observer: MakeChecker = () => ({
    id: 'none',
    rule: 'it only observes',
    settled(among) {
      for (const { replica } of serving(among)) sizes.push(freshIndex(replica, 'value', 1).size)
    },
  })
  return { ...runPlan(plan, { checkers: [...CHECKERS, observer] }), sizes }
}

describe('the checker of merged values', () => {
  it('expects all elements at a node that has missed their delete, and none elsewhere', () => {
    const runs = Array.from({ length: 8 }, (_, i) => i + 1).map((seed) =>
      observedRun(
        planWith({
          seed,
          nodes: 3,
          lengthMs: 5_000,
          core: { nodes: ['n2', 'n3'], links: [['n2', 'n3']] },
          steps: [
            change(3_000, 'fill', 'f', FIELDS),
            { kind: 'loss', atMs: 4_900, forMs: 100, share: seed % 2 === 0 ? 1 : 0.5, from: [], to: [] },
            change(4_970, 'delete'),
          ],
        }),
      ),
    )
    expect(runs.flatMap(({ violation }) => violation ?? [])).toEqual([])
    expect(new Set(runs.flatMap(({ sizes }) => sizes))).toEqual(new Set([0, FIELDS]))
  })

  it('counts the additions that a node defers while its new origin is not durable', () => {
    const additions = Array.from({ length: 1_000 }, (_, at) => change(20_000 + 3 * at, 'add'))
    const partition = { kind: 'partition', atMs: 3_000, forMs: 17_000, parts: [['n1'], ['n2', 'n3']] } as const
    const plan = planWith({
      seed: 1,
      nodes: 3,
      lengthMs: 24_000,
      forgetAfterMs: 10_500,
      steps: [partition, ...additions],
    })
    const { violation, counts } = runPlan(plan)
    expect(violation).toBeUndefined()
    expect(counts.valueCallsDeferred).toBeGreaterThan(0)
  })

  it('continues a run until the last marker has been removed', () => {
    const steps = [change(3_000, 'fill', 'f', FIELDS), change(4_900, 'delete')]
    const plan = planWith({ seed: 1, nodes: 3, lengthMs: 5_000, steps })
    const marked = runPlan({ ...plan, smallValueEntriesMax: 1 })
    expect(marked.violation).toBeUndefined()
    expect(marked.endedMs).toBeGreaterThan(runPlan(plan).endedMs + 1_000)
  })
})
