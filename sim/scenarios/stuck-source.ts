/** A new node gets a copy that lacks data of other members, and must not become ready with it. */

import type { Operation } from '../history/operation.ts'
import type { Step } from '../plan/plan.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const JOIN_MS = 14_000
const LENGTH_MS = 32_000
const BYTES_PER_SECOND = 4_000
const VALUE_BYTES = 300

/** The seed nodes n1 and n2 have full disks, so they stop accepting entries. */
const STUCK_SEEDS: readonly Step[] = ['n1', 'n2'].map((node) => ({
  kind: 'fullDisk',
  atMs: 2_000,
  forMs: 24_000,
  node,
  leftBytes: 0,
}))

const STORIES: readonly (readonly Step[])[] = [
  // Only n3 has the data. It has restarted since, so its heartbeats do not announce those writes.
  [
    ...STUCK_SEEDS,
    ...puts('c3', 4_000, 20, 50),
    { kind: 'crash', atMs: 5_500, forMs: 200, node: 'n3', isSilent: false },
    slow('n3'),
  ],
  // n3 keeps writing, and the new node learns of that only through a seed node with a full disk.
  [
    ...STUCK_SEEDS,
    ...puts('c3', 4_000, 50, 500),
    { kind: 'partition', atMs: JOIN_MS + 1, forMs: 10_000, parts: [['j1', 'n2'], ['n3']], bridge: 'n1' },
  ],
  // The copy takes long. Meanwhile n3 writes, and then fails.
  [
    ...puts('c1', 2_000, 80, 50),
    { kind: 'crash', atMs: JOIN_MS - 1_000, forMs: 18_000, node: 'n2', isSilent: false },
    slow('n1'),
    ...puts('c3', JOIN_MS + 1_000, 10, 50),
    { kind: 'crash', atMs: JOIN_MS + 2_000, forMs: 15_000, node: 'n3', isSilent: false },
  ],
]

export const stuckSource: StoryFamily = {
  name: 'stuck-source',
  text: 'A new node copies from a member that has fallen behind, or its copy is outdated when it ends. The node becomes ready only when it has the data of all members that it can reach.',
  draw(seed) {
    const join: Step = { kind: 'join', atMs: JOIN_MS, forMs: 0, name: 'j1' }
    const move: Step = { kind: 'move', atMs: 1_500, client: 'c3', node: 'n3' }
    return planWith({
      seed,
      nodes: 3,
      lengthMs: LENGTH_MS,
      steps: [move, join, ...(STORIES[seed % STORIES.length] ?? [])],
    })
  },
}

function slow(node: string): Step {
  const atMs = JOIN_MS - 1_000
  return { kind: 'bandwidth', atMs, forMs: LENGTH_MS - atMs, nodes: [node], bytesPerSecond: BYTES_PER_SECOND }
}

/** Puts of new keys. */
export function puts(client: string, fromMs: number, count: number, everyMs: number): readonly Operation[] {
  return Array.from({ length: count }, (_, at) => {
    const atMs = fromMs + at * everyMs
    return { kind: 'put', atMs, client, key: `k${atMs}`, value: `${atMs}`.padEnd(VALUE_BYTES, '.') }
  })
}
