/** Draws a few short plans that together have every kind of step and every setting that a release's scenarios use. */

import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Plan, Step } from '../../sim/plan/plan.ts'

type Swarm = typeof import('../../sim/plan/swarm.ts')
type Scenarios = typeof import('../../sim/scenarios/index.ts')

const SEEDS_PER_SCENARIO = 30

/** `clone` is the folder of a built clone. */
export async function samplePlans(clone: string): Promise<readonly Plan[]> {
  const seen = new Set<string>()
  const addsField = (owner: string, object: Plan | Step): boolean => {
    const countBefore = seen.size
    for (const [field, value] of Object.entries(object)) if (value !== undefined) seen.add(`${owner}.${field}`)
    return seen.size > countBefore
  }
  const samples: Plan[] = []
  for await (const plan of plansOf(clone)) {
    const addsSetting = addsField('plan', plan)
    const novel = new Set(plan.steps.filter((step) => addsField(step.kind, step)))
    if (!addsSetting && novel.size === 0) continue
    // Other steps may name the nodes that join.
    samples.push({ ...plan, steps: plan.steps.filter((step) => novel.has(step) || step.kind === 'join') })
  }
  return samples
}

async function* plansOf(clone: string): AsyncGenerator<Plan> {
  const urlOf = (file: string): string => pathToFileURL(join(clone, 'dist/sim', file)).href
  const { drawPlan, SWARM_DEFAULTS }: Swarm = await import(urlOf('plan/swarm.js'))
  const { SCENARIOS, STORY_FAMILIES, scenarioPlan }: Scenarios = await import(urlOf('scenarios/index.js'))
  for (let seed = 1; seed <= SEEDS_PER_SCENARIO; seed++) {
    yield drawPlan({ ...SWARM_DEFAULTS, seed })
    for (const { name } of [...SCENARIOS, ...STORY_FAMILIES]) yield scenarioPlan(name, seed)
  }
}
