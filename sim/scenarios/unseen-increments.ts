/** A node resets a counter whose increments it has missed, while the others keep restarting and compacting. */

import { anyOf, between } from '../faults/family/draw.ts'
import type { Step } from '../plan/plan.ts'
import { drawValueOperations } from '../plan/value-workload.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const AWAY = 'n3'
const OTHERS = ['n1', 'n2']
const FORMED_MS = 3_000
const MISSED_FROM_MS = 6_000
const FIRST_RESTART_MS = 10_000
const RESTART_EVERY_MS = 8_000
const RESTARTS_END_MS = 24_000
/** The shards of the ended runs are compacted and removed by this time. */
const COMPACTED_MS = 42_000
const HEAL_MS = 54_000
const COUNT_EVERY_MS = 600
const TARGET = { key: 'sold', element: '' }

/** The others keep a hold for the node. */
const FORGOTTEN: readonly Step[] = [
  { kind: 'partition', atMs: MISSED_FROM_MS, forMs: HEAL_MS - MISSED_FROM_MS, parts: [OTHERS, [AWAY]] },
  { kind: 'forget', atMs: MISSED_FROM_MS + 1_000, forMs: 0, node: 'n1', member: AWAY },
]
const IMAGE_AGE_MS = COMPACTED_MS + 100 - MISSED_FROM_MS
/** No run lasts until a hold lapses, but an old disk also brings back a node that the compactions have not waited for. */
const ROLLED_BACK: readonly Step[] = [
  { kind: 'oldImage', atMs: MISSED_FROM_MS, forMs: IMAGE_AGE_MS + 100, node: AWAY, ageMs: IMAGE_AGE_MS },
  { kind: 'partition', atMs: COMPACTED_MS, forMs: HEAL_MS - COMPACTED_MS, parts: [OTHERS, [AWAY]] },
]

export const unseenIncrements: StoryFamily = {
  name: 'unseen-increments',
  text: 'A node is cut off and resets a counter, after an operator has forgotten it, or its disk was rolled back. Its return cancels no increment that it has not seen.',
  draw(seed) {
    const rng = new World(seed).rng('unseen increments')
    const isForgotten = rng() < 0.4
    const steps = [...(isForgotten ? FORGOTTEN : ROLLED_BACK)]
    steps.push({ kind: 'move', atMs: FORMED_MS - 1_000, client: 'c1', node: 'n1' })
    // Without a hold, the total is exact only if the sum has no count that the node has seen. These are all in n1's shard.
    const restarting = isForgotten ? OTHERS : ['n2']
    let atMs = FIRST_RESTART_MS
    for (; atMs < RESTARTS_END_MS; atMs += Math.round(between(rng, 0.5, 1) * RESTART_EVERY_MS)) {
      const order = [anyOf(rng, restarting)]
      steps.push({ kind: 'rollingRestart', atMs, forMs: 3_500, order, everyMs: 0, downMs: 200, isOrderly: true })
      steps.push({ kind: 'move', atMs: atMs + 2_000, client: 'c2', node: 'n2' })
    }
    const drawAddition = () => ({ ...TARGET, how: 'add' }) as const
    const additions = drawValueOperations(rng, ['c1', 'c2'], HEAL_MS + 2_000, COUNT_EVERY_MS, drawAddition)
    const startMsOf = (client: string): number => (isForgotten || client === 'c1' ? FORMED_MS : MISSED_FROM_MS + 500)
    steps.push(...additions.filter((one) => one.atMs >= startMsOf(one.client)))
    // Some resets race with the return, and some nodes have nothing at stake.
    const resetMs = HEAL_MS + Math.round(between(rng, -3_000, 500))
    const how = anyOf(rng, ['set', 'delete', 'delete', 'add'] as const)
    steps.push({ kind: 'move', atMs: HEAL_MS - 4_000, client: 'c3', node: AWAY })
    steps.push({ kind: 'change', atMs: resetMs, client: 'c3', number: 1, how, ...TARGET })
    const markers = rng() < 0.5 ? { smallValueEntriesMax: 0 } : {}
    return planWith({ seed, nodes: 3, lengthMs: HEAL_MS + 20_000, steps, ...markers })
  },
}
