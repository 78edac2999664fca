/** A plan can give markers to tiny values, which no real node does. Each of them then needs an index. */

import { expect, it } from 'vitest'
import { counterOf } from '../../sim/oracle/exemptions.ts'
import type { Step } from '../../sim/plan/plan.ts'
import { runPlan } from '../../sim/run/run.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'

it('I33: deletes may take a node above its ceiling by the indexes of such markers', () => {
  const steps = Array.from({ length: 6 }, (_, n): Step[] => [
    { kind: 'change', atMs: 3_000 + n, client: 'c1', how: 'put', key: `map${n}`, element: 'fa', number: 1 },
    { kind: 'change', atMs: 4_000 + n, client: 'c1', how: 'delete', key: `map${n}`, element: '', number: 0 },
  ]).flat()
  const memory = { limitsBytes: [8_000], ceilingBytes: 8_000, backlogKeepMs: 2_000, evictPrefixes: [] }
  const plan = planWith({ seed: 1, nodes: 1, lengthMs: 5_000, smallValueEntriesMax: 0, memory, steps })
  const { violation, counts } = runPlan(plan)
  expect(violation?.message).toBeUndefined()
  expect(counts[counterOf('indexOfForcedMarker')]).toBe(1)
})
