/** The scenarios in which many runs end, with nodes that abridge their lists of runs as in an old cluster. */

import type { Plan, Step } from '../plan/plan.ts'
import { asOld } from '../plan/swarm.ts'
import { cutOffSite, laggingDeploy } from './absences.ts'
import { away } from './away.ts'
import { brisk } from './brisk.ts'
import { comingAndGoing } from './coming-and-going.ts'
import type { StoryFamily } from './scenario.ts'

/** Every answer counts as long, and duplicated frames ask for it again. */
function withRepeatedRequests(seed: number): Plan {
  const plan = cutOffSite.draw(seed)
  const duplicates: Step = { kind: 'duplicate', atMs: 0, forMs: plan.lengthMs, from: [], to: [], share: 0.2 }
  return { ...plan, repeatedListMax: 0, steps: [duplicates, ...plan.steps] }
}

const STORIES: readonly StoryFamily['draw'][] = [
  away.draw,
  comingAndGoing.draw,
  withRepeatedRequests,
  laggingDeploy.draw,
  (seed) => ({ ...brisk.draw(seed), features: ['messages'] }),
]

export const oldClusters: StoryFamily = {
  name: 'old-clusters',
  text: 'Nodes restart, leave, return and publish messages, and send each other only their recent runs with a hash of the rest.',
  draw: (seed) => asOld((STORIES[seed % STORIES.length] ?? away.draw)(seed)),
}
