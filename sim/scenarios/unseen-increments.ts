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
const HEAL_MS = 54_000
const COUNT_EVERY_MS = 600

export const unseenIncrements: StoryFamily = {
  name: 'unseen-increments',
  text: 'A node is cut off and resets a counter, after an operator has forgotten it. Its return cancels no increment that it has not seen.',
  draw(seed) {
    const rng = new World(seed).rng('unseen increments')
    const steps: Step[] = [
      { kind: 'partition', atMs: MISSED_FROM_MS, forMs: HEAL_MS - MISSED_FROM_MS, parts: [OTHERS, [AWAY]] },
      { kind: 'forget', atMs: MISSED_FROM_MS + 1_000, forMs: 0, node: 'n1', member: AWAY },
    ]
    let atMs = FIRST_RESTART_MS
    for (; atMs < RESTARTS_END_MS; atMs += Math.round(between(rng, 0.5, 1) * RESTART_EVERY_MS)) {
      const order = [anyOf(rng, OTHERS)]
      steps.push({ kind: 'rollingRestart', atMs, forMs: 3_500, order, everyMs: 0, downMs: 200, isOrderly: true })
    }
    const target = { key: 'sold', element: '' }
    const drawAddition = () => ({ ...target, how: 'add' }) as const
    const additions = drawValueOperations(rng, ['c1', 'c2'], HEAL_MS + 2_000, COUNT_EVERY_MS, drawAddition)
    steps.push(...additions.filter((one) => one.atMs >= FORMED_MS))
    // Some resets race with the return, and some nodes have nothing at stake.
    const resetMs = HEAL_MS + Math.round(between(rng, -3_000, 500))
    const how = anyOf(rng, ['set', 'set', 'delete', 'add'] as const)
    steps.push({ kind: 'move', atMs: HEAL_MS - 4_000, client: 'c3', node: AWAY })
    steps.push({ kind: 'change', atMs: resetMs, client: 'c3', number: 1, how, ...target })
    return planWith({ seed, nodes: 3, lengthMs: HEAL_MS + 20_000, steps })
  },
}
