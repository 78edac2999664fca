/** The runs of `brisk` and `combined`, with a history of their keys. */

import { anyOf, between } from '../faults/family/draw.ts'
import type { HistoryPlan, MemoryPlan } from '../plan/plan.ts'
import { nodeNames } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import { brisk } from './brisk.ts'
import { combined } from './combined.ts'
import type { StoryFamily } from './scenario.ts'

const SHORT_KEEP_SHARE = 0.15
const SHORT_KEEP_MS = [5_000, 40_000] as const
const OTHER_SETTING_SHARE = 0.15
/** The limits of `combined` leave room for hardly any revision, so most seeds raise them. */
const MEMORY_FACTORS = [1, 5, 25]

export const keyHistory: StoryFamily = {
  name: 'key-history',
  text: 'Nodes record the history of their keys under all faults, beside agreed calls, devices and merged values. In some seeds memory is short, revisions expire, or one node records nothing.',
  draw(seed) {
    const rng = new World(seed).rng('history')
    const plan = (seed % 2 === 0 ? brisk : combined).draw(seed)
    const history: HistoryPlan = {
      prefixes: anyOf(rng, [[''], [''], ['k']]),
      ...(rng() < SHORT_KEEP_SHARE && { keepMs: Math.round(between(rng, ...SHORT_KEEP_MS)) }),
      ...(rng() < OTHER_SETTING_SHARE && { exceptAt: anyOf(rng, nodeNames(plan.nodes)) }),
    }
    return { ...plan, history, ...(plan.memory && { memory: scaled(plan.memory, anyOf(rng, MEMORY_FACTORS)) }) }
  },
}

function scaled(memory: MemoryPlan, factor: number): MemoryPlan {
  const { limitsBytes, ceilingBytes } = memory
  const ceiling = ceilingBytes === undefined ? {} : { ceilingBytes: factor * ceilingBytes }
  return { ...memory, ...ceiling, limitsBytes: limitsBytes.map((bytes) => factor * bytes) }
}
