/** Garbage that is never collected fails a run, and an early collection that does not happen is counted. */

import { readFileSync } from 'node:fs'
import { afterEach, expect, it, vi } from 'vitest'
import { BacklogBound } from '../../sim/checkers/replicas/backlog-bound.ts'
import { Expiry } from '../../sim/checkers/replicas/expiry.ts'
import { MergedValues } from '../../sim/checkers/values/merged-values.ts'
import { parsePlan } from '../../sim/plan/plan-text.ts'
import { drawPlan, SWARM_DEFAULTS } from '../../sim/plan/swarm.ts'
import { runPlan } from '../../sim/run/run.ts'
import { scenarioPlan } from '../../sim/scenarios/index.ts'
import { Store } from '../../src/core/store/store.ts'
import { Sweep } from '../../src/core/values/upkeep/sweep.ts'

afterEach(() => vi.restoreAllMocks())

it('I18: nodes keep tombstones below their stable time', () => {
  vi.spyOn(Store.prototype, 'startCollecting').mockImplementation(() => {})
  const plan = drawPlan({ ...SWARM_DEFAULTS, seed: 1, nodes: 2, seconds: 30, faults: [] })
  const { violation } = runPlan(plan, { checkers: [(scene) => new Expiry(scene)] })
  expect(violation?.finding).toMatch(/still holds/)
})

it('I34: nodes keep garbage above their budget', () => {
  vi.spyOn(Store.prototype, 'startCollecting').mockImplementation(() => {})
  vi.spyOn(BacklogBound.prototype, 'stepped').mockImplementation(() => {})
  const plan = parsePlan(readFileSync(new URL('../../sim/mutants/plans/never-early.json', import.meta.url), 'utf8'))
  const { counted } = runPlan(plan, { checkers: [(scene) => new BacklogBound(scene)] })
  expect(counted).toContainEqual({ check: 'I34 delay', finding: expect.stringMatching(/still keeps/) })
})

it('I30: nodes keep the marker of a deleted value', () => {
  vi.spyOn(Sweep.prototype, 'advance').mockReturnValue(1)
  const plan = scenarioPlan('counting', 1)
  const { violation } = runPlan(plan, { checkers: [(scene) => new MergedValues(scene)] })
  expect(violation?.finding).toMatch(/still has a marker/)
})
