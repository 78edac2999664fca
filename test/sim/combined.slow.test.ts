/** The sweep's seeds of `combined` cover every pair of features, and each enabled feature affects its run. */

import { describe, expect, it } from 'vitest'
import { TARGETS } from '../../scripts/sweep/targets.ts'
import { FEATURES, type Feature, featureCounter } from '../../sim/plan/features.ts'
import type { Plan } from '../../sim/plan/plan.ts'
import { parsePlan, planText } from '../../sim/plan/plan-text.ts'
import { runPlan } from '../../sim/run/run.ts'
import { combined } from '../../sim/scenarios/combined.ts'
import { programOf } from '../../sim/scenarios/index.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'

const SEEDS = TARGETS.find(({ scenario }) => scenario === 'combined')?.seeds ?? 0
const PLANS = Array.from({ length: SEEDS }, (_, at) => combined.draw(at + 1))

function isOn({ features }: Plan, feature: Feature): boolean {
  return features?.includes(feature) === true
}

function hasStep({ steps }: Plan, pattern: RegExp): boolean {
  return pattern.test(JSON.stringify(steps))
}

describe('the seeds of the sweep', () => {
  it.each(FEATURES)('switch %s on together with each other feature', (feature) => {
    const meets = (other: Feature): boolean => PLANS.some((plan) => isOn(plan, feature) && isOn(plan, other))
    expect(FEATURES.filter((other) => !meets(other))).toEqual([])
  })

  it.each<[Feature, (plan: Plan) => boolean]>([
    ['memoryLimit', ({ memory }) => memory !== undefined],
    ['eviction', ({ memory }) => (memory?.evictPrefixes.length ?? 0) > 0],
    ['expiry', (plan) => hasStep(plan, /"ttlMs"|"expire"/)],
    ['mergedValues', (plan) => hasStep(plan, /"change"/)],
    ['agreedCalls', (plan) => hasStep(plan, /"agreedCall"/)],
    ['leases', (plan) => hasStep(plan, /"leases"/)],
    ['movingVoters', (plan) => hasStep(plan, /"voterCommand"/)],
  ])('use %s exactly when it is switched on', (feature, isUsed) => {
    expect(PLANS.map(isUsed)).toEqual(PLANS.map((plan) => isOn(plan, feature)))
  })

  it('run a program exactly when devices, mirrors, messages or invalidators are enabled', () => {
    const needsProgram = (plan: Plan): boolean =>
      isOn(plan, 'devices') || isOn(plan, 'mirrors') || isOn(plan, 'messages') || isOn(plan, 'invalidators')
    expect(PLANS.map((plan) => programOf(undefined, plan) !== undefined)).toEqual(PLANS.map(needsProgram))
  })

  it('generate plans that can be stored and replayed', () => {
    // Seed 64 draws a clock offset just below zero.
    for (const plan of [...PLANS, combined.draw(64)])
      expect(parsePlan(planText(plan)), `seed ${plan.seed}`).toEqual(plan)
  })
})

describe('a run with features', () => {
  const plan = planWith({ seed: 1, nodes: 1, lengthMs: 100, features: ['expiry', 'leases'], steps: [] })

  it('lists them in its first line', () => {
    const lines: string[] = []
    runPlan(plan, { tell: (line) => lines.push(line) })
    expect(lines[0]).toContain('features: expiry, leases')
  })

  it('counts them', () => {
    expect(runPlan(plan).counts[featureCounter('leases')]).toBe(1)
  })
})
