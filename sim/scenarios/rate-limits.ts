/** Clients count in many counters that end after a second, while members are dead or cut off. The others collect these early. */

import { anyOf, between, pauseMs, shuffled } from '../faults/family/draw.ts'
import type { Fault } from '../faults/index.ts'
import type { Operation } from '../history/operation.ts'
import { clientNames, drawPlan, nodeNames } from '../plan/swarm.ts'
import { byTime } from '../plan/workload.ts'
import { World } from '../time/world.ts'
import type { StoryFamily } from './scenario.ts'

const NODES = 4
const SECONDS = 50
const FAULTS: readonly string[] = ['partition', 'crash', 'loss', 'pause', 'hold']
const COUNTERS = 60
const EVERY_MS = 150
/** The nodes are one cluster by then. */
const FORMED_MS = 3_000
/** Share of expiries that prolong a counter beyond the absence. */
const PROLONGED = 0.1

export const rateLimits: StoryFamily = {
  name: 'rate-limits',
  text: 'Clients count in counters that end after a second, while a member is away. No ended counter comes back.',
  draw(seed) {
    const plan = drawPlan({ seed, nodes: NODES, seconds: SECONDS, opsPerSecond: 2, faults: FAULTS })
    const rng = new World(seed).rng('rate limits')
    const calls: Operation[] = []
    for (let ms = FORMED_MS; ms < plan.lengthMs; ms += pauseMs(rng, EVERY_MS)) {
      const [atMs, key] = [Math.round(ms), `q${Math.floor(rng() * COUNTERS)}`]
      const call = { kind: 'change', client: anyOf(rng, clientNames(NODES)), key, element: '' } as const
      calls.push({ ...call, atMs, how: 'add', number: 1 })
      calls.push({ ...call, atMs: atMs + 20, how: 'expire', number: rng() < PROLONGED ? 30 : 1 })
    }
    const [node = '', ...others] = shuffled(rng, nodeNames(NODES))
    const away = { atMs: Math.round(between(rng, 5_000, 15_000)), forMs: 30_000 }
    const absence: Fault =
      rng() < 0.5
        ? { ...away, kind: 'crash', node, isSilent: true }
        : { ...away, kind: 'partition', parts: [[node], others] }
    const later = plan.steps.filter(({ atMs }) => atMs >= FORMED_MS)
    return { ...plan, steps: [...later, absence, ...calls].sort(byTime) }
  },
}
