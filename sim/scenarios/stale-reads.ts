/**
 * Nodes fall behind while their clocks differ by many seconds. Timestamps then say little about the age of a write, and
 * the arrival of a delayed heartbeat says little about its age. I37 checks that the reported staleness still holds.
 */

import { offsetUpTo } from '../faults/family/draw.ts'
import { drawPlan } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import type { StoryFamily } from './scenario.ts'

const NODES = 3
const SECONDS = 30
const OPS_PER_SECOND = 8
/** Two clocks differ by at most twice this, which the nodes still accept, ms. */
const CLOCK_OFF_MS_MAX = 25_000
const FAULTS = ['partition', 'hold', 'slow', 'pause', 'crash', 'skew', 'drift', 'frozenClock']

export const staleReads: StoryFamily = {
  name: 'stale-reads',
  text: 'Clocks differ by many seconds while nodes are cut off, paused or behind slow links. No node underestimates its staleness.',
  draw(seed) {
    const plan = drawPlan({ seed, nodes: NODES, seconds: SECONDS, opsPerSecond: OPS_PER_SECOND, faults: FAULTS })
    const rng = new World(seed).rng('story')
    const clocksMs = Array.from({ length: NODES }, () => offsetUpTo(rng, CLOCK_OFF_MS_MAX))
    return { ...plan, clocksMs }
  },
}
