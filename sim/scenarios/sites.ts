/** Hubs and shops, with the workloads and faults of the scenarios that have voters. */

import { asStar } from '../plan/star.ts'
import { World } from '../time/world.ts'
import { agreed } from './agreed.ts'
import { elections } from './elections.ts'
import { movingAgreed, movingElections } from './moving-voters.ts'
import type { Scenario, StoryFamily } from './scenario.ts'

const WITH_VOTERS = [elections, agreed, movingElections, agreed, movingAgreed]

export const sites: StoryFamily = {
  name: 'sites',
  text: 'One to three hubs, and shops that can only dial out, with and without the option dialOnly. Nodes compete for leases and make agreed calls under all faults, so votes travel through relays.',
  draw(seed) {
    const { draw } = WITH_VOTERS[seed % WITH_VOTERS.length] ?? elections
    return asStar(draw(seed), new World(seed).rng('sites'))
  },
}

export const chain: Scenario = {
  name: 'chain',
  text: 'A head office and five shops with the option dialOnly, one of them on a slow line. One shop loses power, and the line of another fails for ten seconds.',
  nodes: 6,
  seconds: 30,
  opsPerSecond: 10,
  seedCount: 1,
  sites: [
    ...['n2', 'n3', 'n4', 'n5'].map((name) => ({ nodes: [name], isUnreachable: true, dialOnly: true, delayMs: 20 })),
    { nodes: ['n6'], isUnreachable: true, dialOnly: true, delayMs: 80, bytesPerSecond: 100_000 },
  ],
  faults: [
    { kind: 'powerLoss', atMs: 8_000, forMs: 6_000, node: 'n2' },
    { kind: 'partition', atMs: 15_000, forMs: 10_000, parts: [['n1', 'n2', 'n4', 'n5', 'n6'], ['n3']] },
  ],
}

const REPLAY = { kind: 'replay', atMs: 4_000, forMs: 26_000, share: 0.3, from: ['n1'], to: [] } as const
const CRASHES = [9_000, 15_000, 21_000].map(
  (atMs) => ({ kind: 'crash', atMs, forMs: 200, node: 'n4', isSilent: false }) as const,
)

export const lateEnvelopes: Scenario = {
  name: 'late-envelopes',
  text: 'Two of the three voters are shops. Their hub repeats relayed votes up to twenty seconds later, while a candidate keeps restarting.',
  nodes: 4,
  seconds: 30,
  opsPerSecond: 4,
  seedCount: 1,
  sites: ['n2', 'n3', 'n4'].map((name) => ({ nodes: [name], isUnreachable: true, delayMs: 10 })),
  faults: [
    { kind: 'leases', atMs: 1_200, forMs: 28_000, voters: ['n1', 'n2', 'n3'], leaseMs: 1_500, heldMs: 1_500 },
    REPLAY,
    ...CRASHES,
  ],
}
