/** Everyday events without an operator: restarts under the same name, new disks, and nodes that stop permanently. */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between, shuffled } from '../faults/family/draw.ts'
import type { Step } from '../plan/plan.ts'
import { nodeNames } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'
import { puts } from './stuck-source.ts'

const FIRST_RESTART_MS = 2_000
/** A supervisor waits this long for one node before it restarts the next. */
const RESTART_EVERY_MS = 6_000
const QUIET_MS = 5_000

export const restarts: StoryFamily = {
  name: 'restarts',
  text: 'Nodes restart under their names without their data, because they have no disk or get a new one. In some seeds one of them then ends permanently. No operator acts, and touches, merged values and agreed calls are first used at the end.',
  draw(seed) {
    const rng = new World(seed).rng('restarts')
    const nodes = anyOf(rng, [2, 3, 3, 4])
    const names = nodeNames(nodes)
    const isDiskless = rng() < 0.6
    const steps: Step[] = [...puts('c1', 1_500, 3, 100)]
    let atMs = FIRST_RESTART_MS
    const restarted = Array.from({ length: anyOf(rng, [1, 2, 3]) }, () => anyOf(rng, names))
    for (const node of restarted) {
      steps.push(restartOf(rng, node, atMs, isDiskless))
      atMs += RESTART_EVERY_MS
    }
    // The first two nodes are the seeds, and a small cluster selects no voters while a seed is absent.
    const [ending] = shuffled(rng, restarted).filter((node) => names.indexOf(node) >= 2)
    const how = isDiskless && rng() < 0.8 ? 'stop' : 'leave'
    if (ending !== undefined) steps.push({ kind: 'remove', atMs, forMs: 0, node: ending, how, isUnattended: true })
    return planWith({ seed, nodes, clients: 1, lengthMs: atMs + QUIET_MS, isDiskless, steps })
  },
}

function restartOf(rng: Rng, node: string, atMs: number, isDiskless: boolean): Step {
  // The peers forget a node without a disk if it stays down for three seconds.
  const downMs = Math.round(between(rng, 50, 4_500))
  if (!isDiskless) return { kind: 'emptyDisk', atMs, forMs: downMs, node }
  return {
    kind: 'rollingRestart',
    atMs,
    forMs: downMs + 1_000,
    order: [node],
    everyMs: 0,
    downMs,
    isOrderly: rng() < 0.6,
  }
}

const WRONG_SECRET_MS = 3_000
const CORRECTED_MS = 15_000

export const wrongSecret: StoryFamily = {
  name: 'wrong-secret',
  text: 'A deploy replaces two of three nodes with empty ones that have a wrong secret. They find each other and accept writes, but become ready only after the secret is corrected.',
  draw(seed) {
    const rng = new World(seed).rng('wrong-secret')
    const forMs = CORRECTED_MS - WRONG_SECRET_MS
    const replaced = ['n2', 'n3'].flatMap((node, at): Step[] => [
      { kind: 'emptyDisk', atMs: WRONG_SECRET_MS + 1, forMs: Math.round(between(rng, 100, 2_000)), node },
      { kind: 'move', atMs: 7_000, client: `c${at + 2}`, node },
      ...puts(`c${at + 2}`, 8_000 + at, 3, 500),
    ])
    const secret: Step = { kind: 'otherSecret', atMs: WRONG_SECRET_MS, forMs, node: 'n2', sharedWith: ['n3'] }
    return planWith({
      seed,
      nodes: 3,
      lengthMs: CORRECTED_MS + 1_000,
      steps: [...puts('c1', 1_500, 3, 100), secret, ...replaced],
    })
  },
}
