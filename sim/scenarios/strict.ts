/**
 * The contract of `docs/guarantees.md`, taken literally: the features of `combined` under faults that break none of the
 * seven assumptions, and checkers that may grant only the exceptions of that page. If a seed fails, correct the product
 * or that page, but neither this scenario nor the limits of a checker.
 */

import { anyOf, offsetUpTo } from '../faults/family/draw.ts'
import type { Fault } from '../faults/index.ts'
import { drawFeatures, type Feature } from '../plan/features.ts'
import type { Plan } from '../plan/plan.ts'
import { asStar } from '../plan/star.ts'
import { asOld, nodeNames } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import { combinedPlan } from './combined.ts'
import { forDevices as withRightClocks } from './devices.ts'
import type { StoryFamily } from './scenario.ts'

/** The default faults without wrong clocks, links that are slower than the writes, and disks that fail or lose data. */
export const FAULTS_WITHIN_ASSUMPTIONS: readonly Fault['kind'][] = [
  ...(['partition', 'oneWay', 'flapping', 'hold', 'clog', 'reset', 'clientReset', 'halfOpen'] as const),
  ...(['loss', 'duplicate', 'replay', 'reorder', 'corrupt', 'slow', 'exponentialDelay', 'slowDial'] as const),
  ...(['stranger', 'otherSecret', 'foreignAnswer'] as const),
  ...(['crash', 'powerLoss', 'pause', 'rollingRestart', 'join', 'slowSync', 'sync', 'tokens'] as const),
]

/** The limits of `combined` leave no memory to spare. */
const MEMORY_FEATURES: readonly Feature[] = ['memoryLimit', 'eviction']
/** The largest error of a clock that NTP keeps synchronized, ms. */
const NTP_ERRORS_MS = [0, 5, 50]
const STAR_SHARE = 0.2
const OLD_SHARE = 0.2

export const strict: StoryFamily = {
  name: 'strict',
  text: 'The features of the scenario combined meet only faults within the assumptions of the guarantees, and the checkers accept no exception that the guarantees do not state.',
  draw(seed) {
    const world = new World(seed)
    const plan = withinAssumptions(seed, drawFeatures(world.rng('features')))
    const shape = world.rng('shape')
    const aged = shape() < OLD_SHARE ? asOld(plan) : plan
    return { ...(shape() < STAR_SHARE ? asStar(aged, shape) : aged), isStrict: true }
  },
}

function withinAssumptions(seed: number, features: readonly Feature[]): Plan {
  const allowed = features.filter((feature) => !MEMORY_FEATURES.includes(feature))
  const plan: Plan = { ...withRightClocks(combinedPlan(seed, allowed, FAULTS_WITHIN_ASSUMPTIONS)), fsync: 'always' }
  // A node that has left is forgotten, and this fault would bring it back.
  const steps = plan.steps.filter(({ kind }) => kind !== 'leave')
  if (features.includes('devices')) return { ...plan, steps }
  const rng = new World(seed).rng('synchronized clocks')
  const errorMs = anyOf(rng, NTP_ERRORS_MS)
  return { ...plan, clocksMs: nodeNames(plan.nodes).map(() => offsetUpTo(rng, errorMs)), steps }
}
