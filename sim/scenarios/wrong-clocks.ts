/**
 * One machine's clock jumps, or is wrong when its node restarts, while clients write values with a `ttl`. In half of the
 * seeds nothing else fails, so the node can always reach the members.
 */

import { anyOf } from '../faults/family/draw.ts'
import { clockJump, skew } from '../faults/node/clocks.ts'
import { hastened } from '../plan/hastened.ts'
import type { Step } from '../plan/plan.ts'
import { drawPlan, nodeNames } from '../plan/swarm.ts'
import { byTime } from '../plan/workload.ts'
import { World } from '../time/world.ts'
import type { StoryFamily } from './scenario.ts'

const SECONDS = 32
const PACE = 2
const OPS_PER_SECOND = 4
const OTHER_FAULTS = ['partition', 'reset', 'slow', 'pause', 'crash']
/** The first fault may precede the first start, when the node has no log yet. */
const FIRST_MS = [0, 2_500, 2_500]
const SECOND_MS = 9_000
const FOR_MS_MAX = 6_000

export const wrongClocks: StoryFamily = {
  name: 'wrong-clocks',
  text: 'The clock of one machine jumps, or is wrong when its node starts. The node believes it only if it is alone.',
  draw(seed) {
    const rng = new World(seed).rng('story')
    const nodes = anyOf(rng, [2, 3, 3, 4])
    const faults = rng() < 0.5 ? [] : OTHER_FAULTS
    const plan = hastened(drawPlan({ seed, nodes, seconds: SECONDS, opsPerSecond: OPS_PER_SECOND, faults }), PACE)
    const names = nodeNames(nodes)
    const cast = { names: [anyOf(rng, names)], fsync: plan.fsync }
    const clockFaults = [anyOf(rng, FIRST_MS), SECOND_MS].map((atMs): Step => {
      const fault: Step =
        rng() < 0.3
          ? { kind: 'skew', atMs, ...skew.draw(rng, cast) }
          : { kind: 'clockJump', atMs, ...clockJump.draw(rng, cast) }
      return { ...fault, forMs: Math.min(fault.forMs, FOR_MS_MAX) }
    })
    const clocksMs = names.map(() => 0)
    return { ...plan, clocksMs, steps: [...plan.steps, ...clockFaults].sort(byTime) }
  },
}
