/** The plans of the scenarios. Those marked `off` must fail, and `npm run sim:sweep` runs all others. */

import { describe, expect, it } from 'vitest'
import { parsePlan, planText } from '../../sim/plan/plan-text.ts'
import { drawPlan, SWARM_DEFAULTS } from '../../sim/plan/swarm.ts'
import { Recorder } from '../../sim/report/recorder.ts'
import { runPlan } from '../../sim/run/run.ts'
import { runScenario, SCENARIOS, STORY_FAMILIES, scenarioOf, scenarioPlan } from '../../sim/scenarios/index.ts'
import { depth, IS_FULL_DEPTH } from '../support/depth.ts'

const SEED = 20

describe('scenarios', () => {
  it('have unique names for the command line', () => {
    const names = [...SCENARIOS, ...STORY_FAMILIES].map(({ name }) => name)
    expect(new Set(names).size).toBe(names.length)
    for (const name of names) expect(name).toMatch(/^[a-z]+(-[a-z]+)*$/)
    expect(scenarioOf('no-such')).toBeUndefined()
  })

  it.each([...SCENARIOS, ...STORY_FAMILIES])('can be stored as text: $name', ({ name }) => {
    const whole = scenarioPlan(name, SEED)
    // All faults, and a sample of the many calls of clients.
    const plan = { ...whole, steps: whole.steps.filter((step, i) => 'forMs' in step || i % depth(20, 1) === 0) }
    expect(parsePlan(planText(plan))).toEqual(plan)
  })

  it('list only existing clients in the regions of the devices scenario', () => {
    const plan = scenarioPlan('devices', 1)
    expect(parsePlan(planText(plan))).toEqual(plan)
  })

  it('have no client operation after their end', () => {
    for (let seed = 0; seed < depth(15, 50); seed++) {
      const { steps, lengthMs } = drawPlan({ ...SWARM_DEFAULTS, seed, seconds: 1 })
      expect(steps.at(-1)?.atMs ?? 0).toBeLessThanOrEqual(lengthMs)
    }
  })

  it.each(SCENARIOS.filter(({ off }) => off !== undefined))('fail if they are marked as off: $name', ({ name }) => {
    expect(runPlan(scenarioPlan(name, SEED)).violation?.id).toMatch(/^I(0|4|15)$/)
  })
})

describe('a scenario that is generated from the seed', () => {
  const DRAWN_BY_PROGRAM = [
    'reverts',
    'read-batches',
    'lost-writes',
    'mirrored-batches',
    'mirrored-transactions',
    'wiped-leases',
    'lease-races',
    'lease-states',
    'extended-expiries',
  ]

  it.each(DRAWN_BY_PROGRAM)('differs between seeds in what its program does: %s', async (name) => {
    const first = await runScenario(name, scenarioPlan(name, 1))
    const other = await runScenario(name, scenarioPlan(name, 2))
    expect(other.counts).not.toEqual(first.counts)
  })

  it.each(STORY_FAMILIES.filter(({ name }) => !DRAWN_BY_PROGRAM.includes(name)))(
    'differs between seeds: $name',
    ({ draw }) => {
      const [first, again, other] = [1, 1, 2].map((seed) => JSON.stringify({ ...draw(seed), seed: 0 }))
      expect(first === again).toBe(true)
      expect(first === other).toBe(false)
    },
  )
})

describe('a device that reloads and reaches a node that is behind', () => {
  it('does not show a value again that was missing from a complete download', async () => {
    const { violation } = await runScenario('mirrored-batches', scenarioPlan('mirrored-batches', 810_001))
    expect(violation).toBeUndefined()
  })
})

describe.runIf(IS_FULL_DEPTH)('a run in which nodes restart', () => {
  it('is the same when it is recorded for a report', async () => {
    const plan = scenarioPlan('key-history', 178_389_161)
    const recorded = await runScenario('key-history', plan, { recorder: new Recorder({ withFrames: false }) })
    expect(recorded.traceHash).toBe((await runScenario('key-history', plan)).traceHash)
  })
})
