/** A strict plan gets only the exemptions that the guarantees state, and the scenario `strict` keeps their assumptions. */

import { describe, expect, it } from 'vitest'
import { counterOf } from '../../sim/oracle/exemptions.ts'
import { isOperation, type Step } from '../../sim/plan/plan.ts'
import { runPlan } from '../../sim/run/run.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'
import { FAULTS_WITHIN_ASSUMPTIONS, strict } from '../../sim/scenarios/strict.ts'
import { depth } from '../support/depth.ts'

describe('a strict plan', () => {
  it('fails where another plan is excused by a broken assumption', () => {
    const steps: Step[] = [
      { kind: 'put', atMs: 2_000, client: 'c1', key: 'k', value: 'v' },
      { kind: 'emptyDisk', atMs: 2_500, forMs: 100, node: 'n1' },
    ]
    const plan = planWith({ seed: 1, nodes: 1, lengthMs: 3_000, steps })
    const { violation, counts } = runPlan(plan)
    expect(violation).toBeUndefined()
    expect(counts[counterOf('writeOnLostDisks')]).toBe(1)
    expect(runPlan({ ...plan, isStrict: true }).violation?.finding).toMatch(/\bk\b/)
  })

  it('is excused by an exception that the guarantees state', () => {
    const steps: Step[] = [{ kind: 'partition', atMs: 2_000, forMs: 8_000, parts: [['n1', 'n2'], ['n3']] }]
    const { violation, counts } = runPlan(planWith({ seed: 1, nodes: 3, lengthMs: 10_000, steps, isStrict: true }))
    expect(violation).toBeUndefined()
    expect(counts[counterOf('deathAfterDisturbance')]).toBe(1)
  })
})

describe('the plans of the scenario strict', () => {
  const plans = Array.from({ length: depth(25, 200) }, (_, at) => strict.draw(at + 1))
  const faults = plans.flatMap(({ steps }) => steps.flatMap((step) => (isOperation(step) ? [] : [step])))

  it('are strict, sync every write, and neither limit memory nor forget members early', () => {
    for (const plan of plans) {
      expect(plan).toMatchObject({ isStrict: true, fsync: 'always' })
      for (const field of ['memory', 'forgetAfterMs', 'isDiskless', 'older']) expect(plan).not.toHaveProperty(field)
    }
  })

  it('have synchronized clocks, also after a restart', () => {
    expect(plans.flatMap(({ clocksMs = [] }) => clocksMs).filter((offMs) => Math.abs(offMs) > 50)).toEqual([])
    expect(faults.filter((fault) => 'bootClock' in fault)).toEqual([])
  })

  it('take only the use and the changes of voters from other scenarios', () => {
    const others = faults.map(({ kind }) => kind).filter((kind) => !FAULTS_WITHIN_ASSUMPTIONS.includes(kind))
    expect(new Set(others)).toEqual(new Set(['voters', 'leases', 'agreedCall', 'voterCommand', 'interrupt']))
  })
})
