/**
 * Two nodes touch one value concurrently. The earlier touch shortens its expiry and the later one extends it. The value
 * must survive, although a third node receives the short expiry long before the extension.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { between, shuffled } from '../faults/family/draw.ts'
import type { Step } from '../plan/plan.ts'
import { nodeNames } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const NODES = 3
const ROUNDS = 8
const ROUND_MS = 7_000
const BEGIN_MS = 2_500
const LONG_MS = 60_000

export const lateTouches: StoryFamily = {
  name: 'late-touches',
  text: 'Two nodes touch one value over slow links. The earlier touch shortens its expiry, and the later one extends it. The value survives on all nodes.',
  draw(seed) {
    const rng = new World(seed).rng('story')
    const moves = nodeNames(NODES).map(
      (node): Step => ({ kind: 'move', atMs: BEGIN_MS - 500, client: clientAt(node), node }),
    )
    const rounds = Array.from({ length: ROUNDS }, (_, round) => roundOf(rng, `k${round}`, BEGIN_MS + round * ROUND_MS))
    return planWith({ seed, nodes: NODES, lengthMs: BEGIN_MS + ROUNDS * ROUND_MS, steps: [...moves, ...rounds.flat()] })
  },
}

function clientAt(node: string): string {
  return node.replace('n', 'c')
}

function roundOf(rng: Rng, key: string, atMs: number): Step[] {
  const [a = '', b = '', c = ''] = shuffled(rng, nodeNames(NODES))
  const shortenedMs = atMs + 1_000
  const prolongedMs = shortenedMs + Math.round(between(rng, 800, 2_000))
  const touch = (node: string, ms: number, ttlMs: number): Step => ({
    kind: 'batch',
    atMs: ms,
    client: clientAt(node),
    changes: [{ key, ttlMs }],
  })
  return [
    { kind: 'put', atMs, client: clientAt(a), key, value: `v${atMs}` },
    // B receives the short expiry only after its own touch, and C receives B's touch last.
    { kind: 'hold', atMs: shortenedMs - 5, forMs: prolongedMs - shortenedMs + 50, links: [[a, b]] },
    touch(a, shortenedMs, Math.round(between(rng, 10, 300))),
    { kind: 'hold', atMs: prolongedMs - 5, forMs: Math.round(between(rng, 1_500, 3_000)), links: [[b, c]] },
    touch(b, prolongedMs, LONG_MS),
  ]
}
