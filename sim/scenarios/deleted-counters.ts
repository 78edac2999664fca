/** Counters that live for only a moment, so that the cleanup of some is always under way when a fault strikes. */

import { clientNames, drawPlan } from '../plan/swarm.ts'
import { drawValueOperations } from '../plan/value-workload.ts'
import { byTime } from '../plan/workload.ts'
import { World } from '../time/world.ts'
import type { StoryFamily } from './scenario.ts'

const SHAPE = { nodes: 3, seconds: 40, opsPerSecond: 1, faults: ['partition', 'crash', 'pause', 'hold'] }
const EVERY_MS = 200
/** The last of these calls deletes the counter. */
const CALLS_PER_COUNTER = 4
/** The cluster has formed by this time. */
const FORMED_MS = 3_000

export const deletedCounters: StoryFamily = {
  name: 'deleted-counters',
  text: 'Clients increment counters on several nodes, and soon delete them. A reset stays until no member has the counts that it cancels.',
  draw(seed) {
    const plan = drawPlan({ ...SHAPE, seed })
    let calls = 0
    const rng = new World(seed).rng('deleted counters')
    const operations = drawValueOperations(rng, clientNames(SHAPE.nodes), plan.lengthMs, EVERY_MS, () => {
      const key = `job-${Math.floor(calls / CALLS_PER_COUNTER)}`
      calls++
      return { how: calls % CALLS_PER_COUNTER === 0 ? 'delete' : 'add', key, element: '' }
    })
    const steps = [...plan.steps, ...operations].filter(({ atMs }) => atMs >= FORMED_MS)
    return { ...plan, steps: steps.sort(byTime) }
  },
}
