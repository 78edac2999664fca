/**
 * A cluster without voters splits, and both sides may grow. Then programs make agreed calls on both sides. At most one of
 * them may name voters, and a majority that lacks only members which knew all others does so.
 */

import { anyOf, between, pauseMs, shuffled } from '../faults/family/draw.ts'
import { agreedCall } from '../faults/node/agreed-calls.ts'
import type { Step } from '../plan/plan.ts'
import { nodeNames } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const LENGTH_MS = 24_000
const SPLIT_MS = 4_000
/** Each side has declared the other dead by then. */
const CALLS_MS = 15_000
const KEY_MS = 2_000

export const firstVoters: StoryFamily = {
  name: 'first-voters',
  text: 'A cluster without voters splits, new nodes join both sides, and then both get agreed calls. The cluster names one list of voters, although members are absent.',
  draw(seed) {
    const rng = new World(seed).rng('first voters')
    const nodes = anyOf(rng, [2, 3, 3, 4, 5])
    // Each side has a seed, so that new nodes can join it.
    const sides = [['n1'], ['n2']]
    for (const name of shuffled(rng, nodeNames(nodes).slice(2))) anyOf(rng, sides).push(name)
    const steps: Step[] = []
    for (const side of sides)
      for (let count = anyOf(rng, [0, 0, 1, 2, 3]); count > 0; count--) {
        const name = `j${steps.length + 1}`
        steps.push({ kind: 'join', atMs: Math.round(between(rng, SPLIT_MS + 1, SPLIT_MS + 3_000)), forMs: 0, name })
        side.push(name)
      }
    steps.push({ kind: 'partition', atMs: SPLIT_MS, forMs: Math.round(between(rng, 14_000, 20_000)), parts: sides })
    const cast = { names: sides.flat(), fsync: 'always' } as const
    for (let atMs = CALLS_MS; atMs < LENGTH_MS; atMs += Math.ceil(pauseMs(rng, 300)))
      steps.push({ kind: 'agreedCall', atMs, ...agreedCall.draw(rng, cast), key: Math.floor(atMs / KEY_MS) })
    return planWith({ seed, nodes, clients: 0, lengthMs: LENGTH_MS, steps })
  },
}
