/** Edits reach the nodes in another order than they were made, and the one that was made last must win. */

import { editsOfDevices, forgottenNode, lateWrites } from '../devices/edit-stories.ts'
import { Violation } from '../history/violation.ts'
import type { Program } from '../program/program.ts'
import { DEVICES_KEEP_CHANGES } from '../run/simulation.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const STORIES = [
  { tell: editsOfDevices, nodes: 3 },
  { tell: lateWrites, nodes: 4 },
  { tell: editsOfDevices, nodes: 3 },
  { tell: lateWrites, nodes: 4 },
  { tell: forgottenNode, nodes: 3 },
] as const

function storyOf(seed: number): (typeof STORIES)[number] {
  return STORIES[seed % STORIES.length] ?? STORIES[0]
}

export const lastEdit: StoryFamily = {
  name: 'last-edit',
  text: 'Offline edits arrive in any order, and on both sides of partitions. The edit that was made last wins.',
  draw: (seed) => planWith({ seed, nodes: storyOf(seed).nodes, clients: 0, lengthMs: 30_000, steps: [] }),
  async program(cluster) {
    const [finding] = await storyOf(cluster.seed).tell(cluster as Program)
    if (finding !== undefined) throw new Violation(DEVICES_KEEP_CHANGES, finding)
  },
}
