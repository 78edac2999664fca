/**
 * A fleet of pods without disks, too large for a full mesh. Pods are constantly replaced, and then most of them stop
 * together, so that some have no neighbour that stays. Each pod accepts a write just before it stops.
 */

import { anyOf, shuffled } from '../faults/family/draw.ts'
import type { Step } from '../plan/plan.ts'
import { nodeNames } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const PODS = 40
const FIRST_CHANGE_MS = 4_000
const REPLACE_EVERY_MS = 1_500
/** The links of the time when the cluster was still a mesh have closed by then. */
const SCALE_DOWN_MS = 20_000
const LENGTH_MS = SCALE_DOWN_MS + 6_000
/** About the time in which a write reaches its node. */
const WRITE_MS = 3

export const turnover: StoryFamily = {
  name: 'turnover',
  text: 'In a fleet of forty nodes without disks, nodes are constantly stopped or killed, and replaced under new names. Then all but a few stop together. No clean shutdown loses a write or leaves a member behind.',
  draw(seed) {
    const rng = new World(seed).rng('turnover')
    const names = nodeNames(PODS)
    const running = shuffled(rng, names)
    const steps: Step[] = []
    const stop = (node: string, atMs: number): void => {
      const client = `c${names.indexOf(node) + 1}`
      steps.push({ kind: 'move', atMs: atMs - 500, client, node })
      steps.push({ kind: 'put', atMs: atMs - WRITE_MS, client, key: `pod/${node}`, value: node })
      steps.push({ kind: 'remove', atMs, forMs: 0, node, how: 'stop', isUnattended: true })
    }
    for (let atMs = FIRST_CHANGE_MS; atMs < SCALE_DOWN_MS - REPLACE_EVERY_MS; atMs += REPLACE_EVERY_MS) {
      const node = running.shift() ?? ''
      if (rng() < 0.2) steps.push({ kind: 'remove', atMs, forMs: 0, node, how: 'crash' })
      else stop(node, atMs)
      const name = `n${names.length + 1}`
      steps.push({ kind: 'join', atMs: atMs + 100, forMs: 0, name })
      names.push(name)
      running.push(name)
    }
    const spreadMs = anyOf(rng, [0, 5, 5, 20, 200])
    for (const node of shuffled(rng, running).slice(anyOf(rng, [1, 2, 4, 8])))
      stop(node, SCALE_DOWN_MS + Math.round(rng() * spreadMs))
    return planWith({ seed, nodes: PODS, clients: names.length, lengthMs: LENGTH_MS, isDiskless: true, steps })
  },
}
